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
 * Membership calls of a process that is not part of the group yet, or not any more. Each takes a
 * client URL or a peer URL, and blocks. Used by one thread.
 */
public final class MemberCalls implements AutoCloseable {
  private static final long PROBE_SECONDS = 3;

  private final ChannelPool channels;

  public MemberCalls(ChannelOptions options) {
    this.channels = new ChannelPool(options);
  }

  /** What the member at that URL knows, which may be stale; empty if none answers. */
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
   * The members as a majority confirms them.
   *
   * @throws IOException if the member does not answer, or has no majority
   */
  public MemberListResponse list(String url) throws IOException {
    try {
      return JoinClient.members(channels, JoinClient.clientUrl(channels, url), true);
    } catch (StatusRuntimeException e) {
      throw new IOException(CallFailures.describe(e), e);
    }
  }

  /**
   * Returns once the removal is committed.
   *
   * @throws IOException if it is refused, or its outcome is unknown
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
