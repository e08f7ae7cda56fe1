package io.rutile.store.heal;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import java.util.List;

/** Metrics for corruption found and repaired. Thread-safe. */
final class HealMetrics {
  private final CompatCounter found;
  private final CompatCounter repaired;

  HealMetrics(MetricRegistry registry, Quarantine quarantine) {
    found =
        registry.counter(
            "rutile_corruption_found_total", "Corrupt files and replicas found.", "type");
    repaired =
        registry.counter(
            "rutile_corruption_removed_total",
            "Corrupt files and replicas removed from this store.",
            "type");
    // Export the series at zero, so that alerts on an increase fire for the first event.
    for (String type : List.of("sst", "blob", "replica", "metadata")) {
      found.labels(type);
      repaired.labels(type);
    }
    registry
        .gauge("rutile_corruptions", "Corrupt files and replicas that await repair.")
        .labels()
        .setSource(() -> quarantine.causes().size());
    registry
        .gauge("rutile_corrupt_replicas", "Replicas that have to be replaced to repair corruption.")
        .labels()
        .setSource(() -> quarantine.regionIds().size());
    registry
        .gauge(
            "rutile_replica_mismatches",
            "Checks since the start that found replicas to differ for a second time.")
        .labels()
        .setSource(() -> (double) quarantine.repeatedMismatches());
  }

  void onFound(Corruption corruption) {
    found.labels(corruption.type()).increment();
  }

  void onRemoved(Corruption corruption) {
    repaired.labels(corruption.type()).increment();
  }
}
