package io.rutile.pd.service;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.meta.MetaStore;
import io.rutile.meta.peer.MemberChannels;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.CallProxy;

/**
 * Forwards calls that are addressed to another member. A client that cannot reach the leader calls
 * a member that it can, with the leader's client URL in the {@code pd-forwarded-host} header. Only
 * members are valid targets, so a client cannot make this process contact an arbitrary host.
 *
 * <p>For calls served locally, it records whether the client allows {@link FollowerReads}.
 */
public final class MemberForwarding implements ServerInterceptor {
  static final Metadata.Key<String> FORWARDED_HOST =
      Metadata.Key.of("pd-forwarded-host", Metadata.ASCII_STRING_MARSHALLER);

  private final MetaStore store;
  private final long selfId;
  private final MemberChannels channels;

  public MemberForwarding(MetaStore store, long selfId, MemberChannels channels) {
    this.store = store;
    this.selfId = selfId;
    this.channels = channels;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String target = headers.get(FORWARDED_HOST);
    if (target == null || target.isEmpty()) {
      return FollowerReads.start(call, headers, next);
    }
    long member = memberAt(ChannelPool.withoutScheme(target));
    if (member == selfId) {
      return FollowerReads.start(call, headers, next);
    }
    if (member == 0) {
      call.close(
          Status.INVALID_ARGUMENT.withDescription(
              "forwarded host " + target + " is not a PD member"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    headers.removeAll(FORWARDED_HOST);
    return CallProxy.start(
        call, headers, channels.to(member, target), MemberChannels.FORWARDING_WINDOW_BYTES);
  }

  private long memberAt(String address) {
    return store.members().stream()
        .filter(member ->
            member.getClientUrlsList().stream()
                .anyMatch(url -> ChannelPool.withoutScheme(url).equals(address)))
        .mapToLong(member -> member.getId())
        .findFirst()
        .orElse(0);
  }
}
