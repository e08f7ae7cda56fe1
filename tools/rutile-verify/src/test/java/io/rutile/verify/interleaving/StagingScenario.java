package io.rutile.verify.interleaving;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.staging.StagedEngine;
import java.util.Set;

/**
 * Two lanes each move a lock through staging, drains and direct writes, and one of them also writes
 * in the shared lane. Meanwhile, each reads the other's keys.
 *
 * <p>Fails when a snapshot shows part of a batch, goes back in time or misses a finished write, and
 * when the engine ends up with anything but the last batches.
 */
public final class StagingScenario implements TwoThreadScenario {
  /** Batches of up to three keys are staged. */
  private static final int STAGED_KEYS = 12;

  private static final int STEPS = 3;

  private static final Set<String> UNSHARED =
      Set.of(
          "io.rutile.base.collect.SortedTree",
          "io.rutile.engine.batch.EncodedBatch",
          "io.rutile.engine.memory.MemoryState",
          "io.rutile.engine.memory.MemoryFaults",
          "io.rutile.engine.staging.StagedChanges",
          "io.rutile.engine.staging.StagingArea",
          "io.rutile.engine.staging.StoredLocks");

  private final MemoryKvEngine stored = new MemoryKvEngine();
  private final StagedEngine engine = new StagedEngine(stored, STAGED_KEYS, 16);

  @Override
  public boolean isUnshared(String className) {
    return UNSHARED.contains(className);
  }

  @Override
  public void first() {
    moveLock(engine, 1, 1, 1, false);
    int seen = read(engine, 2, 0);
    moveLock(engine, 1, 2, WriteBatch.SHARED_LANE, false);
    read(engine, 1, 2);
    moveLock(engine, 1, 3, 3, false);
    read(engine, 2, seen);
  }

  @Override
  public void second() {
    moveLock(engine, 2, 1, 2, false);
    int seen = read(engine, 1, 0);
    moveLock(engine, 2, 2, 2, true);
    read(engine, 1, seen);
    moveLock(engine, 2, 3, 2, false);
    engine.sync();
  }

  @Override
  public void check() {
    engine.sync();
    read(stored, 1, STEPS);
    read(stored, 2, STEPS);
  }

  private static void moveLock(KvEngine engine, int owner, int step, int lane, boolean large) {
    WriteBatch batch = engine.newWriteBatch();
    batch.setLane(lane);
    batch.delete(Cf.LOCK, key(owner, step - 1));
    batch.put(Cf.LOCK, key(owner, step), Bytes.EMPTY);
    batch.put(Cf.RAFT, key(owner, 0), new byte[] {(byte) step});
    if (large) {
      batch.put(Cf.DEFAULT, key(owner, 0), Bytes.EMPTY);
    }
    engine.write(batch, false);
  }

  /**
   * Checks that a snapshot of the owner's keys is consistent, and returns the step that it shows.
   */
  private static int read(KvEngine engine, int owner, int minStep) {
    try (EngineSnapshot snapshot = engine.snapshot()) {
      byte[] state = snapshot.get(Cf.RAFT, key(owner, 0));
      int step = state == null ? 0 : state[0];
      if (step < minStep) {
        throw new IllegalStateException("read step " + step + " after step " + minStep);
      }
      for (int lock = 1; lock <= STEPS; lock++) {
        if ((snapshot.get(Cf.LOCK, key(owner, lock)) != null) != (lock == step)) {
          throw new IllegalStateException("lock " + lock + " is wrong at step " + step);
        }
      }
      return step;
    }
  }

  private static byte[] key(int owner, int step) {
    return new byte[] {(byte) owner, (byte) step};
  }
}
