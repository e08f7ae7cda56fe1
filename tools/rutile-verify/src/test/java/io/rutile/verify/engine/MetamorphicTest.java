package io.rutile.verify.engine;

import io.rutile.base.testing.Seeds;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * No optimization may change the result of a read. A seeded history of transactions, raw writes,
 * range deletions, restores, GC, flushes, compactions and restarts runs on RocksDB, with other
 * options after each restart, and every read must equal the model's.
 *
 * <p>A seed fixes the operations and options, but not the timing of background compactions.
 */
class MetamorphicTest {
  @TempDir private Path directory;

  @Seeds(3)
  void readsEqualTheModel(long seed) {
    run(seed, 150);
  }

  @Tag("night")
  @Seeds(8)
  void readsEqualTheModelInLongHistories(long seed) {
    run(seed, 500);
  }

  private void run(long seed, int steps) {
    try (RandomHistory history = new RandomHistory(directory, seed)) {
      try {
        for (int step = 0; step < steps; step++) {
          history.step();
        }
        history.reads().everything();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ", " + history + ": " + e.getMessage(), e);
      }
    }
  }
}
