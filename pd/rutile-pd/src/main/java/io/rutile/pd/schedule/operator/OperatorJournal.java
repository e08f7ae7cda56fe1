package io.rutile.pd.schedule.operator;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.pdpb.OperatorStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs the start and end of each operator, and counts them in PD's metrics. It outlives a leader
 * term, because counters must not reset.
 *
 * <p>Thread-safe.
 */
public final class OperatorJournal {
  private static final Logger LOG = LoggerFactory.getLogger(OperatorJournal.class);
  private static final double[] DURATION_BUCKETS = Histogram.exponentialBuckets(0.5, 2, 16);

  private final CompatCounter events;
  private final Histogram durations;

  public OperatorJournal(MetricRegistry metrics) {
    this.events =
        metrics.counter(
            "pd_schedule_operators_count", "Counter of schedule operators.", "type", "event");
    this.durations =
        metrics.histogram(
            "pd_schedule_finish_operators_duration_seconds",
            "Bucketed histogram of processing time (s) of finished operator.",
            DURATION_BUCKETS,
            "type");
  }

  private static LoggingEventBuilder log(Operator operator) {
    return LOG.atInfo()
        .addKeyValue("region_id", operator.regionId())
        .addKeyValue("operator", operator);
  }

  void started(Operator operator) {
    log(operator).log("add operator");
    count(operator, "start");
  }

  void ended(Operator operator) {
    long millis = operator.runningMillis(operator.endNanos());
    OperatorStatus status = operator.status();
    switch (status) {
      case SUCCESS -> {
        log(operator).addKeyValue("takes_ms", millis).log("operator finish");
        durations.labels(operator.description()).observe(millis / 1e3);
        count(operator, "finish");
      }
      case TIMEOUT -> {
        log(operator).addKeyValue("takes_ms", millis).log("operator timeout");
        count(operator, "timeout");
      }
      case REPLACE -> {
        log(operator).addKeyValue("reason", operator.endReason()).log("replace old operator");
        count(operator, "replace");
      }
      case CANCEL -> {
        log(operator).addKeyValue("reason", operator.endReason()).log("operator canceled");
        count(operator, "cancel");
      }
      case RUNNING, UNRECOGNIZED ->
          throw new IllegalArgumentException("operator has not ended: " + operator);
    }
  }

  private void count(Operator operator, String event) {
    events.labels(operator.description(), event).increment();
  }
}
