package io.rutile.client;

import io.rutile.client.internal.txn.TxnSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link Transaction} locks and commits. Immutable: start from {@link #OPTIMISTIC} or {@link
 * #PESSIMISTIC}, and each {@code with} method returns a changed copy.
 */
public final class TransactionOptions {
  /**
   * The default. Reads take no locks, and the commit fails with {@link ConflictException} if
   * another transaction has written one of the same keys since this one began. It is the faster
   * mode while conflicts are rare.
   */
  public static final TransactionOptions OPTIMISTIC = defaults(false);

  /**
   * {@code get} and {@code getAll} lock their keys and return the latest values, so transactions on
   * hot keys queue instead of failing. Scans still read the snapshot and lock nothing.
   */
  public static final TransactionOptions PESSIMISTIC = defaults(true);

  private final boolean pessimistic;
  private final boolean asyncCommit;
  private final boolean onePhaseCommit;
  private final Duration lockTtl;
  private final @Nullable Duration timeout;
  final Duration retryTimeout;

  private TransactionOptions(
      boolean pessimistic,
      boolean asyncCommit,
      boolean onePhaseCommit,
      Duration lockTtl,
      @Nullable Duration timeout,
      Duration retryTimeout) {
    this.pessimistic = pessimistic;
    this.asyncCommit = asyncCommit;
    this.onePhaseCommit = onePhaseCommit;
    this.lockTtl = lockTtl;
    this.timeout = timeout;
    this.retryTimeout = retryTimeout;
  }

  private static TransactionOptions defaults(boolean pessimistic) {
    return new TransactionOptions(
        pessimistic, true, true, Duration.ofSeconds(3), null, Duration.ofMinutes(1));
  }

  /**
   * Sets whether a transaction of up to 256 keys is committed as soon as all of them are
   * prewritten, which saves a round trip. It is on by default.
   */
  public TransactionOptions withAsyncCommit(boolean enabled) {
    return new TransactionOptions(
        pessimistic, enabled, onePhaseCommit, lockTtl, timeout, retryTimeout);
  }

  /**
   * Sets whether a transaction whose keys fit one request to one region commits with that request
   * alone. It is on by default.
   */
  public TransactionOptions withOnePhaseCommit(boolean enabled) {
    return new TransactionOptions(
        pessimistic, asyncCommit, enabled, lockTtl, timeout, retryTimeout);
  }

  /**
   * Sets how long the transaction's locks outlive a client that has crashed or stalled; 3 seconds
   * by default. This does not limit a live transaction, whose heartbeats renew its locks for up to
   * 10 minutes.
   */
  public TransactionOptions withLockTtl(Duration ttl) {
    Duration checked = Calls.positive("lock TTL", ttl);
    return new TransactionOptions(
        pessimistic, asyncCommit, onePhaseCommit, checked, timeout, retryTimeout);
  }

  /** Overrides {@link ClientOptions#withTimeout} for this transaction's requests and lock waits. */
  public TransactionOptions withTimeout(Duration limit) {
    Duration checked = Calls.positive("timeout", limit);
    return new TransactionOptions(
        pessimistic, asyncCommit, onePhaseCommit, lockTtl, checked, retryTimeout);
  }

  /**
   * Sets for how long {@link Rutile#run} starts new attempts after conflicts; a minute by default.
   */
  public TransactionOptions withRetryTimeout(Duration limit) {
    Duration checked = Calls.positive("retry timeout", limit);
    return new TransactionOptions(
        pessimistic, asyncCommit, onePhaseCommit, lockTtl, timeout, checked);
  }

  TxnSettings toSettings(Duration clientTimeout) {
    return new TxnSettings(
        pessimistic,
        asyncCommit,
        onePhaseCommit,
        lockTtl,
        true,
        timeout != null ? timeout : clientTimeout);
  }
}
