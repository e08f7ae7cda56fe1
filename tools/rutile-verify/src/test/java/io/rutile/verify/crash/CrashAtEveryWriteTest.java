package io.rutile.verify.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Repeats an operation, crashing one point later each time, until the operation completes before
 * the crash point. The cluster must restart, converge and keep all acknowledged data, even after a
 * later power loss on all stores.
 */
class CrashAtEveryWriteTest {
  /**
   * Even the shortest operation has more crash points than this. Fewer would mean that some writes
   * bypass the crash points.
   */
  private static final int MIN_POINTS = 10;

  private final long seed = FirstSeed.get();

  @Test
  void aReplicaRemovalSurvivesAKillAtEveryWrite() {
    sweep(Operation.REMOVE_REPLICA, Outage.KILL);
  }

  /** With this seed, the leader builds a snapshot that it never sends. */
  @Test
  void hibernatingLeaderDeletesItsUnsentSnapshot() {
    assertThat(crashAt(2614809514L, Operation.ADD_REPLICA, 13, Outage.BLACKOUT)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"KILL", "POWER_CUT", "POWER_CUT_LOSING_ENGINE_WRITES"})
  void keyRotationSurvivesACrashAtEveryWrite(Outage outage, @TempDir Path secrets) {
    int point = 1;
    try {
      while (new KeyRotation(outage, secrets).crashAt(point)) {
        point++;
      }
    } catch (IOException | RuntimeException | AssertionError e) {
      throw new AssertionError("%s at point %d: %s".formatted(outage, point, e.getMessage()), e);
    }
    assertThat(point).as("crash points").isGreaterThan(MIN_POINTS);
  }

  @Tag("night")
  @ParameterizedTest
  @EnumSource
  void anOperationSurvivesAKillAtEveryWrite(Operation operation) {
    sweep(operation, Outage.KILL);
  }

  /**
   * The outage type rotates from point to point, so four consecutive seeds try each type at every
   * point.
   */
  @Tag("night")
  @ParameterizedTest
  @EnumSource
  void anOperationSurvivesAPowerCutAtEveryWrite(Operation operation) {
    sweep(operation, EnumSet.complementOf(EnumSet.of(Outage.KILL)).toArray(Outage[]::new));
  }

  private void sweep(Operation operation, Outage... outages) {
    int point = 1;
    while (crashAt(seed, operation, point, outages[Math.floorMod(seed + point, outages.length)])) {
      point++;
    }
    System.out.printf("RESULT crash %s %s points=%d%n", operation, outages[0], point - 1);
    assertThat(point).as("crash points of %s", operation).isGreaterThan(MIN_POINTS);
  }

  /** Returns whether the operation reached the point. */
  private static boolean crashAt(long seed, Operation operation, int point, Outage outage) {
    CrashRun run = new CrashRun(seed, point, outage);
    try {
      ClusterDriver driver = new ClusterDriver(run);
      Convergence convergence = new Convergence(run, driver);
      operation.perform(run, driver);
      convergence.await();
      run.blackout();
      driver.put("c", "recovered");
      driver.put("x", "recovered");
      convergence.await();
    } catch (RuntimeException | AssertionError e) {
      AssertionError failure =
          new AssertionError(
              "%s, %s at point %d, -Drutile.seed=%d: %s"
                  .formatted(operation, outage, point, seed, e.getMessage()),
              e);
      if (run.crash() != null) {
        failure.addSuppressed(run.crash());
      }
      throw failure;
    }
    return run.crash() != null;
  }
}
