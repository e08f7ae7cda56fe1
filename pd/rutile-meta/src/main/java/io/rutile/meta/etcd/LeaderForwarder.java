package io.rutile.meta.etcd;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.rutile.meta.peer.MemberChannels;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.server.CallProxy;
import java.util.Set;

/**
 * Forwards leader-only calls from any member to the leader. A call is forwarded at most once. If
 * leadership has moved meanwhile, the recipient rejects it, except for LeaseTimeToLive, which it
 * answers from its own lease deadlines.
 */
public final class LeaderForwarder implements ServerInterceptor {
  private static final Metadata.Key<String> FORWARDED =
      Metadata.Key.of("rutile-handed-on", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * The etcd methods that write or need the leader's lease deadlines, and the PD methods that
   * clients may send to any member.
   */
  private static final Set<String> LEADER_ONLY =
      Set.of(
          "etcdserverpb.KV/Put",
          "etcdserverpb.KV/DeleteRange",
          "etcdserverpb.KV/Txn",
          "etcdserverpb.KV/Compact",
          "etcdserverpb.Lease/LeaseGrant",
          "etcdserverpb.Lease/LeaseRevoke",
          "etcdserverpb.Lease/LeaseKeepAlive",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Cluster/MemberRemove",
          "etcdserverpb.Cluster/MemberUpdate",
          "etcdserverpb.Cluster/MemberPromote",
          "etcdserverpb.Maintenance/MoveLeader",
          "pdpb.PD/IsSnapshotRecovering",
          "pdpb.PD/StoreGlobalConfig",
          "pdpb.PD/LoadGlobalConfig",
          "pdpb.PD/WatchGlobalConfig");

  private final EtcdNode node;
  private final MemberChannels channels;

  public LeaderForwarder(EtcdNode node, MemberChannels channels) {
    this.node = node;
    this.channels = channels;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!LEADER_ONLY.contains(call.getMethodDescriptor().getFullMethodName())
        || headers.containsKey(FORWARDED)) {
      return next.startCall(call, headers);
    }
    MemberRecord leader = node.remoteLeader();
    if (leader == null) {
      return next.startCall(call, headers);
    }
    headers.put(FORWARDED, "1");
    return CallProxy.start(
        call,
        headers,
        channels.to(leader.getId(), leader.getClientUrls(0)),
        MemberChannels.FORWARDING_WINDOW_BYTES);
  }
}
