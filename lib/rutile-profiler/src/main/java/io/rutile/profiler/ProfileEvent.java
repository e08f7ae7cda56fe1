package io.rutile.profiler;

/** The event that a profile samples. */
public enum ProfileEvent {
  /** CPU time. */
  CPU("CPU time"),

  /** Allocations, weighted by size. */
  ALLOCATION("Allocated memory"),

  /** Waits for monitors and locks, weighted by duration. */
  LOCK("Lock contention");

  private final String title;

  ProfileEvent(String title) {
    this.title = title;
  }

  /** The display name. */
  public String title() {
    return title;
  }
}
