package io.rutile.txn.concurrency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.concurrency.ConcurrencyManager.Guard;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

class ConcurrencyManagerTest {
  private final ManualTimers clock = new ManualTimers(0);
  private final ConcurrencyManager manager =
      new ConcurrencyManager(10, clock, Duration.ofSeconds(60));

  private static Lock lock(long startTs, long minCommitTs) {
    return Lock.builder(LockType.PUT, "p".getBytes(), startTs).minCommitTs(minCommitTs).build();
  }

  private List<Long> lockStartTimestamps(String key) {
    List<Long> starts = new ArrayList<>();
    manager.checkKey(key.getBytes(), (k, lock) -> starts.add(lock.startTs()));
    return starts;
  }

  @Test
  void maxTsOnlyIncreasesAndIgnoresMaxTimestamps() {
    manager.updateMaxTs(20, false);
    manager.updateMaxTs(15, false);
    manager.updateMaxTs(TimeStamp.MAX, false);
    // TiDB 8 sends this timestamp when it adds an index.
    manager.updateMaxTs(Long.MAX_VALUE, false);
    assertThat(manager.maxTs()).isEqualTo(20);
  }

  @Test
  void timestampsAheadOfTsoAreRejected() {
    long now = TimeStamp.compose(1_000_000, 0);
    manager.beginTsoSample().accept(now);
    manager.updateMaxTs(TimeStamp.compose(1_059_000, 0), false);
    expectRejection(TimeStamp.compose(1_061_000, 0), false, "against PD's TSO");
    manager.beginTsoSample().accept(now + 1);
    expectRejection(TimeStamp.compose(1_061_000, 0), false, "invalid max_ts update");
    expectRejection(TimeStamp.compose(1_061_500, 0), true, "invalid max_ts update");
    expectRejection(TimeStamp.compose(1_060_500, 0), true, "against PD's TSO");
    clock.advanceNanos(TimeUnit.SECONDS.toNanos(2));
    manager.updateMaxTs(TimeStamp.compose(1_061_000, 0), false);
    assertThat(manager.maxTs()).isEqualTo(TimeStamp.compose(1_061_000, 0));
  }

  @Test
  void timestampsAfterATsoClockJumpPassOnceItIsSampled() {
    manager.beginTsoSample().accept(TimeStamp.compose(1_000_000, 0));
    AtomicInteger samples = new AtomicInteger();
    manager.onTimestampAboveLimit(samples::incrementAndGet);
    long ahead = TimeStamp.compose(9_000_000, 0);
    expectRejection(ahead, false, "against PD's TSO");
    assertThat(samples).hasValue(1);
    manager.beginTsoSample().accept(ahead + 1);
    manager.updateMaxTs(ahead, false);
    assertThat(manager.maxTs()).isEqualTo(ahead);
  }

  @Test
  void timestampsIssuedWhileASampleIsInFlightAreAccepted() {
    LongConsumer onSample = manager.beginTsoSample();
    clock.advanceNanos(TimeUnit.SECONDS.toNanos(10));
    onSample.accept(TimeStamp.compose(1_000_000, 0));
    manager.updateMaxTs(TimeStamp.compose(1_010_000, 0), true);
    assertThat(manager.maxTs()).isEqualTo(TimeStamp.compose(1_010_000, 0));
  }

  @Test
  void aSampleCannotInvalidateATimestampSeenAfterItWasRequested() {
    manager.beginTsoSample().accept(TimeStamp.compose(1_000_000, 0));
    LongConsumer onSample = manager.beginTsoSample();
    long ahead = TimeStamp.compose(9_000_000, 0);
    expectRejection(ahead, true, "against PD's TSO");
    onSample.accept(TimeStamp.compose(1_000_001, 0));
    expectRejection(ahead, true, "against PD's TSO");
    manager.beginTsoSample().accept(TimeStamp.compose(1_000_002, 0));
    expectRejection(ahead, true, "invalid max_ts update");
  }

  private void expectRejection(long timestamp, boolean exact, String reason) {
    assertThatThrownBy(() -> manager.updateMaxTs(timestamp, exact))
        .isInstanceOf(RegionErrorException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void publishedLocksAreSeenByKeyAndRangeUntilTheirHandleIsClosed() {
    Guard guard = manager.lockKey("b".getBytes());
    assertThat(lockStartTimestamps("b")).isEmpty();
    guard.publish(maxTs -> lock(5, maxTs + 1));
    assertThat(lockStartTimestamps("b")).containsExactly(5L);
    assertThat(lockStartTimestamps("a")).isEmpty();
    List<String> inRange = new ArrayList<>();
    manager.checkRange("a".getBytes(), "b".getBytes(), (k, l) -> inRange.add(new String(k)));
    assertThat(inRange).isEmpty();
    manager.checkRange("a".getBytes(), new byte[0], (k, l) -> inRange.add(new String(k)));
    assertThat(inRange).containsExactly("b");
    assertThat(manager.globalMinLock()).isEqualTo(OptionalLong.of(5));
    guard.close();
    guard.close();
    assertThat(lockStartTimestamps("b")).isEmpty();
    assertThat(manager.size()).isZero();
    assertThat(manager.globalMinLock()).isEmpty();
  }

  @Test
  void keyLockedTwiceStaysLockedUntilItsLastGuardIsClosed() {
    Guard first = manager.lockKey("k".getBytes());
    Guard second = manager.lockKey("k".getBytes());
    first.publish(maxTs -> lock(7, 0));
    first.close();
    assertThat(lockStartTimestamps("k")).containsExactly(7L);
    second.close();
    assertThat(manager.size()).isZero();
  }

  /**
   * The async commit invariant: a reader that finds no lock has raised max_ts before the writer
   * computed its commit timestamp, so the commit cannot be at or below the read timestamp.
   */
  @Test
  void readersSeeTheLockOrTheWriterSeesTheRead() throws InterruptedException {
    int rounds = 20_000;
    AtomicInteger violations = new AtomicInteger();
    AtomicLong oracle = new AtomicLong(1_000);
    AtomicLong round = new AtomicLong();
    long[] minCommitTs = new long[rounds];
    long[] missedReadTs = new long[rounds];
    byte[] key = "k".getBytes();
    Thread writer =
        Thread.ofPlatform()
            .start(() -> {
              for (int i = 0; i < rounds; i++) {
                awaitRound(round, 2L * i);
                try (Guard guard = manager.lockKey(key)) {
                  Lock published = guard.publish(maxTs -> lock(1, maxTs + 1));
                  minCommitTs[i] = published == null ? 0 : published.minCommitTs();
                  round.incrementAndGet();
                  awaitRound(round, 2L * i + 2);
                }
              }
            });
    for (int i = 0; i < rounds; i++) {
      long readTs = oracle.incrementAndGet();
      manager.updateMaxTs(readTs, false);
      boolean[] found = {false};
      manager.checkKey(key, (k, lock) -> found[0] = true);
      missedReadTs[i] = found[0] ? 0 : readTs;
      awaitRound(round, 2L * i + 1);
      if (missedReadTs[i] != 0 && minCommitTs[i] <= missedReadTs[i]) {
        violations.incrementAndGet();
      }
      round.incrementAndGet();
    }
    writer.join();
    assertThat(violations).hasValue(0);
  }

  /** Spins briefly, then yields in case the other thread has no core of its own. */
  private static void awaitRound(AtomicLong round, long target) {
    for (int spins = 0; round.get() < target; spins++) {
      if (spins < 1_000) {
        Thread.onSpinWait();
      } else {
        Thread.yield();
      }
    }
  }
}
