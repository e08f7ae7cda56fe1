package io.rutile.backup.coordinator;

/** Receives the progress of a backup or restore, one phase at a time. */
@FunctionalInterface
public interface ProgressListener {
  ProgressListener NONE = (name, total) -> () -> {};

  /**
   * Starts a phase.
   *
   * @param total the expected number of steps; only an estimate if regions can split during the
   *     phase
   */
  Phase begin(String name, long total);

  @FunctionalInterface
  interface Phase extends AutoCloseable {
    /** May be called by any thread. */
    void step();

    @Override
    default void close() {}
  }
}
