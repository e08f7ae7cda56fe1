package io.rutile.client;

import static java.util.Objects.requireNonNull;

import io.rutile.base.codec.TimeStamp;
import io.rutile.client.internal.raw.RawOps;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Replica;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.SafePoint;
import io.rutile.client.internal.txn.Txns;
import io.rutile.client.internal.watch.Watches;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a Rutile or TiKV cluster.
 *
 * <pre>{@code
 * try (Rutile db = Rutile.connect("127.0.0.1:2379")) {
 *   Bytes key = Bytes.of("visits");
 *   long visits = db.run(txn -> {
 *     long next = txn.get(key).map(Bytes::toLong).orElse(0L) + 1;
 *     txn.put(key, Bytes.ofLong(next));
 *     return next;
 *   });
 * }
 * }</pre>
 *
 * <p>Create one instance and share it: it is thread-safe, and concurrent requests are batched on
 * one stream to each store. It follows splits, merges and leader changes by itself.
 */
public final class Rutile implements AutoCloseable {
  /** Unix times in seconds, milliseconds or microseconds are at least this large. */
  private static final long MIN_UNIX_TIME = 1_000_000_000;

  /**
   * A Unix time is also smaller than the current TSO timestamp by at least this factor, whereas
   * real timestamps are much closer to it.
   */
  private static final long UNIX_TIME_FACTOR = 64;

  private final Connection connection;
  private final Duration timeout;
  private final Calls calls;
  private final TransactionListener listener;
  private final Router router;
  private final SafePoint safePoint;
  private final Txns txns;
  private final RawKv raw;
  private final Watches watches;

  private Rutile(Connection connection, ClientOptions options, Keyspace txnKeys, Keyspace rawKeys) {
    this.connection = connection;
    this.timeout = options.timeout;
    this.calls = new Calls(options.executor);
    this.listener = options.listener;
    this.router = new Router(connection.cluster(), txnKeys);
    this.safePoint = new SafePoint(router);
    this.txns =
        new Txns(
            router, safePoint, (key, wait) -> options.listener.onLockWait(Bytes.of(key), wait));
    this.watches = new Watches(router, safePoint, txns.resolver(), options.watchMemoryBytes);
    RawOps rawOps = new RawOps(new Router(connection.cluster(), rawKeys), timeout, false);
    this.raw = new RawKv(rawOps, calls, RawOps.NO_TTL);
  }

  /** Connects with the {@linkplain ClientOptions#DEFAULT default options}. */
  public static Rutile connect(String pdEndpoints) {
    return connect(pdEndpoints, ClientOptions.DEFAULT);
  }

  /**
   * Connects to a cluster.
   *
   * @param pdEndpoints {@code HOST:PORT} of one or more PD members, separated by commas; the others
   *     are discovered
   * @throws IllegalArgumentException if an address is malformed or a TLS file is unusable
   * @throws UnavailableException if no PD leader answers within the connect timeout
   * @throws RejectedException if the keyspace does not exist or is not enabled
   */
  public static Rutile connect(String pdEndpoints, ClientOptions options) {
    Connection connection = null;
    try {
      connection = new Connection(pdEndpoints, options);
      if (options.keyspace == null) {
        return new Rutile(connection, options, Keyspace.TXN_V1, Keyspace.RAW_V1);
      }
      int id = Futures.await(connection.keyspaceId(options.keyspace, options.connectTimeout));
      return new Rutile(connection, options, Keyspace.txnV2(id), Keyspace.rawV2(id));
    } catch (RequestException e) {
      if (connection != null) {
        connection.close();
      }
      throw Calls.translate(e);
    }
  }

  /**
   * Runs {@code body} in an optimistic transaction; see {@link #run(TransactionOptions, Function)}.
   */
  public <T extends @Nullable Object> T run(Function<Transaction, T> body) {
    return run(TransactionOptions.OPTIMISTIC, body);
  }

