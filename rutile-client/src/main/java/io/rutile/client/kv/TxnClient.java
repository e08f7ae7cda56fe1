package io.rutile.client.kv;

import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.rpc.channel.ChannelPool;
import java.util.List;

/**
 * Transactions under snapshot isolation. Safe for use by any thread; each {@link Transaction}
 * belongs to one at a time.
 */
public final class TxnClient {
  private static final long CLEAR_LIMIT_MILLIS = 20_000;

  private final PdClient pd;
  private final RegionRequests requests;
  private final LockResolver resolver;

  public TxnClient(ChannelPool channels, PdClient pd, KeyMode mode, Clock clock) {
    this.pd = pd;
    this.requests = new RegionRequests(channels, pd, mode, clock);
    this.resolver = new LockResolver(requests, pd);
  }

  /** Begins a transaction on the snapshot of now. */
  public Transaction begin(TxnOptions options) {
    return new Transaction(requests, resolver, pd, options, timestamp());
  }

  /** A read-only view of the data as of {@code timestamp}. */
  public Snapshot snapshot(long timestamp) {
    return new Snapshot(requests, resolver, timestamp);
  }

  /**
   * Gets locks out of the way of a read that somebody else does at {@code timestamp}, as far as
   * their transactions have ended; else waits a little.
   *
   * @param passable takes the transactions that cannot commit at or below the timestamp any more
   */
  public void clearLocks(List<KeyError> locks, long timestamp, List<Long> passable) {
    resolver.clear(locks, timestamp, passable, requests.backoff(CLEAR_LIMIT_MILLIS));
  }

  /**
   * Commits or rolls back the locks that a transaction has left in the region of one of them, if it
   * has ended or expired.
   *
   * @return false when the transaction is still alive; it is not disturbed
   */
  public boolean resolveRegionLocks(LockInfo lock) {
    return resolver.resolveRegion(lock);
  }

  public long timestamp() {
    return PdClient.await(pd.tso());
  }
}
