package io.rutile.verify.interleaving;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests latches, memory locks and write staging under interleavings that Lincheck chooses. */
@Tag("night")
class InterleavingTest {
  /** Scales with the time budget of the nightly simulations. */
  private static final int INTERLEAVINGS =
      Math.max(4_000, 20_000 * Integer.getInteger("rutile.night.seconds", 600) / 600);

  @TempDir private Path directory;

  @Test
  void latchesAreExclusiveAndWakeEachCommandOnce() throws IOException, InterruptedException {
    assertNoViolation(LatchScenario.class, INTERLEAVINGS);
  }

  @Test
  void noReaderMissesACommitAtOrBelowItsTimestamp() throws IOException, InterruptedException {
    assertNoViolation(MemoryLockScenario.class, INTERLEAVINGS);
  }

  @Test
  void stagingLanesShowWholeBatchesInOrder() throws IOException, InterruptedException {
    assertNoViolation(StagingScenario.class, INTERLEAVINGS / 4);
  }

  private void assertNoViolation(Class<? extends Runnable> scenario, int interleavings)
      throws IOException, InterruptedException {
    InterleavingProcess process = InterleavingProcess.run(directory, scenario, interleavings);
    assertThat(process.exitCode()).as(process.output()).isZero();
  }
}
