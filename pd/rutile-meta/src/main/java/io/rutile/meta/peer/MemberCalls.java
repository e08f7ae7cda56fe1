package io.rutile.meta.peer;

import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberListResponse;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Membership calls for a process that is outside the group. Each takes a client or peer URL, and
 * blocks. Not thread-safe.
 */
public final class MemberCalls implements AutoCloseable {
  private static final long PROBE_SECONDS = 3;

  private final ChannelPool channels;

  public MemberCalls(ChannelOptions options) {
    this.channels = new ChannelPool(options);
  }

  /**
   * Returns the member list as known to the member at {@code url}, which may be stale. Returns
   * empty if that member does not respond.
   */
  public Optional<MemberListResponse> probe(String url) {
    try {
      return Optional.of(
          ClientCalls.blockingUnaryCall(
              channels.channel(url),
              ClusterGrpc.getMemberListMethod(),
              CallOptions.DEFAULT.withDeadlineAfter(PROBE_SECONDS, TimeUnit.SECONDS),
              MemberListRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the member list, from a linearizable read.
   *
   * @throws IOException if the member does not respond, or has no quorum
   */
  public MemberListResponse list(String url) throws IOException {
    try {
      return JoinClient.members(channels, JoinClient.clientUrl(channels, url), true);
    } catch (StatusRuntimeException e) {
      throw new IOException(CallFailures.describe(e), e);
    }
  }

  /**
   * Removes a member, and returns once the removal is committed.
   *
   * @throws IOException if the removal is rejected, or its outcome is unknown
   */
  public void remove(String url, long memberId) throws IOException {
    try {
      JoinClient.remove(channels, JoinClient.clientUrl(channels, url), memberId);
    } catch (StatusRuntimeException e) {
      throw new IOException(CallFailures.describe(e), e);
    }
  }

  @Override
  public void close() {
    channels.close();
  }
}
