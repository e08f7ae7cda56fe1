package io.rutile.server.status;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.rpc.http.HttpHandler;
import io.rutile.rpc.http.Router;

/** Times requests to the status port, under TiKV's metric name. */
final class HttpMetrics implements Router.Middleware {
  private final Clock clock;
  private final Histogram seconds;

  HttpMetrics(MetricRegistry registry, Clock clock) {
    this.clock = clock;
    this.seconds =
        registry.histogram(
            "tikv_status_server_request_duration_seconds",
            "Duration of requests to the status server.",
            Histogram.exponentialBuckets(0.0001, 2.0, 24),
            "method",
            "path");
  }

  @Override
  public HttpHandler wrap(String method, String path, HttpHandler handler) {
    Histogram.Child duration = seconds.labels(method, path);
    return request -> {
      long startNanos = clock.monotonicNanos();
      try {
        return handler.handle(request);
      } finally {
        duration.observeNanos(clock.monotonicNanos() - startNanos);
      }
    };
  }
}
