package io.rutile.verify.crash;

import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/** Which stores a crash takes down, and which unsynced writes are lost. */
enum Outage {
  /** The process is killed; the operating system keeps all its writes. */
  KILL(false, false),
  /** The machine loses power, and every unsynced write is lost. */
  POWER_CUT(true, true),
  /**
   * The machine loses power after the Raft log and the directory entries happened to reach the
   * disk.
   */
  POWER_CUT_LOSING_ENGINE_WRITES(true, false),
  /** The machine loses power after the engine's WAL happened to reach the disk. */
  POWER_CUT_LOSING_LOG_WRITES(false, true),
  /** All machines lose power, so no replica can restore what another has lost. */
  BLACKOUT(true, true);

  private final boolean losesEngineWrites;
  private final boolean losesLogWrites;

  Outage(boolean losesEngineWrites, boolean losesLogWrites) {
    this.losesEngineWrites = losesEngineWrites;
    this.losesLogWrites = losesLogWrites;
  }

  boolean affects(int store, int crashed) {
    return this == BLACKOUT || store == crashed;
  }

  void inject(SimCluster cluster, int store) {
    cluster.crash(store, new SurvivorPicker(losesEngineWrites), new SurvivorPicker(losesLogWrites));
  }

  void inject(SimFiles files, Path directory) {
    if (this != KILL) {
      files.cutPower(directory, this != POWER_CUT_LOSING_ENGINE_WRITES);
    }
  }

  /** A fake random generator that keeps either none or all of the unsynced writes. */
  private record SurvivorPicker(boolean none) implements RandomGenerator {
    @Override
    public int nextInt(int bound) {
      return none ? 0 : bound - 1;
    }

    @Override
    public long nextLong() {
      throw new UnsupportedOperationException("only the number of survivors is chosen");
    }
  }
}
