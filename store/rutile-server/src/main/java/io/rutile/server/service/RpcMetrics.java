package io.rutile.server.service;

import io.rutile.base.clock.Clock;
import io.rutile.base.flight.FlightEvents;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.Context;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Counts and times requests under TiKV's names. Thread-safe. */
final class RpcMetrics {
  private static final double[] DURATION_BUCKETS = Histogram.exponentialBuckets(0.00005, 2, 22);
  private static final double[] GET_BATCH_BUCKETS = {1, 2, 4, 8, 12, 16, 20, 24, 28, 32, 64};

  /** Clients choose these label values, so their number is capped. The rest count as "others". */
  private static final int MAX_LABEL_VALUES = 200;

  private static final int MAX_LABEL_LENGTH = 256;

  private static final String OTHERS = "others";
  private static final double[] FRAME_SIZE_BUCKETS = Histogram.exponentialBuckets(1, 2, 10);

  private final Clock clock;
  private final SlowLog slowLog;
  private final FailureLogger failureLogger;
  private final Histogram durations;
  private final CompatCounter failures;
  private final Histogram.Child requestBatch;
  private final Histogram.Child responseBatch;
  private final Histogram.Child gets;
  private final Histogram.Child rawGets;
  private final CompatCounter sources;
  private final CompatCounter groups;
  private final Map<String, CompatCounter.Child> bySource = new ConcurrentHashMap<>();
  private final Map<String, CompatCounter.Child> byGroup = new ConcurrentHashMap<>();

  RpcMetrics(MetricRegistry registry, Clock clock, SlowLog slowLog) {
    this.clock = clock;
    this.slowLog = slowLog;
    this.failureLogger = new FailureLogger(clock);
    this.durations =
        registry.histogram(
            "tikv_grpc_msg_duration_seconds",
            "Time from the arrival of a request to its response.",
            DURATION_BUCKETS,
            "type",
            "priority");
    this.failures =
        registry.counter(
            "tikv_grpc_msg_fail_total", "Requests that failed with an internal error.", "type");
    this.requestBatch =
        registry
            .histogram(
                "tikv_server_grpc_req_batch_size",
                "Requests per BatchCommands message.",
                FRAME_SIZE_BUCKETS)
            .labels();
    this.responseBatch =
        registry
            .histogram(
                "tikv_server_grpc_resp_batch_size",
                "Responses per BatchCommands message.",
                FRAME_SIZE_BUCKETS)
            .labels();
    Histogram getBatchSizes =
        registry.histogram(
            "tikv_server_request_batch_size",
            "Get requests of one BatchCommands message that are served as a batch.",
            GET_BATCH_BUCKETS,
            "type");
    gets = getBatchSizes.labels("kv_get");
    rawGets = getBatchSizes.labels("raw_get");
    sources =
        registry.counter(
            "tikv_grpc_request_source_counter_vec",
            "Requests by the request source that the client declares.",
            "source");
    groups =
        registry.counter(
            "tikv_grpc_resource_group_total",
            "Requests by resource group.",
            "name",
            "resource_group");
  }

  Histogram durations() {
    return durations;
  }

  void countBySourceAndGroup(Context context) {
    String source = context.getRequestSource();
    if (!source.isEmpty()) {
      child(bySource, source, name -> sources.labels(name)).increment();
    }
    String group = context.getResourceControlContext().getResourceGroupName();
    if (!group.isEmpty()) {
      child(byGroup, group, name -> groups.labels(name, name)).increment();
    }
  }

  private static CompatCounter.Child child(
      Map<String, CompatCounter.Child> cache,
      String name,
      Function<String, CompatCounter.Child> factory) {
    CompatCounter.Child child = cache.get(name);
    return child != null
        ? child
        : cache.computeIfAbsent(
            cache.size() < MAX_LABEL_VALUES && name.length() <= MAX_LABEL_LENGTH ? name : OTHERS,
            factory);
  }

  void recordGetBatch(int count) {
    gets.observe(count);
  }

  void recordRawGetBatch(int count) {
    rawGets.observe(count);
  }

  /** The time series of one kind of request. */
  Rpc rpc(String type) {
    return new Rpc(type, durations.labels(type, "medium"), failures.labels(type));
  }

  void recordRequestBatch(int items) {
    requestBatch.observe(items);
  }

  void recordResponseBatch(int items) {
    responseBatch.observe(items);
  }

  final class Rpc {
    private final String type;
    private final Histogram.Child duration;
    private final CompatCounter.Child failureCount;

    private Rpc(String type, Histogram.Child duration, CompatCounter.Child failureCount) {
      this.type = type;
      this.duration = duration;
      this.failureCount = failureCount;
    }

    /**
     * Records requests that arrived and were answered together.
     *
     * @param beginNanos monotonic time at which they arrived
     * @param context the first request's context
     */
    void record(long beginNanos, Context context, int requests) {
      long nanos = clock.monotonicNanos() - beginNanos;
      duration.observeNanos(nanos, requests);
      slowLog.recordIfSlow(type, nanos, context);
      FlightEvents.recordRequest(type, nanos, false);
    }

    /**
     * @param beginNanos monotonic time at which the request arrived
     * @param failure null on success
     */
    void record(long beginNanos, Context context, @Nullable Throwable failure) {
      long nanos = clock.monotonicNanos() - beginNanos;
      duration.observeNanos(nanos);
      slowLog.recordIfSlow(type, nanos, context);
      FlightEvents.recordRequest(type, nanos, failure != null);
      if (failure != null) {
        failureCount.increment();
        failureLogger.log(type, failure);
      }
    }
  }
}
