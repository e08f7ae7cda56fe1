package io.rutile.base.metric;

import java.util.Map;

/**
 * Values that are asked for when metrics are, many names at once: those of the engine, the process
 * and its threads, which others keep count of. Asked by one thread at a time; must be quick.
 */
@FunctionalInterface
public interface Readings {
  void read(Sink sink);

  /** Takes the values. */
  @FunctionalInterface
  interface Sink {
    /**
     * @param name as it is to be shown; none that a metric of the same registry has
     * @param labels by name, empty for none
     */
    void put(String name, Map<String, String> labels, double value);
  }
}
