package io.rutile.meta.peer;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import io.rutile.base.clock.Clock;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Measures the round-trip time to each other member with a health check every few seconds. Failures
 * are left to the member's link to report. Thread-safe.
 */
public final class PeerProbes {
  /** Receives measurements, on any thread. */
  public interface Sink {
    void recordRoundTrip(long memberId, long nanos);
  }

  private static final long INTERVAL_SECONDS = 4;

  private final Clock clock;
  private final Sink sink;
  private volatile boolean closed;

  public PeerProbes(Clock clock, Sink sink) {
    this.clock = clock;
    this.sink = sink;
  }

  /** Probes periodically until {@link #close}. */
  void start(Supplier<Map<Long, PeerLink>> members) {
    CompletableFuture.delayedExecutor(INTERVAL_SECONDS, TimeUnit.SECONDS)
        .execute(() -> {
          if (!closed) {
            members.get().forEach((id, link) -> probe(id, link.channel()));
            start(members);
          }
        });
  }

  private void probe(long memberId, Channel channel) {
    long startNanos = clock.monotonicNanos();
    ListenableFuture<HealthCheckResponse> future =
        ClientCalls.futureUnaryCall(
            channel.newCall(
                HealthGrpc.getCheckMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(INTERVAL_SECONDS, TimeUnit.SECONDS)),
            HealthCheckRequest.getDefaultInstance());
    future.addListener(
        () -> {
          if (future.state() == ListenableFuture.State.SUCCESS) {
            sink.recordRoundTrip(memberId, clock.monotonicNanos() - startNanos);
          }
        },
        Runnable::run);
  }

  void close() {
    closed = true;
  }
}
