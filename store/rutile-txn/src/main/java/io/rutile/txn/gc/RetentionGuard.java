package io.rutile.txn.gc;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.Async;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.region.RegionErrors;
import io.rutile.txn.error.TxnError;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Rejects transactions below the GC safe point while PD's {@code gc.retention} is on. Without that
 * setting they are served from whatever versions are left, as in TiKV.
 *
 * <p>GC removes versions even from open snapshots, so a read is checked <em>after</em> it has
 * finished. GC gets each safe point through this class, so the check covers every version that this
 * store has removed. After a restart, however, or after a Raft snapshot from a store whose GC is
 * further ahead, the cached safe point may be too low. Until PD has responded again, reads older
 * than the retention period get a retryable error.
 *
 * <p>Thread-safe.
 */
public final class RetentionGuard {
  /**
   * The key under which the setting is saved in the raft CF, so that it is known after a restart
   * without PD.
   */
  private static final byte[] RETENTION_KEY = {0x01, 0x7d};

  /**
   * The latest safe points from PD.
   *
   * @param snapshotCount the number of Raft snapshots that had arrived when they were requested
   */
  private record CachedSafePoints(SafePoints safePoints, int snapshotCount) {}

  private final KvEngine engine;
  private final Clock clock;
  private final AtomicInteger snapshotCount = new AtomicInteger();
  private final AtomicBoolean refreshing = new AtomicBoolean();
  private volatile SafePoints.@Nullable Source source;
  private volatile CachedSafePoints cached;
  private Duration savedRetention;

  public RetentionGuard(KvEngine engine, Clock clock) {
    this.engine = engine;
    this.clock = clock;
    byte[] stored = engine.get(Cf.RAFT, RETENTION_KEY);
    // In an older data directory, this key may hold the scrubber's state, a longer value.
    this.savedRetention =
        Duration.ofMillis(
            stored != null && stored.length == Long.BYTES ? Numbers.getLong(stored, 0) : 0);
    this.cached = new CachedSafePoints(SafePoints.ofCluster(0).withRetention(savedRetention), -1);
  }

  /** Wraps a source so that this guard records each response before the caller sees it. */
  public SafePoints.Source wrap(SafePoints.Source pd) {
    SafePoints.Source wrapped =
        () -> {
          int before = snapshotCount.get();
          return pd.newest().thenApply(safePoints -> update(safePoints, before));
        };
    source = wrapped;
    return wrapped;
  }

  private synchronized SafePoints update(SafePoints safePoints, int snapshotsBefore) {
    // Responses may arrive out of order, and safe points only grow.
    cached =
        new CachedSafePoints(
            safePoints.atLeast(cached.safePoints()),
            Math.max(snapshotsBefore, cached.snapshotCount()));
    return safePoints;
  }

  /** Makes the setting durable; the GC worker calls this before it removes anything. */
  void save(Duration retention) {
    if (!retention.equals(savedRetention)) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        batch.put(Cf.RAFT, RETENTION_KEY, Numbers.longBytes(retention.toMillis()));
        engine.write(batch, true);
      }
      savedRetention = retention;
    }
  }

  void beforeApplySnapshot() {
    snapshotCount.incrementAndGet();
  }

  /** Whether retention is enabled; otherwise {@link #check} rejects nothing. */
  public boolean isEnabled() {
    return !cached.safePoints().retention().isZero();
  }

  /** Whether the timestamp is below the highest safe point, so a request could be rejected. */
  public boolean mayReject(long timestamp) {
    return isEnabled() && Long.compareUnsigned(timestamp, cached.safePoints().newest()) < 0;
  }

  /**
   * The error for a write by a transaction that started at or below the safe point, or null. GC
   * removes rollback records up to and including the safe point, so a writer must start after it.
   */
  public @Nullable TxnError writeError(long startTs, byte[] key) {
    long safePoint = cached.safePoints().forRange(key, key);
    return isEnabled() && safePoint != 0 && Long.compareUnsigned(startTs, safePoint) <= 0
        ? new TxnError.BelowSafePoint(startTs, safePoint + 1)
        : null;
  }

  private @Nullable TxnError readError(long timestamp, byte[] start, byte[] end) {
    long safePoint = cached.safePoints().forRange(start, end);
    return isEnabled() && Long.compareUnsigned(timestamp, safePoint) < 0
        ? new TxnError.BelowSafePoint(timestamp, safePoint)
        : null;
  }

  /**
   * Checks a finished read of the encoded keys from {@code start} to {@code end}.
   *
   * @throws io.rutile.txn.error.TxnException if the timestamp is below the safe point
   * @throws io.rutile.region.RegionErrorException if the safe point is not known yet
   */
  public void check(long timestamp, byte[] start, byte[] end) {
    if (!isEnabled()) {
      return;
    }
    CachedSafePoints current = cached;
    TxnError error = readError(timestamp, start, end);
    if (error != null) {
      throw error.exception();
    }
    long oldestMillis = clock.wallMillis() - current.safePoints().retention().toMillis();
    if (current.snapshotCount() != snapshotCount.get()
        && TimeStamp.physicalMillis(timestamp) <= oldestMillis) {
      refresh();
      throw RegionErrors.serverIsBusy("the GC safe point is not known yet");
    }
  }

  private void refresh() {
    SafePoints.Source pd = source;
    if (pd != null && refreshing.compareAndSet(false, true)) {
      Async.whenComplete(pd.newest(), (safePoints, failure) -> refreshing.set(false));
    }
  }
}
