package io.rutile.region.observe;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.LockInfo;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Callbacks from raftstore into the transaction layer. Unless noted, they are called on a raftstore
 * thread. They must not block.
 */
public interface TxnHooks {

  /**
   * Ensures that every later commit_ts is above {@code timestamp}, which must be a valid timestamp.
   */
  void raiseMaxTs(long timestamp);

  /**
   * Returns a memory lock that blocks a read of {@code ranges} at {@code startTs}, if there is one.
   * The caller must raise max_ts first.
   */
  Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges);

  /** The error for a read that is blocked by {@code lock}. */
  RuntimeException lockedError(LockInfo lock);

  /** A new MVCC record reader, for use by one thread. Called on workers. */
  RecordReader recordReader();

  /**
   * The highest safe point at which GC may have removed versions from this store's data. Replicas
   * may differ in versions that are invisible at or above it. Never decreases; empty while unknown.
   * May be called from any thread.
   */
  OptionalLong gcSafePoint();

  /**
   * A snapshot is about to be applied. Its sender may have run GC at a safe point that this store
   * has not seen yet. Called on workers.
   */
  void beforeApplySnapshot();

  /**
   * Called when a stale read arrives above a region's safe ts, which should therefore advance soon.
   */
  default void onReadAboveSafeTs() {}

  /**
   * Whether the leader may serve a read at the client-supplied {@code readTs}. If so, every later
   * commit_ts is above it, and no memory lock blocks the read.
   */
  default boolean allowsReadAboveSafeTs(long regionId, long readTs, KeyRange range) {
    return false;
  }

  /**
   * Called before the leader transfers its leadership, splits the region or merges it, all of which
   * drop its in-memory pessimistic locks. Replicates the existing locks, and also those acquired
   * during the next few seconds. The stage completes when the locks are applied or lost; a call
   * right after that returns a completed stage.
   */
  default CompletionStage<?> replicatePessimisticLocks(long regionId) {
    return CompletableFuture.completedFuture(null);
  }

  /** Hooks of a store without transactions. */
  TxnHooks NONE =
      new TxnHooks() {

        @Override
        public void raiseMaxTs(long timestamp) {}

        @Override
        public Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges) {
          return Optional.empty();
        }

        @Override
        public RuntimeException lockedError(LockInfo lock) {
          return new IllegalStateException("found a lock, but this store has no transaction layer");
        }

        @Override
        public RecordReader recordReader() {
          return RecordReader.NONE;
        }

        @Override
        public OptionalLong gcSafePoint() {
          return OptionalLong.of(0);
        }

        @Override
        public void beforeApplySnapshot() {}
      };
}
