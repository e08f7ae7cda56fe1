package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Runs writes that log backup cannot express. A write starts once every log that it bypasses is
 * sure to learn of it. If that cannot be ensured, it fails with a retryable region error instead.
 * Safe for use by any thread.
 */
public interface UnloggedWrites {
  /** For a store that belongs to no cluster with log backup. */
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
      };

  /**
   * Does not block.
   *
   * @param range the encoded keys that the write may touch
   */
  <T> CompletionStage<T> run(LogGap.Kind kind, KeyRange range, Supplier<CompletionStage<T>> write);

  /** The same on the caller's thread. */
  void runBlocking(LogGap.Kind kind, KeyRange range, Runnable write);
}
