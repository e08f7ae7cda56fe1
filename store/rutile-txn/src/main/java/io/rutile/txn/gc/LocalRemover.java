package io.rutile.txn.gc;

import io.rutile.base.clock.Timers;
import io.rutile.base.rate.RateLimiter;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.region.Modify;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * Deletes garbage from this store's engine directly, without replication.
 *
 * <p>Each removal is computed from all versions of a key that this replica has, and is written
 * before a Raft snapshot can replace them ({@link KvEngine#runWithIngestBlocked}). So a Delete is
 * removed only when no older version is left for it to hide. If any replica runs GC locally, all
 * replicas must do so: a Delete that the leader removed through Raft could be the only record that
 * hides an older version on a replica that has not run GC yet. Entries applied concurrently do no
 * harm, because the versions of a key are committed in timestamp order and are therefore newer than
 * anything examined here.
 *
 * <p>A removal is one atomic batch, so a write record and its value disappear together. Batches are
 * not synced, so a power loss may bring both back.
 *
 * <p>Thread-safe. Removals may overlap, since what is garbage in one snapshot stays garbage.
 */
public final class LocalRemover {
  /** The keys to delete, in their on-disk form. */
  public interface Removal {
    List<Modify> modifies();
  }

  private final KvEngine engine;
  private final Executor worker;
  private final RateLimiter limiter;
  private final Timers timers;

  LocalRemover(KvEngine engine, Executor worker, RateLimiter limiter, Timers timers) {
    this.engine = engine;
    this.worker = worker;
    this.limiter = limiter;
    this.timers = timers;
  }

  /**
   * Returns a remover that has the same write rate limit but bypasses the CPU quota, for a job that
   * throttles its own steps.
   */
  LocalRemover unpaced(GcThreads threads) {
    return new LocalRemover(engine, threads::onWorker, limiter, timers);
  }

  /** Deletes the keys that {@code findGarbage} finds in a snapshot. Blocks on the disk. */
  public <R extends Removal> R remove(Function<EngineSnapshot, R> findGarbage) {
    AtomicReference<R> result = new AtomicReference<>();
    engine.runWithIngestBlocked(() -> {
      try (EngineSnapshot snapshot = engine.snapshot()) {
        R removal = findGarbage.apply(snapshot);
        delete(removal.modifies());
        result.set(removal);
      }
    });
    return Objects.requireNonNull(result.get());
  }

  private void delete(List<Modify> modifies) {
    if (modifies.isEmpty()) {
      return;
    }
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Modify modify : modifies) {
        if (!(modify instanceof Modify.Delete delete)) {
          throw new IllegalStateException("GC only deletes, but got " + modify);
        }
        batch.delete(delete.cf(), delete.key());
      }
      engine.write(batch, false);
    }
  }

  /** Runs {@code next} on the worker once the write rate limit has admitted {@code bytes}. */
  public void afterWriting(long bytes, Runnable next) {
    after(bytes == 0 ? 0 : limiter.reserveOnCredit(bytes), next);
  }

  /** Runs {@code next} on the worker after a delay, which may be zero. */
  public void after(long nanos, Runnable next) {
    if (nanos <= 0) {
      worker.execute(next);
    } else {
      timers.after(nanos, () -> worker.execute(next));
    }
  }
}
