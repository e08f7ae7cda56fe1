package io.rutile.meta.etcd;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.LeaseView;
import io.rutile.meta.MetaKv;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantResponse;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.rutile.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.rutile.proto.etcdserverpb.LeaseLeasesRequest;
import io.rutile.proto.etcdserverpb.LeaseLeasesResponse;
import io.rutile.proto.etcdserverpb.LeaseRevokeRequest;
import io.rutile.proto.etcdserverpb.LeaseRevokeResponse;
import io.rutile.proto.etcdserverpb.LeaseStatus;
import io.rutile.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.rutile.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.rutile.rpc.server.RequestResponseStream;
import java.util.concurrent.atomic.AtomicLong;

/**
 * {@code etcdserverpb.Lease}. Only the leader knows a lease's deadline, so every call except
 * LeaseLeases is forwarded to it.
 */
public final class EtcdLeaseService extends LeaseGrpc.LeaseImplBase {
  /** The minimum TTL. It is longer than an election, so that a lease survives a leader change. */
  private static final long MIN_TTL_SECONDS = 5;

  private static final long MAX_TTL_SECONDS = 9_000_000_000L;

  private final EtcdNode node;
  private final AtomicLong nextId;

  /**
   * @param firstId the first server-assigned lease ID; must be random
   */
  public EtcdLeaseService(EtcdNode node, long firstId) {
    this.node = node;
    this.nextId = new AtomicLong(firstId);
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          if (request.getTTL() > MAX_TTL_SECONDS) {
            throw Status.OUT_OF_RANGE
                .withDescription("etcdserver: too large lease TTL")
                .asRuntimeException();
          }
          LeaseGrantRequest resolved =
              request.toBuilder()
                  .setID(request.getID() == 0 ? nextLeaseId() : request.getID())
                  .setTTL(Math.max(request.getTTL(), MIN_TTL_SECONDS))
                  .build();
          LeaseGrantResponse granted = MetaKv.await(node.quota().grantLease(resolved));
          return granted.toBuilder().setHeader(node.header(granted.getHeader())).build();
        });
  }

  /** The ID is positive, as clients expect. */
  private long nextLeaseId() {
    return Math.max(1, nextId.getAndIncrement() & Long.MAX_VALUE);
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          MetaKv.await(node.store().revokeLease(request.getID()));
          return LeaseRevokeResponse.newBuilder().setHeader(node.header()).build();
        });
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> out) {
    return new RequestResponseStream<>(
        out,
        request -> {
          long ttl = MetaKv.await(node.store().keepLeaseAlive(request.getID()));
          return LeaseKeepAliveResponse.newBuilder()
              .setHeader(node.header())
              .setID(request.getID())
              .setTTL(ttl)
              .build();
        },
        EtcdNode::toStatus);
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> out) {
    node.read(
        out,
        request.getKeys(),
        () -> {
          LeaseView leases = node.store().leases();
          LeaseTimeToLiveResponse.Builder response =
              LeaseTimeToLiveResponse.newBuilder()
                  .setHeader(node.header())
                  .setID(request.getID())
                  .setTTL(leases.remainingSeconds(request.getID()))
                  .setGrantedTTL(leases.grantedTtlSeconds(request.getID()));
          if (request.getKeys()) {
            response.addAllKeys(leases.keys(request.getID()));
          }
          return response.build();
        });
  }

  @Override
  public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> out) {
    node.read(
        out,
        true,
        () -> {
          LeaseLeasesResponse.Builder response =
              LeaseLeasesResponse.newBuilder().setHeader(node.header());
          for (long id : node.store().leases().ids()) {
            response.addLeases(LeaseStatus.newBuilder().setID(id));
          }
          return response.build();
        });
  }
}
