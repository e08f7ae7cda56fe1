package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.rutile.base.testing.FirstSeed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/**
 * Fuzzes each target with mutations of valid inputs: for half a second with the build's seed, or
 * for {@code -Drutile.fuzz.seconds} with a new one.
 */
class DecoderFuzzTest {
  private static final long MILLIS = 500;

  /** Silenced, because thousands of corrupt Raft logs would each log a warning. */
  private static final Logger ENGINE_LOG = (Logger) LoggerFactory.getLogger("io.rutile.engine");

  @TempDir Path directory;

  @BeforeAll
  static void silenceWarnings() {
    ENGINE_LOG.setLevel(Level.ERROR);
  }

  @AfterAll
  static void restoreLogging() {
    ENGINE_LOG.setLevel(null);
  }

  @ParameterizedTest
  @MethodSource("io.rutile.verify.fuzz.FuzzTargets#names")
  void propertiesHoldForMutatedInputs(String name) {
    Long seconds = Long.getLong("rutile.fuzz.seconds");
    Duration duration = seconds == null ? Duration.ofMillis(MILLIS) : Duration.ofSeconds(seconds);
    long seed = Long.getLong("rutile.seed", seconds == null ? FirstSeed.get() : System.nanoTime());
    try (FuzzTarget target = FuzzTargets.named(name, directory)) {
      long inputs = run(target, seed, duration);
      System.out.printf("RESULT fuzz target=%s inputs=%d seed=%d%n", name, inputs, seed);
      assertThat(inputs).isPositive();
    }
  }

  private static long run(FuzzTarget target, long seed, Duration duration) {
    target.seeds().forEach(target::check);
    Mutator mutator = new Mutator(seed, target.seeds());
    long end = System.nanoTime() + duration.toNanos();
    long inputs = 0;
    while (System.nanoTime() < end) {
      byte[] input = mutator.next();
      byte[] original = input.clone();
      try {
        target.check(input);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError(
            "fuzz target %s, seed %d, input %s"
                .formatted(target.name(), seed, HexFormat.of().formatHex(original)),
            e);
      }
      assertThat(input).as("%s changed its input", target.name()).isEqualTo(original);
      inputs++;
    }
    return inputs;
  }
}
