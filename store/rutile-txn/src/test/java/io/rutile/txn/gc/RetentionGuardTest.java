package io.rutile.txn.gc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.error.TxnException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RetentionGuardTest {
  private static final long NOW_MILLIS = 1_700_000_000_000L;
  private static final Duration RETENTION = Duration.ofMinutes(10);

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final ManualTimers clock = new ManualTimers(NOW_MILLIS);
  private RetentionGuard guard = new RetentionGuard(engine, clock);
  private CompletableFuture<SafePoints> response = new CompletableFuture<>();
  private final SafePoints.Source source = guard.wrap(() -> response);

  @Test
  void withoutRetentionNothingIsRejected() {
    updateSafePoints(SafePoints.ofCluster(minutesAgo(10)));

    assertThat(guard.writeError(minutesAgo(20), Bytes.EMPTY)).isNull();
    read(minutesAgo(20));
  }

  @Test
  void readsBelowTheSafePointAreRejected() {
    updateSafePoints(SafePoints.ofCluster(minutesAgo(30)).withRetention(RETENTION));

    read(minutesAgo(30));
    read(TimeStamp.MAX);
    assertThatThrownBy(() -> read(minutesAgo(30) - 1))
        .isInstanceOf(TxnException.class)
        .hasMessageContaining("below the GC safe point");
  }

  @Test
  void aWriteMustStartAfterTheCollectedPoint() {
    updateSafePoints(SafePoints.ofCluster(minutesAgo(30)).withRetention(RETENTION));

    assertThat(guard.writeError(minutesAgo(30), Bytes.EMPTY)).isNotNull();
    assertThat(guard.writeError(minutesAgo(30) + 1, Bytes.EMPTY)).isNull();
  }

  @Test
  void afterARaftSnapshotOldReadsWaitForANewSafePoint() {
    SafePoints safePoints = SafePoints.ofCluster(minutesAgo(30)).withRetention(RETENTION);
    updateSafePoints(safePoints);
    response = new CompletableFuture<>();
    source.newest();
    guard.beforeApplySnapshot();
    response.complete(safePoints);

    response = new CompletableFuture<>();
    read(minutesAgo(9));
    assertThatThrownBy(() -> read(minutesAgo(20))).isInstanceOf(RegionErrorException.class);

    response.complete(safePoints);
    read(minutesAgo(20));
  }

  @Test
  void theSettingSurvivesARestart() {
    guard.save(RETENTION);

    guard = new RetentionGuard(engine, clock);

    read(minutesAgo(9));
    assertThatThrownBy(() -> read(minutesAgo(11))).isInstanceOf(RegionErrorException.class);
  }

  private void updateSafePoints(SafePoints safePoints) {
    response = CompletableFuture.completedFuture(safePoints);
    source.newest();
  }

  private void read(long timestamp) {
    guard.check(timestamp, Bytes.EMPTY, Bytes.EMPTY);
  }

  private static long minutesAgo(int minutes) {
    return TimeStamp.compose(NOW_MILLIS - Duration.ofMinutes(minutes).toMillis(), 0);
  }
}
