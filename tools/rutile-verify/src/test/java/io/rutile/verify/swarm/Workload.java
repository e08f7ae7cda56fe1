package io.rutile.verify.swarm;

import java.io.IOException;
import java.util.function.LongSupplier;

/** Clients that run through all faults, and the check of what they saw. */
interface Workload {
  /** Grows while the cluster serves this workload. */
  long progress();

  /** Runs on a recovered cluster, after all clients have stopped. */
  void verify() throws IOException;

  default void close() {}

  static Workload of(LongSupplier progress, Runnable check) {
    return new Workload() {
      @Override
      public long progress() {
        return progress.getAsLong();
      }

      @Override
      public void verify() {
        check.run();
      }
    };
  }
}
