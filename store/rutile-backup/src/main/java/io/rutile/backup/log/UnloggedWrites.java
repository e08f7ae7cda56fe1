package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.gap.LogGap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Runs writes that bypass CDC and log backup, such as SST ingests and range deletions. A write
 * starts only once PD has recorded its {@link LogGap}, so that every log backup, incremental backup
 * and watch sees the gap. If the gap cannot be recorded, the write fails with a retryable region
 * error. Thread-safe.
 */
public interface UnloggedWrites {
  /** An implementation that records no gaps, for a store outside a cluster with log backup. */
  UnloggedWrites UNRECORDED =
      new UnloggedWrites() {
        @Override
        public <T> CompletionStage<T> run(
            LogGap.Kind kind, KeyRange range, Supplier<CompletionStage<T>> write) {
          return write.get();
        }

        @Override
        public void runBlocking(LogGap.Kind kind, KeyRange range, Runnable write) {
          write.run();
        }

        @Override
        public CompletionStage<List<LogGap>> since(long timestamp) {
          return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public void onLateCommit(KeyRange range, long commitTs) {}
      };

  /**
   * Records the gap and then runs the write. Does not block.
   *
   * @param range the encoded keys that the write may touch
   */
  <T> CompletionStage<T> run(LogGap.Kind kind, KeyRange range, Supplier<CompletionStage<T>> write);

  /** Like {@link #run}, on the caller's thread. */
  void runBlocking(LogGap.Kind kind, KeyRange range, Runnable write);

  /** Returns the cluster's gaps that end after the timestamp, in one PD read. Does not block. */
  CompletionStage<List<LogGap>> since(long timestamp);

  /**
   * Called when a commit in a range of encoded keys was applied at or below a published resolved
   * ts. Its gap is recorded in the background. Does not block or throw.
   */
  void onLateCommit(KeyRange range, long commitTs);
}
