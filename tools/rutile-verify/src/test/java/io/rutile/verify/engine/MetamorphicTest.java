package io.rutile.verify.engine;

import io.rutile.base.file.Directories;
import io.rutile.base.mutant.DrawsThresholds;
import io.rutile.base.mutant.Thresholds;
import io.rutile.base.testing.Nightly;
import io.rutile.base.testing.SeedRange;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that no optimization changes the result of a read. A seeded history of transactions, raw
 * writes, range deletions, restores, snapshots, GC, flushes, compactions and restarts runs on
 * RocksDB, with different options after each restart. Every read path must agree with the model.
 *
 * <p>A seed fixes the operations, options and thresholds, but not the timing of background
 * compactions.
 */
@DrawsThresholds
class MetamorphicTest {
  private static final Duration NIGHTLY_DURATION = Duration.ofMinutes(5);

  @Test
  void transactionsMatchTheModel(@TempDir Path directory) {
    run(SeedRange.of(3), directory, true, 150);
  }

  @Test
  void rawKeysMatchTheModel(@TempDir Path directory) {
    run(SeedRange.of(3), directory, false, 150);
  }

  @Test
  @Tag("night")
  void transactionsMatchTheModelInLongHistories(@TempDir Path directory) {
    run(SeedRange.nightly(Nightly.rounds(1, 3), NIGHTLY_DURATION), directory, true, 400);
  }

  @Test
  @Tag("night")
  void rawKeysMatchTheModelInLongHistories(@TempDir Path directory) {
    run(SeedRange.nightly(Nightly.rounds(1, 4), NIGHTLY_DURATION), directory, false, 400);
  }

  private static void run(SeedRange seeds, Path root, boolean transactional, int steps) {
    // The block reader runs a self-check when it is first opened, which needs the default
    // thresholds.
    RocksKvEngine.open(root.resolve("first"), RocksConfig.small()).close();
    seeds.forEach(seed -> {
      Thresholds.draw(seed);
      SplittableRandom random = new SplittableRandom(new SplittableRandom(seed).nextLong() + steps);
      APIVersion defaultApi = transactional ? APIVersion.V1 : APIVersion.V1TTL;
      Path directory = root.resolve("seed-" + seed);
      Fixture fixture = new Fixture(directory, seed % 3 == 0 ? APIVersion.V2 : defaultApi, random);
      run(new RandomHistory(fixture, transactional), steps);
      Directories.delete(directory);
    });
  }

  private static void run(RandomHistory history, int steps) {
    try (history) {
      for (int step = 0; step < steps; step++) {
        history.step();
      }
      history.checkEverything();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(e.getMessage() + "; " + history, e);
    }
  }
}