  /**
   * Runs {@code body} in a transaction and commits it. After a {@link ConflictException} it pauses
   * briefly and runs {@code body} again in a new transaction, so {@code body} should have no other
   * side effects. Any other exception rolls the transaction back and is rethrown. If {@code body}
   * itself commits or rolls back, that decision is final: once it has committed, it is not run
   * again, whatever it throws.
   *
   * <p>If the response to the commit is lost, this method determines the {@linkplain #outcome
   * outcome}. It returns if the transaction committed, and otherwise runs {@code body} again, so at
   * most one attempt takes effect. If it throws anything other than {@link UndeterminedException},
   * no attempt has taken effect, unless {@code body} itself committed.
   *
   * @return the result of the attempt that committed
   * @throws ConflictException if conflicts last beyond {@link TransactionOptions#withRetryTimeout}
   * @throws UndeterminedException if the outcome of the last attempt is still unknown after {@link
   *     TransactionOptions#withSettleTimeout}
   */
  public <T extends @Nullable Object> T run(
      TransactionOptions options, Function<Transaction, T> body) {
    return new TransactionRun(txns, calls, listener, options, timeout).run(body);
  }

  /** Like {@link #run(Function)}, for a body without a result. */
  public void update(Consumer<Transaction> body) {
    update(TransactionOptions.OPTIMISTIC, body);
  }

  /** Like {@link #run(TransactionOptions, Function)}, for a body without a result. */
  public void update(TransactionOptions options, Consumer<Transaction> body) {
    run(
        options,
        txn -> {
          body.accept(txn);
          return true;
        });
  }

  /** Like {@link #run(Function)}, without blocking. */
  public <T> CompletableFuture<T> runAsync(
      Function<Transaction, ? extends CompletionStage<T>> body) {
    return runAsync(TransactionOptions.OPTIMISTIC, body);
  }

  /**
   * Like {@link #run(TransactionOptions, Function)}, without blocking. {@code body} is called on
   * the client's executor, and the transaction commits when the stage that it returns has
   * completed.
   */
  public <T> CompletableFuture<T> runAsync(
      TransactionOptions options, Function<Transaction, ? extends CompletionStage<T>> body) {
    return new TransactionRun(txns, calls, listener, options, timeout).runAsync(body);
  }

  /**
   * Determines whether the commit that threw an {@link UndeterminedException} took effect. If the
   * transaction is still undecided, this aborts it, so the result is final. Any client of the same
   * cluster and keyspace can call this, any number of times, until the GC safe point passes the
   * transaction's start.
   *
   * <p>The result comes from the transaction's record on one of its keys. It is not reliable once
   * that key's history has been destroyed by other means, such as a range deletion that bypasses
   * transactions or a lossy recovery.
   *
   * @param token a token from {@link UndeterminedException#token}
   * @return the commit timestamp, or empty if the transaction did not commit and never will
   * @throws UndeterminedException if the cluster did not respond in time; the call can be repeated
   * @throws SnapshotTooOldException if GC may have removed the transaction's record, so that the
   *     outcome will never be known
   * @throws IllegalArgumentException if the token is corrupt, or from another cluster or keyspace
   */
  public OptionalLong outcome(String token) {
    return toOptionalCommitTs(Calls.await(txns.outcome(token, timeout)));
  }

  /** Like {@link #outcome}, without blocking. */
  public CompletableFuture<OptionalLong> outcomeAsync(String token) {
    return calls.async(txns.outcome(token, timeout), Rutile::toOptionalCommitTs);
  }

  private static OptionalLong toOptionalCommitTs(long commitTs) {
    return commitTs == 0 ? OptionalLong.empty() : OptionalLong.of(commitTs);
  }

  /**
   * Returns a source of unique IDs that keeps its high-water mark under {@code key}.
   *
   * @param blockSize how many IDs one transaction reserves
   */
  public Sequence sequence(Bytes key, int blockSize) {
    requireNonNull(key, "key");
    if (blockSize <= 0) {
      throw new IllegalArgumentException("block size must be positive: " + blockSize);
    }
    return new Sequence(
        () ->
            runDirect(
                TransactionOptions.PESSIMISTIC,
                txn -> {
                  txn.add(key, blockSize);
                  return txn.getAsync(key).thenApply(last -> last.orElseThrow().toLong());
                }),
        blockSize,
        calls);
  }

  /** Like {@link #runAsync}, on the I/O threads instead of the client's executor. */
  <T> CompletableFuture<T> runDirect(
      TransactionOptions options, Function<Transaction, ? extends CompletionStage<T>> body) {
    return new TransactionRun(txns, Calls.DIRECT, listener, options, timeout).runAsync(body);
  }

