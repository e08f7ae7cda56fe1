package io.rutile.client.internal.txn;

import java.time.Duration;

/**
 * How a transaction locks and commits.
 *
 * @param pessimistic whether point reads and blind writes take locks
 * @param heartbeats whether the transaction sends heartbeats. If so, {@code lockTtl} counts from
 *     the latest heartbeat, and otherwise from the transaction's start
 * @param timeout the timeout of each request, including its retries
 * @param serializable whether a commit validates the reads from the snapshot
 * @param readSetBytes how much memory may be used to remember those reads
 */
public record TxnSettings(
    boolean pessimistic,
    boolean asyncCommit,
    boolean onePc,
    Duration lockTtl,
    boolean heartbeats,
    Duration timeout,
    boolean serializable,
    long readSetBytes) {
  /** Settings for snapshot isolation. */
  public TxnSettings(
      boolean pessimistic,
      boolean asyncCommit,
      boolean onePc,
      Duration lockTtl,
      boolean heartbeats,
      Duration timeout) {
    this(pessimistic, asyncCommit, onePc, lockTtl, heartbeats, timeout, false, 0);
  }
}
