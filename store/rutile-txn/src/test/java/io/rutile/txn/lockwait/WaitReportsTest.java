package io.rutile.txn.lockwait;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.deadlock.DeadlockRequest;
import io.rutile.proto.deadlock.DeadlockRequestType;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.command.action.AcquiredLock;
import io.rutile.txn.deadlock.DeadlockDetector;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the reports that the deadlock detector receives for a hot key's wait queue. */
class WaitReportsTest {
  private static final byte[] RAW_KEY = "hot".getBytes(UTF_8);
  private static final byte[] KEY = KeyCodec.encode(RAW_KEY);
  private static final int WAITERS = 100;
  private static final int CHANGES = 50;
  private static final long FIRST_HOLDER = 1;

  private final ManualTimers timers = new ManualTimers(0);
  private final List<DeadlockRequest> reports = new ArrayList<>();
  private final LockManager locks = locks();

  private LockManager locks() {
    DeadlockTransport transport =
        listener ->
            new DeadlockTransport.Session() {
              @Override
              public void send(DeadlockRequest request) {
                reports.add(request);
              }

              @Override
              public void close() {}
            };
    MetricRegistry metrics = new MetricRegistry();
    return new LockManager(
        new DeadlockDetector(transport, timers, Duration.ofSeconds(3), metrics),
        timers,
        timers,
        metrics,
        Duration.ofSeconds(1),
        Duration.ofMillis(20));
  }

  private void awaitLargeLock() {
    var large =
        LockInfos.of(RAW_KEY, Lock.builder(LockType.PESSIMISTIC, new byte[4 << 20], 1).build());
    for (int i = 0; i < WAITERS; i++) {
      locks.await(
          new WaitRequest(
              1,
              KEY,
              RAW_KEY,
              1000 + i,
              1000 + i,
              RAW_KEY,
              true,
              false,
              false,
              ByteString.EMPTY,
              IGNORED),
          large,
          1);
    }
  }

  @Test
  void waitersForLargeLocksAreLimitedByBytes() {
    awaitLargeLock();
    assertThat(locks.waits()).hasSizeBetween(1, WAITERS / 2);

    int admitted = locks.waits().size();
    enqueueWaiters();
    assertThat(locks.waits())
        .as("waiters for small locks are still admitted")
        .hasSize(admitted + WAITERS);

    timers.advanceNanos(2);
    assertThat(locks.waits()).hasSize(WAITERS);
    awaitLargeLock();
    assertThat(locks.waits()).hasSize(admitted + WAITERS);
  }

  @Test
  void reportsDoNotGrowWithHolderChanges() {
    enqueueWaiters();
    assertThat(reports).hasSize(WAITERS);
    changeHolders();
    assertThat(reports).hasSize(WAITERS);
    timers.advanceNanos(TimeUnit.MILLISECONDS.toNanos(200));
    assertThat(reports).hasSize(3 * WAITERS);
    expect(WAITERS, DeadlockRequestType.CleanUpWaitFor, FIRST_HOLDER);
    expect(2 * WAITERS, DeadlockRequestType.Detect, FIRST_HOLDER + CHANGES);
    timers.advanceNanos(TimeUnit.SECONDS.toNanos(1));
    assertThat(reports).as("all waiters have timed out").hasSize(4 * WAITERS);
    expect(3 * WAITERS, DeadlockRequestType.CleanUpWaitFor, FIRST_HOLDER + CHANGES);
  }

  private void expect(int from, DeadlockRequestType type, long holder) {
    assertThat(reports.subList(from, from + WAITERS))
        .allMatch(report -> report.getTp() == type)
        .allMatch(report -> report.getEntry().getWaitForTxn() == holder);
  }

  private void enqueueWaiters() {
    for (int i = 0; i < WAITERS; i++) {
      locks.await(
          new WaitRequest(
              1,
              KEY,
              RAW_KEY,
              1000 + i,
              1000 + i,
              RAW_KEY,
              false,
              false,
              i % 2 == 0,
              ByteString.EMPTY,
              IGNORED),
          LockInfos.of(RAW_KEY, lock(FIRST_HOLDER)),
          TimeUnit.SECONDS.toNanos(1));
    }
  }

  /** Changes the lock holder every 10 ms while the waiters stay queued. */
  private void changeHolders() {
    for (int i = 1; i <= CHANGES; i++) {
      timers.advanceNanos(TimeUnit.MILLISECONDS.toNanos(10));
      locks.onAcquired(List.of(new AcquiredLock(KEY, lock(FIRST_HOLDER + i))));
    }
  }

  private static Lock lock(long startTs) {
    return Lock.builder(LockType.PESSIMISTIC, RAW_KEY, startTs).build();
  }

  private static final WaitRequest.Callback IGNORED =
      new WaitRequest.Callback() {
        @Override
        public void fail(TxnError error) {}

        @Override
        public void fail(RegionErrorException error) {}

        @Override
        public void resume(Runnable otherwise) {}
      };
}