  /** Begins an optimistic transaction, which the caller must commit or close. */
  public Transaction begin() {
    return begin(TransactionOptions.OPTIMISTIC);
  }

  /** Begins a transaction, which the caller must commit or close. */
  public Transaction begin(TransactionOptions options) {
    return new Transaction(Calls.await(txns.begin(options.toSettings(timeout))), calls);
  }

  /** Like {@link #begin(TransactionOptions)}, without blocking. */
  public CompletableFuture<Transaction> beginAsync(TransactionOptions options) {
    return calls.async(txns.begin(options.toSettings(timeout)), txn -> new Transaction(txn, calls));
  }

  /** Returns a snapshot that includes every commit acknowledged so far, to any client. */
  public Snapshot snapshot() {
    return new Snapshot(Calls.await(txns.latestSnapshot(timeout)), calls);
  }

  /** Like {@link #snapshot()}, without blocking. */
  public CompletableFuture<Snapshot> snapshotAsync() {
    return calls.async(txns.latestSnapshot(timeout), reader -> new Snapshot(reader, calls));
  }

  /**
   * Returns the snapshot at an earlier timestamp, such as one from {@link Transaction#commit}.
   *
   * @throws IllegalArgumentException if the timestamp is not positive, is in the future, or is a
   *     clock time such as {@link System#currentTimeMillis}
   */
  public Snapshot snapshot(long timestamp) {
    if (timestamp == 0) {
      throw new IllegalArgumentException(
          "there is no snapshot at timestamp 0; commit() returns 0 for a read-only transaction,"
              + " whose snapshot is at its startTimestamp()");
    }
    requirePast(timestamp);
    return new Snapshot(txns.snapshot(timestamp, timeout), calls);
  }

  private void requirePast(long timestamp) {
    long now = timestamp();
    if (timestamp < 0 || timestamp > now) {
      throw new IllegalArgumentException(
          "timestamp " + timestamp + " is not between 0 and the cluster's current one, " + now);
    }
    if (timestamp >= MIN_UNIX_TIME && timestamp < now / UNIX_TIME_FACTOR) {
      throw new IllegalArgumentException(
          "timestamp "
              + timestamp
              + " looks like a clock time; a timestamp is milliseconds since the epoch << 18");
    }
  }

  /**
   * Returns the snapshot of {@code age} ago, for stale reads: any voting replica serves them
   * without asking its leader. A replica that has not caught up that far passes the read to the
   * leader, so choose an age above the stores' {@code resolved-ts.advance-ts-interval}.
   */
  public Snapshot staleSnapshot(Duration age) {
    long ageMillis = Calls.requirePositive("age", age).toMillis();
    long timestamp =
        TimeStamp.compose(Math.max(0, TimeStamp.physicalMillis(timestamp()) - ageMillis), 0);
    return new Snapshot(txns.snapshot(timestamp, timeout).readingFrom(Replica.STALE), calls);
  }

  /**
   * Returns a new timestamp from PD, above all earlier ones. {@code timestamp >> 18} is its time in
   * milliseconds since the epoch.
   */
  public long timestamp() {
    return Calls.await(txns.timestamp(timeout));
  }

  /** Watches the transactional keys with a prefix for commits from now on. */
  public Watch watch(Bytes prefix) {
    return new Watch(watches, watches.open(prefix.array(), timestamp()), router);
  }

  /**
   * Watches the transactional keys with a prefix for commits after {@code fromTimestamp}: exactly
   * the commits that {@code snapshot(fromTimestamp)} does not include. An empty prefix means all
   * keys.
   *
   * @throws IllegalArgumentException if the timestamp is negative or in the future
   * @throws SnapshotTooOldException if it is below the GC safe point
   */
  public Watch watch(Bytes prefix, long fromTimestamp) {
    requirePast(fromTimestamp);
    Calls.await(watches.checkHistory(fromTimestamp, timeout));
    return new Watch(watches, watches.open(prefix.array(), fromTimestamp), router);
  }

  Router router() {
    return router;
  }

  /** Returns the raw keys of the cluster or keyspace. */
  public RawKv raw() {
    return raw;
  }

  /**
   * Closes the connection and its watches. It first waits up to 5 seconds for the locks of finished
   * transactions to be removed. Requests in flight fail, and later ones throw {@link
   * IllegalStateException}.
   */
  @Override
  public void close() {
    watches.close();
    connection.close();
  }
}
