package io.rutile.pd.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.StoreRegistry;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.heartbeat.HeartbeatSink;
import io.rutile.pd.heartbeat.HeartbeatStreams;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One store's region heartbeat stream. Heartbeats go to the cluster loop, and scheduling commands
 * return on the stream. At most {@link #WINDOW} heartbeats per stream are in flight, and the rest
 * wait in the store.
 *
 * <p>The window is small because a new leader gets every region's heartbeat at once. Virtual
 * threads are not preempted, so a client's region lookup may queue behind a full window of
 * heartbeats from every store.
 */
final class RegionHeartbeatCall implements StreamObserver<RegionHeartbeatRequest>, HeartbeatSink {
  private static final int WINDOW = 16;

  /** Requesting more heartbeats wakes the event loop, so it is done in batches of this size. */
  private static final int REQUEST_BATCH = WINDOW / 2;

  private final Gate gate;
  private final ServerCallStreamObserver<RegionHeartbeatResponse> out;
  private @Nullable HeartbeatStreams boundStreams;
  private boolean ended;
  private final AtomicLong handled = new AtomicLong();

  RegionHeartbeatCall(Gate gate, StreamObserver<RegionHeartbeatResponse> observer) {
    this.gate = gate;
    this.out = (ServerCallStreamObserver<RegionHeartbeatResponse>) observer;
    out.disableAutoRequest();
    out.setOnCancelHandler(this::unbind);
    out.setOnCloseHandler(this::unbind);
    out.request(WINDOW);
  }

  @Override
  public void onNext(RegionHeartbeatRequest request) {
    try {
      LeaderSession session = gate.session(request.getHeader());
      if (!session.isBootstrapped()) {
        finish(
            RegionHeartbeatResponse.newBuilder()
                .setHeader(
                    Gate.error(
                        session.clusterId(),
                        ErrorType.NOT_BOOTSTRAPPED,
                        "cluster is not bootstrapped"))
                .build());
        return;
      }
      session.ids().observe(request.getRegion());
      accept(session.cluster(), request);
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void accept(Cluster cluster, RegionHeartbeatRequest request) {
    long storeId = request.getLeader().getStoreId();
    StoreInfo store = cluster.image().store(storeId);
    if (store == null) {
      throw Status.UNKNOWN
          .withDescription(StoreRegistry.notFound(storeId).getMessage())
          .asRuntimeException();
    }
    if (store.isRemoved()) {
      onHandled();
      return;
    }
    boundStreams = cluster.streams();
    cluster.streams().bind(storeId, this);
    cluster
        .loop()
        .report(
            new ClusterCommand.RegionReport(request, this, this::onHandled),
            request.getSerializedSize());
  }

  private void onHandled() {
    if (handled.incrementAndGet() % REQUEST_BATCH == 0) {
      out.request(REQUEST_BATCH);
    }
  }

  private synchronized void finish(RegionHeartbeatResponse last) {
    if (!ended) {
      ended = true;
      out.onNext(last);
      out.onCompleted();
    }
  }

  private synchronized void fail(RuntimeException cause) {
    unbind();
    if (!ended) {
      ended = true;
      out.onError(Gate.status(cause));
    }
  }

  private void unbind() {
    HeartbeatStreams streams = boundStreams;
    if (streams != null) {
      streams.unbind(this);
    }
  }

  @Override
  public synchronized boolean offer(RegionHeartbeatResponse command) {
    if (ended || out.isCancelled() || !out.isReady()) {
      return false;
    }
    out.onNext(command);
    return true;
  }

  @Override
  public void end() {
    fail(Gate.notLeader());
  }

  @Override
  public synchronized void onError(Throwable cause) {
    ended = true;
    unbind();
  }

  @Override
  public synchronized void onCompleted() {
    unbind();
    if (!ended) {
      ended = true;
      out.onCompleted();
    }
  }
}
