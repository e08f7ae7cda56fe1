package io.rutile.pd.monitor;

import java.util.Locale;

/**
 * A store's current health, as the monitor sees it. It reacts faster than PD's own store states,
 * which take 20 seconds or more to change.
 */
public enum StoreCondition {
  UP,
  /** The store has not reported to this PD leader yet. */
  UNKNOWN,
  DISK_SLOW,
  DISK_STALLED,
  STARTING,
  DOWN;

  /** Whether the store's replicas cannot acknowledge writes. */
  boolean isLost() {
    return this == DISK_STALLED || this == STARTING || this == DOWN;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
