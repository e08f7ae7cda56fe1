package io.rutile.importer.service;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.rpc.server.ServiceMethods;

/** Times the calls of the import service, under TiKV's names. Thread-safe. */
final class ImportMetrics implements ServerInterceptor {
  private final Histogram durations;
  private final Clock clock;

  ImportMetrics(MetricRegistry metrics, Clock clock) {
    this.clock = clock;
    this.durations =
        metrics.histogram(
            "tikv_import_rpc_duration",
            "Duration of import RPCs in seconds",
            Histogram.exponentialBuckets(0.001, 2, 20),
            "request",
            "result");
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    long startNanos = clock.monotonicNanos();
    ServerCall<Q, R> timed =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            durations
                .labels(
                    ServiceMethods.metricName(getMethodDescriptor()),
                    status.isOk() ? "ok" : "error")
                .observeNanos(clock.monotonicNanos() - startNanos);
            super.close(status, trailers);
          }
        };
    return next.startCall(timed, headers);
  }
}
