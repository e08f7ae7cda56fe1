package io.rutile.client;

import static java.util.Objects.requireNonNullElse;

import io.rutile.client.internal.txn.TxnSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link Transaction} locks and commits. Immutable: start from {@link #OPTIMISTIC}, {@link
 * #PESSIMISTIC} or {@link #SERIALIZABLE}, and each {@code with} method returns a changed copy.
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

  /**
   * Like {@link #OPTIMISTIC}, but the commit also fails with {@link ConflictException} if another
   * transaction has written anything that this one has read: a key, whether or not it existed, or
   * the part of a range that a scan has passed. This prevents write skew and phantoms.
   *
   * <p>The transaction acts as if it ran entirely at its commit timestamp, or at its start if it is
   * read-only, whatever options other transactions use. One that uses snapshot isolation can still
   * act on a stale read, so every transaction that maintains an invariant must be serializable.
   */
  public static final TransactionOptions SERIALIZABLE = OPTIMISTIC.withSerializable(true);

  private record Isolation(boolean serializable, long readSetBytes) {}

  /** A null {@code request} means the client's timeout; a null {@code settle}, the request's. */
  private record Timeouts(@Nullable Duration request, Duration retry, @Nullable Duration settle) {}

  private final boolean pessimistic;
  private final boolean asyncCommit;
  private final boolean onePhaseCommit;
  private final Duration lockTtl;
  private final Timeouts timeouts;
  private final Isolation isolation;

  private TransactionOptions(
      boolean pessimistic,
      boolean asyncCommit,
      boolean onePhaseCommit,
      Duration lockTtl,
      Timeouts timeouts,
      Isolation isolation) {
    this.pessimistic = pessimistic;
    this.asyncCommit = asyncCommit;
    this.onePhaseCommit = onePhaseCommit;
    this.lockTtl = lockTtl;
    this.timeouts = timeouts;
    this.isolation = isolation;
  }

  private static TransactionOptions defaults(boolean pessimistic) {
    return new TransactionOptions(
        pessimistic,
        true,
        true,
        Duration.ofSeconds(3),
        new Timeouts(null, Duration.ofMinutes(1), null),
        new Isolation(false, 16L << 20));
  }

  /**
   * Sets whether a transaction of up to 256 keys, which total at most 4 KiB, is committed as soon
   * as all of them are prewritten, which saves a round trip. It is on by default.
   */
  public TransactionOptions withAsyncCommit(boolean enabled) {
    return new TransactionOptions(
        pessimistic, enabled, onePhaseCommit, lockTtl, timeouts, isolation);
  }

  /**
   * Sets whether a transaction whose keys fit one request to one region commits with that request
   * alone. It is on by default.
   */
  public TransactionOptions withOnePhaseCommit(boolean enabled) {
    return new TransactionOptions(pessimistic, asyncCommit, enabled, lockTtl, timeouts, isolation);
  }

  /**
   * Sets how long the transaction's locks outlive a client that has crashed or stalled; 3 seconds
   * by default. This does not limit a live transaction, whose heartbeats renew its locks for up to
   * 10 minutes.
   */
  public TransactionOptions withLockTtl(Duration ttl) {
    Duration checked = Calls.requirePositive("lock TTL", ttl);
    return new TransactionOptions(
        pessimistic, asyncCommit, onePhaseCommit, checked, timeouts, isolation);
  }

  /** Overrides {@link ClientOptions#withTimeout} for this transaction's requests and lock waits. */
  public TransactionOptions withTimeout(Duration limit) {
    Duration checked = Calls.requirePositive("timeout", limit);
    return with(new Timeouts(checked, timeouts.retry(), timeouts.settle()));
  }

  /**
   * Sets for how long {@link Rutile#run} starts new attempts after conflicts and lost commits; a
   * minute by default.
   */
  public TransactionOptions withRetryTimeout(Duration limit) {
    Duration checked = Calls.requirePositive("retry timeout", limit);
    return with(new Timeouts(timeouts.request(), checked, timeouts.settle()));
  }

  /**
   * Sets for how long {@link Rutile#run} tries to find out the outcome of a commit that has timed
   * out, before it throws {@link UndeterminedException}. The default is the {@linkplain
   * #withTimeout request timeout}.
   */
  public TransactionOptions withSettleTimeout(Duration limit) {
    Duration checked = Calls.requirePositive("settle timeout", limit);
    return with(new Timeouts(timeouts.request(), timeouts.retry(), checked));
  }

  /**
   * Sets whether the transaction is {@linkplain #SERIALIZABLE serializable}. Pessimistic
   * transactions can be serializable too. If a serializable transaction has scanned, or has read a
   * key that it neither writes nor reads with a lock, it commits in two phases and validates those
   * reads between the phases.
   */
  public TransactionOptions withSerializable(boolean enabled) {
    return with(new Isolation(enabled, isolation.readSetBytes()));
  }

  /**
   * Sets how much memory a serializable transaction may use to remember its reads; 16 MiB by
   * default. A key counts as its length plus 64 bytes, and a scan of any length as two keys. Beyond
   * the limit, the commit fails with {@link RejectedException} unless the transaction is read-only.
   */
  public TransactionOptions withReadSetLimit(long bytes) {
    if (bytes <= 0) {
      throw new IllegalArgumentException("read set limit must be positive: " + bytes);
    }
    return with(new Isolation(isolation.serializable(), bytes));
  }

  private TransactionOptions with(Isolation changed) {
    return new TransactionOptions(
        pessimistic, asyncCommit, onePhaseCommit, lockTtl, timeouts, changed);
  }

  private TransactionOptions with(Timeouts changed) {
    return new TransactionOptions(
        pessimistic, asyncCommit, onePhaseCommit, lockTtl, changed, isolation);
  }

  Duration retryTimeout() {
    return timeouts.retry();
  }

  Duration settleTimeout(Duration clientTimeout) {
    return requireNonNullElse(timeouts.settle(), requestTimeout(clientTimeout));
  }

  private Duration requestTimeout(Duration clientTimeout) {
    return requireNonNullElse(timeouts.request(), clientTimeout);
  }

  TxnSettings toSettings(Duration clientTimeout) {
    return new TxnSettings(
        pessimistic,
        asyncCommit,
        onePhaseCommit,
        lockTtl,
        true,
        requestTimeout(clientTimeout),
        isolation.serializable(),
        isolation.readSetBytes());
  }
}
