package io.rutile.client.kv;

import io.rutile.base.clock.Clock;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.TxnSettings;
import io.rutile.client.internal.txn.Txns;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;

/**
 * Transactions under snapshot isolation. Thread-safe.
 *
 * @deprecated Use {@link io.rutile.client.Rutile}.
 */
@Deprecated(since = "0.3.0")
public final class TxnClient {
  private final Router router;
  private final Txns txns;

  public TxnClient(ChannelPool channels, PdClient pd, KeyMode mode, Clock clock) {
    this.router = Legacy.router(channels, pd, mode, clock);
    this.txns = new Txns(router, null);
  }

  /** Begins a transaction on the current snapshot. */
  public Transaction begin(TxnOptions options) {
    Duration lockTtl = Duration.ofMillis(options.lockTtlMillis());
    TxnSettings settings =
        new TxnSettings(
            false, options.asyncCommit(), options.onePc(), lockTtl, false, Legacy.TIMEOUT);
    return new Transaction(Legacy.read(txns.begin(settings)));
  }

  /** Returns a read-only view of the data as of {@code timestamp}. */
  public Snapshot snapshot(long timestamp) {
    return new Snapshot(txns.snapshot(timestamp, Legacy.TIMEOUT));
  }

  /**
   * Resolves the locks that block a read at {@code timestamp}. Backs off briefly if any remain.
   *
   * @param ignorableTxns receives the transactions that can no longer commit at or below the
   *     timestamp
   */
  public void clearLocks(List<KeyError> locks, long timestamp, List<Long> ignorableTxns) {
    ignorableTxns.addAll(
        Legacy.read(
            txns.resolver().resolveForRead(locks, timestamp, router.backoff(Legacy.TIMEOUT))));
  }

  /**
   * If the lock's transaction has ended or expired, commits or rolls back all of its locks in the
   * lock's region.
   *
   * @return false if the transaction is still alive, in which case it is left untouched
   */
  public boolean resolveRegionLocks(LockInfo lock) {
    return Legacy.read(txns.resolver().resolveRegion(lock, router.backoff(Legacy.TIMEOUT)));
  }

  public long timestamp() {
    return Legacy.read(txns.timestamp(Legacy.TIMEOUT));
  }
}
