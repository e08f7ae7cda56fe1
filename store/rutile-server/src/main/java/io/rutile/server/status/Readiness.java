package io.rutile.server.status;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * The conditions that must all hold for the store to be ready. They are added during startup, and
 * checked by any thread.
 */
public final class Readiness {
  private final Map<String, BooleanSupplier> conditions = new TreeMap<>();

  /** Adds or replaces a condition, under the name that {@code /ready?verbose} shows. */
  public synchronized void require(String name, BooleanSupplier holds) {
    conditions.put(name, holds);
  }

  synchronized Map<String, Boolean> details() {
    Map<String, Boolean> details = new TreeMap<>();
    conditions.forEach((name, holds) -> details.put(name, holds.getAsBoolean()));
    return details;
  }
}
