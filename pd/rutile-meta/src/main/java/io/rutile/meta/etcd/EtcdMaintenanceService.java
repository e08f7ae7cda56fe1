package io.rutile.meta.etcd;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.meta.RaftProgress;
import io.rutile.proto.etcdserverpb.AlarmRequest;
import io.rutile.proto.etcdserverpb.AlarmResponse;
import io.rutile.proto.etcdserverpb.MaintenanceGrpc;
import io.rutile.proto.etcdserverpb.MoveLeaderRequest;
import io.rutile.proto.etcdserverpb.MoveLeaderResponse;
import io.rutile.proto.etcdserverpb.StatusRequest;
import io.rutile.proto.etcdserverpb.StatusResponse;
import java.util.concurrent.locks.LockSupport;

/** The status, alarm and leader transfer calls of {@code etcdserverpb.Maintenance}. */
public final class EtcdMaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
  /** The etcd version that this API emulates. Clients use it to decide which features to enable. */
  static final String VERSION = "3.5.15";

  private static final long TRANSFER_TIMEOUT_NANOS = 5_000_000_000L;
  private static final long TRANSFER_POLL_NANOS = 5_000_000L;

  private final EtcdNode node;
  private final Clock clock;

  public EtcdMaintenanceService(EtcdNode node, Clock clock) {
    this.node = node;
    this.clock = clock;
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          RaftProgress progress = node.store().progress();
          long leader = node.store().leadership().leaderId();
          StatusResponse.Builder response =
              StatusResponse.newBuilder()
                  .setHeader(node.header())
                  .setVersion(VERSION)
                  .setDbSize(node.store().footprint().totalBytes())
                  .setDbSizeInUse(node.store().footprint().liveBytes())
                  .setLeader(leader)
                  .setRaftIndex(progress.commit())
                  .setRaftTerm(progress.term())
                  .setRaftAppliedIndex(progress.applied())
                  .setIsLearner(!node.store().isVoter(node.memberId()));
          if (leader == 0) {
            response.addErrors("etcdserver: no leader");
          }
          return response.build();
        });
  }

  /**
   * There are never any alarms: a member that runs out of disk space exits. Clients list alarms as
   * a health check.
   */
  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE) {
            throw Status.UNIMPLEMENTED
                .withDescription("etcdserver: activating alarms is not supported")
                .asRuntimeException();
          }
          node.awaitReadBarrier();
          return AlarmResponse.newBuilder().setHeader(node.header()).build();
        });
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> out) {
    EtcdNode.reply(
        out,
        () -> {
          if (node.store().leadership().leaderId() != node.memberId()) {
            throw EtcdNode.failedPrecondition("not leader");
          }
          if (!node.store().isVoter(request.getTargetID())) {
            throw EtcdNode.failedPrecondition("bad leader transferee");
          }
          transferLeadership(request.getTargetID());
          return MoveLeaderResponse.newBuilder().setHeader(node.header()).build();
        });
  }

  private void transferLeadership(long target) {
    long deadline = clock.monotonicNanos() + TRANSFER_TIMEOUT_NANOS;
    node.store().transferLeadership(target);
    while (node.store().leadership().leaderId() != target) {
      if (clock.monotonicNanos() - deadline >= 0) {
        throw Status.UNAVAILABLE
            .withDescription("etcdserver: request timed out, leader transfer took too long")
            .asRuntimeException();
      }
      LockSupport.parkNanos(TRANSFER_POLL_NANOS);
    }
  }
}
