package io.rutile.engine.staging;

import io.rutile.engine.api.Cf;
import io.rutile.engine.batch.EncodedBatch;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Publishes what readers merge with the engine, and accepts writes while a drain is in flight.
 *
 * <p>Any thread may read and {@link #add}; the caller serializes the other changes. The lock here
 * is held only to publish, never during I/O.
 */
final class StagingArea {
  /**
   * A drain in flight.
   *
   * @param taken what it writes to the engine
   * @param later what was staged since, and so remains after it
   */
  record Drain(StagedChanges taken, StagedChanges later) {}

  /**
   * One consistent state.
   *
   * @param staged includes what a drain in flight has taken
   */
  record Contents(StagedChanges staged, StoredLocks locks, @Nullable Drain drain) {
    /** What the next drain would take. */
    StagedChanges pending() {
      return drain == null ? staged : drain.later;
    }

    private Contents with(EncodedBatch batch) {
      return new Contents(
          staged.with(batch, this::mayBeStored),
          locks,
          drain == null
              ? null
              : new Drain(drain.taken, drain.later.with(batch, this::mayBeStored)));
    }

    /** A lock that a drain has taken may reach the engine at any moment. */
    private boolean mayBeStored(byte[] lock) {
      return locks.mayContain(lock) || (drain != null && drain.taken.of(Cf.LOCK).get(lock) != null);
    }
  }

  private final ReentrantLock publishing = new ReentrantLock();
  private volatile Contents contents;

  StagingArea(StoredLocks locks) {
    contents = new Contents(StagedChanges.NONE, locks, null);
  }

  Contents contents() {
    return contents;
  }

  StoredLocks locks() {
    return contents.locks;
  }

  /**
   * Builds the new trees before it takes the lock, and again only if another writer came first. A
   * compare-and-set loop would let small batches starve a large one.
   */
  @SuppressWarnings("ReferenceEquality") // Any change replaces the contents.
  void add(EncodedBatch batch) {
    Contents seen = contents;
    Contents next = seen.with(batch);
    publish(now -> now == seen ? next : now.with(batch));
  }

  void setLocks(StoredLocks locks) {
    publish(now -> new Contents(now.staged, locks, now.drain));
  }

  /** Returns the changes to write to the engine. Readers still find them here. */
  StagedChanges beginDrain() {
    return publish(
            now -> new Contents(now.staged, now.locks, new Drain(now.staged, StagedChanges.NONE)))
        .staged;
  }

  /** Drops the changes that were taken if the engine has them, and keeps them otherwise. */
  void endDrain(boolean stored) {
    publish(now -> new Contents(stored ? now.pending() : now.staged, now.locks, null));
  }

  private Contents publish(UnaryOperator<Contents> change) {
    publishing.lock();
    try {
      Contents next = change.apply(contents);
      contents = next;
      return next;
    } finally {
      publishing.unlock();
    }
  }
}
