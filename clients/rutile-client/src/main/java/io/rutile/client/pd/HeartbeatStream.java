package io.rutile.client.pd;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.error.LogThrottle;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.RequestHeader;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The region heartbeat stream to the PD leader, which is reopened when it breaks. State is guarded
 * by {@code this}.
 */
final class HeartbeatStream implements RegionHeartbeats {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatStream.class);
  private static final long RETRY_MILLIS = 200;
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

  private final LeaderTracker leaders;
  private final ScheduledExecutorService timer;
  private final RegionHeartbeats.Listener listener;
  private final LogThrottle disconnectLog;
  private final LogThrottle rejectionLog;
  private @Nullable Stream stream;
  private boolean closed;

  HeartbeatStream(
      LeaderTracker leaders,
      ScheduledExecutorService timer,
      Clock clock,
      RegionHeartbeats.Listener listener) {

    this.leaders = leaders;
    this.timer = timer;
    this.listener = listener;
    this.disconnectLog = new LogThrottle(clock, LOG_INTERVAL);
    this.rejectionLog = new LogThrottle(clock, LOG_INTERVAL);
  }

  void open() {
    Async.whenComplete(
        leaders.leader().thenAccept(members -> connect(members.clusterId(), members.knownLeader())),
        (opened, failure) -> {
          if (failure != null) {
            LOG.debug("failed to open the region heartbeat stream", failure);
            retry();
          }
        });
  }

  @Override
  public synchronized boolean send(RegionHeartbeatRequest report) {
    Stream current = stream;
    if (current == null || current.requests == null || !current.requests.isReady()) {
      return false;
    }
    current.requests.onNext(
        report.toBuilder()
            .setHeader(RequestHeader.newBuilder().setClusterId(current.clusterId))
            .build());
    return true;
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (stream != null && stream.requests != null) {
      stream.requests.cancel("client is closed", null);
    }
    stream = null;
  }

  private synchronized void connect(long clusterId, String leader) {
    if (closed) {
      return;
    }
    Stream opened = new Stream(clusterId, leader);
    stream = opened;
    ClientCalls.asyncBidiStreamingCall(
        leaders.channel(leader).newCall(PDGrpc.getRegionHeartbeatMethod(), CallOptions.DEFAULT),
        opened);
  }

  private void retry() {
    if (!timer.isShutdown()) {
      timer.schedule(this::open, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void onBroken(Stream source, String reason) {
    synchronized (this) {
      if (closed || source != stream) {
        return;
      }
      stream = null;
    }
    long count = disconnectLog.record();
    if (count > 0) {
      LOG.atInfo()
          .addKeyValue("pd", source.leader)
          .addKeyValue("error", reason)
          .addKeyValue("occurrences", count)
          .log("region heartbeat stream to PD closed; reconnecting");
    }
    leaders.suspect(source.leader);
    retry();
  }

  private void logRejection(PdException rejection) {
    long count = rejectionLog.record();
    if (count > 0) {
      LOG.atWarn()
          .addKeyValue("error", rejection.getMessage())
          .addKeyValue("occurrences", count)
          .log("PD rejected a region heartbeat");
    }
  }

  private final class Stream
      implements ClientResponseObserver<RegionHeartbeatRequest, RegionHeartbeatResponse> {
    final long clusterId;
    final String leader;
    @Nullable ClientCallStreamObserver<RegionHeartbeatRequest> requests;
    private boolean listenerNotified;

    Stream(long clusterId, String leader) {
      this.clusterId = clusterId;
      this.leader = leader;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<RegionHeartbeatRequest> requestStream) {
      requests = requestStream;
      requestStream.setOnReadyHandler(this::onReady);
    }

    /** Notifies the listener the first time that the stream is writable. */
    private void onReady() {
      if (!listenerNotified) {
        listenerNotified = true;
        listener.onConnected();
      }
    }

    @Override
    public void onNext(RegionHeartbeatResponse response) {
      PdException error = UnaryCalls.errorOf(response.getHeader());
      if (error != null) {
        logRejection(error);
      } else if (response.getRegionId() != 0) {
        listener.onOrder(response);
      }
    }

    @Override
    public void onError(Throwable failure) {
      onBroken(this, String.valueOf(failure.getMessage()));
    }

    @Override
    public void onCompleted() {
      onBroken(this, "stream closed by PD");
    }
  }
}
