package io.rutile.base.log;

import io.rutile.base.metric.Readings;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Events of level error and above since the process started, by the module that logged them. An
 * error is logged only where somebody should look, so this is what an alert watches. Of the whole
 * process, as the log is. Safe for use by any thread.
 *
 * @param metric the name under which they are shown
 */
public record ErrorCounts(String metric) implements Readings {
  private static final String PRODUCT = "io.rutile.";
  private static final String OTHERS = "library";

  /** Modules that are counted under another's label, which existing alerts select. */
  private static final Map<String, String> LABELS = Map.of("cdc", "backup", "importer", "backup");

  /** There from the start: an alert sees only what grows from a value that it knows. */
  private static final Map<String, LongAdder> COUNTS = new ConcurrentSkipListMap<>();

  static {
    List.of("backup", "client", "coprocessor", "engine", "raft", "rpc", "server", "store", "txn")
        .forEach(module -> COUNTS.put(module, new LongAdder()));
    COUNTS.put(OTHERS, new LongAdder());
  }

  static void count(String logger) {
    String module = OTHERS;
    if (logger.startsWith(PRODUCT)) {
      int end = logger.indexOf('.', PRODUCT.length());
      module = end < 0 ? OTHERS : logger.substring(PRODUCT.length(), end);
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
