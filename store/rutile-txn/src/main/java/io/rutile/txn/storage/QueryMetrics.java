package io.rutile.txn.storage;

import io.rutile.base.error.RutileException;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.errorpb.Error;
import io.rutile.txn.mvcc.CfStatistics;
import io.rutile.txn.mvcc.ReadStatistics;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Coprocessor metrics by request type, under TiKV's names. Thread-safe. */
final class QueryMetrics {
  private static final double[] SECONDS = Histogram.exponentialBuckets(0.00001, 2.0, 26);
  private static final double[] KEYS = Histogram.exponentialBuckets(1.0, 2.0, 20);

  private final Histogram durations;
  private final Histogram waits;
  private final Histogram handling;
  private final Histogram keys;
  private final CompatCounter scanned;
  private final CompatCounter errors;
  private final CompatCounter responseBytes;
  private final CompatCounter.Child dagRequests;
  private final Gauge pending;
  private final Map<String, Kind> kinds = new ConcurrentHashMap<>();

  QueryMetrics(MetricRegistry registry) {
    durations =
        registry.histogram(
            "tikv_coprocessor_request_duration_seconds",
            "Total duration of a coprocessor request.",
            SECONDS,
            "req");
    waits =
        registry.histogram(
            "tikv_coprocessor_request_wait_seconds",
            "Time that a coprocessor request waits before it starts to read.",
            SECONDS,
            "req",
            "type");
    handling =
        registry.histogram(
            "tikv_coprocessor_request_handle_seconds",
            "Processing time of a coprocessor request.",
            SECONDS,
            "req");
    keys =
        registry.histogram(
            "tikv_coprocessor_scan_keys",
            "Keys scanned by a coprocessor request.",
            KEYS,
            "req",
            "kind");
    scanned =
        registry.counter(
            "tikv_coprocessor_scan_details",
            "Read operations of coprocessor requests, by column family.",
            "req",
            "cf",
            "tag");
    errors =
        registry.counter(
            "tikv_coprocessor_request_error", "Failed coprocessor requests, by reason.", "reason");
    responseBytes =
        registry.counter(
            "tikv_coprocessor_response_bytes", "Total size of coprocessor responses, in bytes.");
    dagRequests =
        registry
            .counter(
                "tikv_coprocessor_dag_request",
                "Coprocessor DAG requests, by execution mode.",
                "vec_type")
            .labels("batch");
    registry
        .counter(
            "tikv_coprocessor_dag_request_count",
            "Coprocessor DAG requests, by execution mode.",
            "vec_type")
        .share(dagRequests, "batch");
    pending =
        registry.gauge(
            "tikv_coprocessor_pending_request",
            "Coprocessor requests in flight.",
            "req",
            "priority");
    List.of("coprocessor_select", "coprocessor_index")
        .forEach(this::kind); // Alerts need these series to exist from startup.
  }

  /**
   * @param tag the command's tag; the label omits its {@code coprocessor_} prefix
   */
  Kind kind(String tag) {
    Kind kind = kinds.get(tag);
    return kind == null
        ? kinds.computeIfAbsent(tag, name -> new Kind(name.replaceFirst("^coprocessor_", "")))
        : kind;
  }

  void recordRegionError(Error error) {
    String reason =
        error.getAllFields().keySet().stream()
            .map(field -> field.getName())
            .filter(name -> !name.equals("message"))
            .findFirst()
            .orElse("region_error");
    errors.labels(reason).increment();
  }

  /** Counts a query that was rejected or found a lock. */
  void recordError(RutileException error) {
    String code = error.code();
    errors.labels(code.substring(code.lastIndexOf(':') + 1)).increment();
  }

  /** The series of one request type. */
  final class Kind {
    private final Histogram.Child duration;
    private final Histogram.Child wait;
    private final Histogram.Child handle;
    private final Histogram.Child processed;
    private final Gauge.Child inFlight;
    private final CfCounters lock;
    private final CfCounters write;
    private final CfCounters data;

    private Kind(String tag) {
      lock = counters(tag, "lock");
      write = counters(tag, "write");
      data = counters(tag, "default");
      duration = durations.labels(tag);
      wait = waits.labels(tag, "all");
      handle = handling.labels(tag);
      processed = keys.labels(tag, "processed_keys");
      inFlight = pending.labels(tag, "normal");
    }

    void onArrived() {
      inFlight.add(1);
    }

    void onResponded(long nanos) {
      inFlight.add(-1);
      duration.observeNanos(nanos);
    }

    void recordRead(long waitedNanos, long handledNanos, int bytes, ReadStatistics statistics) {
      wait.observeNanos(waitedNanos);
      handle.observeNanos(handledNanos);
      responseBytes.add(bytes);
      dagRequests.increment();
      processed.observe(statistics.write().processedKeys());
      lock.add(statistics.lock());
      write.add(statistics.write());
      data.add(statistics.data());
    }
  }

  private CfCounters counters(String tag, String cf) {
    return new CfCounters(
        scanned.labels(tag, cf, "get"),
        scanned.labels(tag, cf, "seek"),
        scanned.labels(tag, cf, "next"),
        scanned.labels(tag, cf, "processed_keys"));
  }

  private record CfCounters(
      CompatCounter.Child gets,
      CompatCounter.Child seeks,
      CompatCounter.Child steps,
      CompatCounter.Child processedKeys) {
    void add(CfStatistics statistics) {
      gets.add(statistics.gets());
      seeks.add(statistics.seeks());
      steps.add(statistics.steps());
      processedKeys.add(statistics.processedKeys());
    }
  }
}
