package io.rutile.base.log;

import io.rutile.base.metric.Readings;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the events logged at level error or above since startup, by module. Errors are logged only
 * when an operator should investigate, so alerts watch these counts. Process-wide, like the log.
 * Thread-safe.
 *
 * @param metric the metric name
 */
public record ErrorCounts(String metric) implements Readings {
  private static final String PACKAGE_PREFIX = "io.rutile.";
  private static final String LIBRARY_LABEL = "library";

  /**
   * Modules whose errors are counted under another module's label, because existing alerts select
   * that label.
   */
  private static final Map<String, String> LABELS = Map.of("cdc", "backup", "importer", "backup");

  /** Prepopulated with zeros: an alert only detects an increase in a series that already exists. */
  private static final Map<String, LongAdder> COUNTS = new ConcurrentSkipListMap<>();

  static {
    List.of("backup", "client", "coprocessor", "engine", "raft", "rpc", "server", "store", "txn")
        .forEach(module -> COUNTS.put(module, new LongAdder()));
    COUNTS.put(LIBRARY_LABEL, new LongAdder());
  }

  static void count(String logger) {
    String module = LIBRARY_LABEL;
    if (logger.startsWith(PACKAGE_PREFIX)) {
      int end = logger.indexOf('.', PACKAGE_PREFIX.length());
      module = end < 0 ? LIBRARY_LABEL : logger.substring(PACKAGE_PREFIX.length(), end);
    }
    COUNTS
        .computeIfAbsent(LABELS.getOrDefault(module, module), ignored -> new LongAdder())
        .increment();
  }

  @Override
  public void read(Sink sink) {
    COUNTS.forEach((module, count) -> sink.put(metric, Map.of("type", module), count.sum()));
  }
}
