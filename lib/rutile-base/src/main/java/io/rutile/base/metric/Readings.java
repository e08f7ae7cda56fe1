package io.rutile.base.metric;

import java.util.Map;

/**
 * A source of several metrics that is read at scrape time, for values that are tracked elsewhere,
 * such as those of the engine, the process and its threads. Must be fast and thread-safe, since
 * scrapes may overlap.
 */
@FunctionalInterface
public interface Readings {
  void read(Sink sink);

  /** Receives the values. */
  @FunctionalInterface
  interface Sink {
    /**
     * @param name the exported name, which no other metric in the registry may have
     * @param labels the label values by name; may be empty
     */
    void put(String name, Map<String, String> labels, double value);
  }
}
