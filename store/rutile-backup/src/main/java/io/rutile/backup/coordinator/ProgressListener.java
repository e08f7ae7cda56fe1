package io.rutile.backup.coordinator;

/** Follows the phases of a backup or restore, one at a time. */
@FunctionalInterface
public interface ProgressListener {
  ProgressListener NONE = (name, total) -> () -> {};

  /**
   * @param total the expected number of steps; an estimate where regions may split meanwhile
   */
  Phase begin(String name, long total);

  /** A running phase. */
  @FunctionalInterface
  interface Phase extends AutoCloseable {
    /** May be called by any thread. */
    void step();

    @Override
    default void close() {}
  }
}
