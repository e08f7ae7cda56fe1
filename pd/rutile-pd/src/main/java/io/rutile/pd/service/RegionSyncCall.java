package io.rutile.pd.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.sync.RegionFeed;
import io.rutile.proto.pdpb.SyncRegionRequest;
import io.rutile.proto.pdpb.SyncRegionResponse;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The leader's end of one {@code SyncRegions} stream. After the follower's request, a virtual
 * thread sends a page of regions whenever the region map has changed and the transport has room,
 * until the leadership ends.
 *
 * <p>Each stream's {@link RegionFeed} keeps an old version of the region map in memory, so only PD
 * members are served, each with one stream.
 */
final class RegionSyncCall implements StreamObserver<SyncRegionRequest> {
  /** The polling interval, which is also the lag of a follower that keeps up. */
  private static final long POLL_MILLIS = 50;

  private final Gate gate;
  private final ConcurrentMap<Long, RegionSyncCall> byMember;
  private final ServerCallStreamObserver<SyncRegionResponse> out;
  private final Semaphore wakeUp = new Semaphore(0);
  private boolean started;
  private volatile boolean closed;

  /** {@code byMember} holds the newest stream of each member, and is shared by all calls. */
  RegionSyncCall(
      Gate gate,
      ConcurrentMap<Long, RegionSyncCall> byMember,
      StreamObserver<SyncRegionResponse> observer) {
    this.gate = gate;
    this.byMember = byMember;
    this.out = (ServerCallStreamObserver<SyncRegionResponse>) observer;
    out.setOnReadyHandler(wakeUp::release);
    out.setOnCancelHandler(wakeUp::release);
    out.setOnCloseHandler(() -> closed = true);
  }

  @Override
  public void onNext(SyncRegionRequest request) {
    if (!started) {
      started = true;
      long memberId = request.getMember().getMemberId();
      Thread.ofVirtual().name("pd-region-feed").start(() -> serve(memberId));
    }
  }

  private void serve(long memberId) {
    try {
      LeaderSession session = gate.leader();
      byMember.put(memberId, this);
      RegionFeed feed = new RegionFeed();
      while (!out.isCancelled() && !closed) {
        checkStreamIsCurrent(session, memberId);
        SyncRegionResponse page =
            session.isBootstrapped() && out.isReady()
                ? feed.next(session.cluster().image().regions())
                : null;
        if (page != null) {
          out.onNext(page.toBuilder().setHeader(gate.header()).build());
        } else if (wakeUp.tryAcquire(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
          wakeUp.drainPermits();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      out.onError(Gate.notLeader());
    } catch (RuntimeException e) {
      out.onError(Gate.status(e));
    } finally {
      byMember.remove(memberId, this);
    }
  }

  private void checkStreamIsCurrent(LeaderSession session, long memberId) {
    if (gate.leader() != session) {
      throw Gate.notLeader();
    }
    if (session.meta().store().members().stream().noneMatch(member -> member.getId() == memberId)) {
      throw Status.PERMISSION_DENIED
          .withDescription(
              "only PD members can sync regions; unknown member id "
                  + Long.toUnsignedString(memberId))
          .asRuntimeException();
    }
    if (byMember.get(memberId) != this) {
      throw Status.ABORTED
          .withDescription("the member opened a newer region sync stream")
          .asRuntimeException();
    }
  }

  @Override
  public void onError(Throwable cause) {
    wakeUp.release();
  }

  /** A follower half-closes after its request and keeps reading. */
  @Override
  public void onCompleted() {
    if (!started) {
      out.onCompleted();
    }
  }
}
