package io.rutile.client.internal.txn;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.Watchdog;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Extends the TTL of a transaction's primary lock while the transaction lives. The TTL can
 * therefore be short, and a client that crashes blocks others only briefly.
 *
 * <p>One heartbeat is in flight at a time. Each is a write that takes the primary's latch, so at a
 * slow store more of them would queue up ahead of the commit. Thread-safe.
 */
final class Heartbeat implements Watchdog.Task {
  private static final int BEATS_PER_TTL = 3;

  /** Keeps a transaction that the application has leaked from holding its locks forever. */
  private static final long MAX_LIFETIME_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final TxnContext txn;
  private final long periodNanos;
  private @Nullable ByteString primary;
  private long startedNanos;
  private long dueNanos;
  private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);
  private boolean stopped;

  Heartbeat(TxnContext txn) {
    this.txn = txn;
    this.periodNanos = txn.settings().lockTtl().toNanos() / BEATS_PER_TTL;
  }

  /**
   * Starts sending heartbeats, unless they have been started before.
   *
   * @param lockedNanos the monotonic time at which the TTL of the primary lock was chosen
   */
  synchronized void start(ByteString primaryKey, long lockedNanos) {
    if (primary == null && txn.settings().heartbeats()) {
      primary = primaryKey;
      startedNanos = lockedNanos;
      dueNanos = lockedNanos + periodNanos;
      txn.cluster().watchdog().watch(this);
    }
  }

  synchronized void stop() {
    stopped = true;
  }

  @Override
  public synchronized boolean poll(long now) {
    if (stopped || primary == null || txn.cluster().isClosed()) {
      return true;
    }
    if (now - dueNanos >= 0 && inFlight.isDone()) {
      dueNanos = now + periodNanos;
      inFlight = send(primary);
    }
    return now - startedNanos > MAX_LIFETIME_NANOS;
  }

  /**
   * Sends one heartbeat. Its result is ignored: the lock may not be written yet, and if it was
   * lost, the commit reports that.
   */
  private CompletableFuture<?> send(ByteString key) {
    Duration timeout = Collections.max(List.of(txn.settings().lockTtl(), txn.settings().timeout()));
    return txn.router()
        .send(
            key.toByteArray(),
            Rpc.TXN_HEART_BEAT,
            context ->
                TxnHeartBeatRequest.newBuilder()
                    .setContext(context)
                    .setPrimaryLock(key)
                    .setStartVersion(txn.startTs())
                    .setAdviseLockTtl(txn.lockTtlMillis())
                    .build(),
            txn.router().backoff(timeout));
  }
}
