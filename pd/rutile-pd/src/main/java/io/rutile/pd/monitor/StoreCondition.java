package io.rutile.pd.monitor;

import java.util.Locale;

/** How a store is doing right now. PD's own store states take 20 seconds or more to change. */
public enum StoreCondition {
  UP,
  /** This PD leader has not heard from it yet. */
  UNKNOWN,
  DISK_SLOW,
  DISK_STALLED,
  STARTING,
  DOWN;

  /** Whether its replicas cannot help to commit a write. */
  boolean isLost() {
    return this == DISK_STALLED || this == STARTING || this == DOWN;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
