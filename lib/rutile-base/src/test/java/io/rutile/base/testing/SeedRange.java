package io.rutile.base.testing;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * The consecutive seeds that a simulator runs, starting at {@link FirstSeed}. {@code
 * -Drutile.seed=N} runs only that seed. Failures include their seed.
 *
 * @param count the minimum number of seeds to run
 * @param time the period during which additional seeds are started
 */
public record SeedRange(int count, Duration time) {
  private static final int COVERAGE_FACTOR = 5;

  /**
   * A fixed number of seeds for the default build. With {@code -Drutile.seconds=N}, seeds run for
   * that long instead.
   */
  public static SeedRange of(int count) {
    Long seconds = Long.getLong("rutile.seconds");
    return seconds == null
        ? new SeedRange(count, Duration.ZERO)
        : new SeedRange(1, Duration.ofSeconds(seconds));
  }

  /**
   * Runs at least {@code count} seeds, and continues for {@code -Drutile.night.seconds}, which
   * defaults to {@code time}.
   */
  public static SeedRange nightly(int count, Duration time) {
    return new SeedRange(
        count, Duration.ofSeconds(Long.getLong("rutile.night.seconds", time.toSeconds())));
  }

  /** Whether a single seed is being replayed. One seed cannot be expected to reach every probe. */
  public static boolean isReplay() {
    return Long.getLong("rutile.seed") != null;
  }

  /** Runs the seeds, and returns how many there were. */
  public int forEach(LongConsumer simulation) {
    return forEach(simulation, () -> true);
  }

  /**
   * Runs the seeds, and then further ones until {@code covered} reports that the required rare
   * states have been reached, up to {@link #COVERAGE_FACTOR} times the count in total. Otherwise a
   * new range of seeds could miss a rare state by chance.
   */
  public int forEach(LongConsumer simulation, BooleanSupplier covered) {
    long start = System.nanoTime();
    int done = 0;
    do {
      long seed = FirstSeed.get() + done++;
      try {
        simulation.accept(seed);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("replay with -Drutile.seed=" + seed + ": " + e, e);
      }
    } while (!isReplay()
        && (done < count
            || System.nanoTime() - start < time.toNanos()
            || (done < COVERAGE_FACTOR * count && !covered.getAsBoolean())));
    return done;
  }
}
