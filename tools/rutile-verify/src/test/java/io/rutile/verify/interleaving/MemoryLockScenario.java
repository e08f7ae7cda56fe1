package io.rutile.verify.interleaving;

import io.rutile.base.clock.ManualTimers;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.concurrency.ConcurrencyManager.Guard;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * One thread commits a key with 1PC, reads it, and commits again, while another does a range read
 * at an earlier timestamp. A list of applied commits stands in for the engine.
 *
 * <p>Fails if a reader that was not blocked by a lock misses a commit at or below its timestamp, or
 * if a lock is left behind.
 */
public final class MemoryLockScenario implements Runnable {
  private static final byte[] KEY = "k".getBytes(StandardCharsets.UTF_8);
  private static final byte[] NEXT_KEY = "l".getBytes(StandardCharsets.UTF_8);
  private static final long EARLIER_READS = 10;

  /** What a reader saw. */
  private static final class Read {
    private final long timestamp;
    private final boolean byRange;
    private boolean blocked;
    private List<Long> applied = List.of();

    Read(long timestamp, boolean byRange) {
      this.timestamp = timestamp;
      this.byRange = byRange;
    }
  }

  @Override
  public void run() {
    ConcurrencyManager manager =
        new ConcurrencyManager(EARLIER_READS, new ManualTimers(0), Duration.ofSeconds(1));
    List<Long> engine = new CopyOnWriteArrayList<>();
    Read later = new Read(EARLIER_READS + 20, false);
    Read earlier = new Read(EARLIER_READS + 10, true);
    Thread other = new Thread(() -> read(manager, engine, earlier));
    other.start();
    commit(manager, engine);
    read(manager, engine, later);
    commit(manager, engine);
    try {
      other.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    check(engine, earlier);
    check(engine, later);
    if (manager.globalMinLock().isPresent()) {
      throw new IllegalStateException("a memory lock was left behind");
    }
  }

  private static void commit(ConcurrencyManager manager, List<Long> engine) {
    Guard guard = manager.lockKey(KEY);
    Lock lock = guard.publish(maxTs -> lock(maxTs + 1));
    engine.add(lock == null ? 0L : lock.minCommitTs());
    guard.close();
  }

  private static Lock lock(long minCommitTs) {
    return Lock.builder(LockType.PUT, KEY, 1).minCommitTs(minCommitTs).build();
  }

  private static void read(ConcurrencyManager manager, List<Long> engine, Read read) {
    manager.updateMaxTs(read.timestamp, false);
    if (read.byRange) {
      manager.checkRange(KEY, NEXT_KEY, (key, lock) -> checkLock(read, lock));
    } else {
      manager.checkKey(KEY, (key, lock) -> checkLock(read, lock));
    }
    read.applied = List.copyOf(engine);
  }

  private static void checkLock(Read read, Lock lock) {
    read.blocked |= lock.minCommitTs() <= read.timestamp;
  }

  private static void check(List<Long> engine, Read read) {
    for (long commitTs : engine) {
      if (!read.blocked && commitTs <= read.timestamp && !read.applied.contains(commitTs)) {
        throw new IllegalStateException(
            "read at " + read.timestamp + " missed the commit at " + commitTs);
      }
    }
  }
}
