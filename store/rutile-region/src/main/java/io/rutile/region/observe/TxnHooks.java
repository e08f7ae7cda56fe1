package io.rutile.region.observe;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.LockInfo;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What replication asks of transactions. Called on the store loop; must not block. */
public interface TxnHooks {

  /**
   * Makes sure that every later commit timestamp is above {@code timestamp}, which is a real one.
   */
  void raiseMaxTs(long timestamp);

  /**
   * A lock held in memory that blocks a read of {@code ranges} at {@code startTs}; the caller has
   * raised max_ts before.
   */
  Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges);

  /** What a reader is told that a lock blocks. */
  RuntimeException blocked(LockInfo lock);

  /** Understands what transactions write; for one thread. */
  RecordReader recordReader();

  /**
   * A safe point up to which old versions may be missing from this store's data, so that it may
   * differ from other replicas' in what nobody at or above it can see; it only grows. Empty while
   * that is not known. Called by any thread.
   */
  OptionalLong collectedUpTo();

  /**
   * A snapshot is about to be put in place: versions may be missing from it up to a safe point that
   * this store does not know yet. Called on apply workers.
   */
  void onForeignData();

  /** Somebody reads above the safe timestamp of a region: it is to move on soon. */
  default void onEarlyRead() {}

  /**
   * Whether the leader may answer a read at {@code readTs}, which a client named: then every later
   * commit timestamp is above it, and no lock held in memory is in its way.
   */
  default boolean admitsEarlyRead(long regionId, long readTs, KeyRange range) {
    return false;
  }

  /**
   * The leader is about to transfer, split or merge the region, which ends its in-memory
   * pessimistic locks. Replicates them, and new ones for the next few seconds. The stage completes
   * when they are applied or lost; a call right after that returns a completed stage.
   */
  default CompletionStage<?> handOverLocks(long regionId) {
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
        public RuntimeException blocked(LockInfo lock) {
          return new IllegalStateException("found a lock, but this store has no transaction layer");
        }

        @Override
        public RecordReader recordReader() {
          return RecordReader.NONE;
        }

        @Override
        public OptionalLong collectedUpTo() {
          return OptionalLong.of(0);
        }

        @Override
        public void onForeignData() {}
      };
}
