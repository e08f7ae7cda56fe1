package io.rutile.profiler;

/** What a profile counts. */
public enum ProfileEvent {
  /** Where processor time goes. */
  CPU("CPU time"),

  /** Where objects are made, by their bytes. */
  ALLOCATION("Allocated memory"),

  /** Where threads wait for monitors and locks, by the time that they wait. */
  LOCK("Lock contention");

  private final String title;

  ProfileEvent(String title) {
    this.title = title;
  }

  /** For people. */
  public String title() {
    return title;
  }
}
