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
  public synchronized void require(String name, BooleanSupplier condition) {
    conditions.put(name, condition);
  }

  synchronized Map<String, Boolean> details() {
    Map<String, Boolean> details = new TreeMap<>();
    conditions.forEach((name, condition) -> details.put(name, condition.getAsBoolean()));
    return details;
  }
}
