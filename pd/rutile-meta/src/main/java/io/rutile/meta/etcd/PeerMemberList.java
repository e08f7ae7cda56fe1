package io.rutile.meta.etcd;

import io.grpc.stub.StreamObserver;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberListResponse;

/**
 * The list of members on the peer port. etcd serves its API there too, so {@code tiup playground}
 * passes peer URLs to {@code --join}; this tells a joining member where the client port is. The
 * peer port must not block, so the list is always the local one.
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
