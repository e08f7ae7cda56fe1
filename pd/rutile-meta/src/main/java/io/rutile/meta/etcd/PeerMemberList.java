package io.rutile.meta.etcd;

import io.grpc.stub.StreamObserver;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberListResponse;

/**
 * Serves etcd's MemberList call on the peer port. etcd serves its API on that port too, so {@code
 * tiup playground} passes peer URLs to {@code --join}; a joining member uses this call to find the
 * client port. It always returns the local member list, without a read barrier.
 */
public final class PeerMemberList extends ClusterGrpc.ClusterImplBase {
  private final EtcdClusterService cluster;

  public PeerMemberList(EtcdClusterService cluster) {
    this.cluster = cluster;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> out) {
    cluster.memberList(MemberListRequest.getDefaultInstance(), out);
  }
}
