package io.rutile.client.kv;

/**
 * How a transaction commits and locks.
 *
 * @param asyncCommit whether to commit as soon as all prewrites succeed, without waiting for the
 *     primary's commit
 * @param onePc whether to commit in one request when all keys are in one region
 * @param lockTtlMillis the time after which others may roll back the unfinished transaction
 * @deprecated Use {@link io.rutile.client.TransactionOptions}.
 */
@Deprecated(since = "0.3.0")
public record TxnOptions(boolean asyncCommit, boolean onePc, long lockTtlMillis) {
  /** Two-phase commit with a lock TTL of 20 seconds. */
  public static final TxnOptions DEFAULT = new TxnOptions(false, false, 20_000);

  public static final TxnOptions ASYNC_COMMIT = new TxnOptions(true, false, 20_000);
  public static final TxnOptions ONE_PC = new TxnOptions(true, true, 20_000);
}
