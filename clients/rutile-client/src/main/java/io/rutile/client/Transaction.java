package io.rutile.client;

import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.txn.Txn;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A transaction. It reads the data as of its start, overlaid with its own writes. Writes are
 * buffered in memory until {@link #commit} makes all of them visible, or none.
 *
 * <p>Prefer {@link Rutile#run}, which commits and retries. To manage a transaction yourself:
 *
 * <pre>{@code
 * try (Transaction txn = db.begin()) {
 *   txn.put(key, value);
 *   txn.commit();
 * } // rolls back unless committed
 * }</pre>
 *
 * <p>The default, snapshot isolation, prevents lost updates but allows write skew: a key that an
 * optimistic transaction only reads may change before it commits. Read such a key with {@link
 * #getForUpdate}, or use {@link TransactionOptions#SERIALIZABLE}, which also covers scans.
 *
 * <p>A transaction is safe for use by several threads, and its asynchronous reads may overlap. Once
 * it has ended, writes, locks and commits throw {@link IllegalStateException}.
 */
public final class Transaction implements KeyReader, AutoCloseable {
  private final Txn txn;
  private final Calls calls;

  Transaction(Txn txn, Calls calls) {
    this.txn = txn;
    this.calls = calls;
  }

  /** Returns the timestamp of the transaction's snapshot, which also identifies it in logs. */
  public long startTimestamp() {
    return txn.snapshot().timestamp();
  }

  /**
   * {@inheritDoc} In a {@linkplain TransactionOptions#PESSIMISTIC pessimistic} transaction, this is
   * {@link #getForUpdate}, unless the transaction has already put or deleted the key.
   */
  @Override
  public Optional<Bytes> get(Bytes key) {
    return Calls.toValue(Calls.await(txn.get(key.array())));
  }

  @Override
  public CompletableFuture<Optional<Bytes>> getAsync(Bytes key) {
    return calls.async(txn.get(key.array()), Calls::toValue);
  }

  /**
   * {@inheritDoc} A {@linkplain TransactionOptions#PESSIMISTIC pessimistic} transaction locks the
   * keys in key order, which avoids deadlocks with others that do the same.
   */
  @Override
  public Map<Bytes, Bytes> getAll(Collection<Bytes> keys) {
    return Calls.toValueMap(Calls.await(txn.getAll(Calls.toArrays(keys))));
  }

  @Override
  public CompletableFuture<Map<Bytes, Bytes>> getAllAsync(Collection<Bytes> keys) {
    return calls.async(txn.getAll(Calls.toArrays(keys)), Calls::toValueMap);
  }

  /**
   * {@inheritDoc} An iteration sees the writes that this transaction made before the iteration
   * began, and none that it makes during it.
   */
  @Override
  public Scan scan(Range range) {
    return new Scan(calls, txn::scan, range);
  }

  /**
   * Locks a key until the transaction ends, waiting for any transaction that holds it. The key need
   * not exist. This works in optimistic transactions too.
   *
   * <p>A lock never hides a conflict. If the transaction writes the key and has also read it from
   * its snapshot, or has written it before this call, the commit fails as it would without the
   * lock.
   *
   * @return this transaction's own write if there is one, and otherwise the latest committed value,
   *     which may be newer than the snapshot
   * @throws ConflictException if waiting would deadlock
   * @throws UnavailableException if the key stays locked until the timeout
   */
  public Optional<Bytes> getForUpdate(Bytes key) {
    return Calls.toValue(Calls.await(txn.getForUpdate(key.array())));
  }

  /** Like {@link #getForUpdate}, without blocking. */
  public CompletableFuture<Optional<Bytes>> getForUpdateAsync(Bytes key) {
    return calls.async(txn.getForUpdate(key.array()), Calls::toValue);
  }

  /** Sets the value of a key. The write is buffered, so this does not block. */
  public void put(Bytes key, Bytes value) {
    txn.put(key.array(), value.array());
  }

  /**
   * Like {@link #put}, for a key that must not exist yet, counting this transaction's earlier
   * writes. If it does exist, the commit fails with {@link KeyExistsException}.
   */
  public void insert(Bytes key, Bytes value) {
    txn.insert(key.array(), value.array());
  }

  /** Deletes a key if it exists. The write is buffered, so this does not block. */
  public void delete(Bytes key) {
    txn.delete(key.array());
  }

  /**
   * Adds to a counter: a value from {@link Bytes#ofLong}, or an absent key, which counts as 0. This
   * does not block. The commit locks the key and adds to its latest value, so concurrent increments
   * queue instead of conflicting, and hold the lock only while they commit.
   *
   * <p>Reads in this transaction include the increment. But a transaction that also reads the key
   * from its snapshot conflicts with other writers of it, as it would after a {@link #put}.
   *
   * @throws RejectedException here, from a read or from the commit, if the value is not eight bytes
   *     long or the sum overflows
   */
  public void add(Bytes key, long delta) {
    try {
      txn.add(key.array(), delta);
    } catch (RequestException e) {
      throw Calls.translate(e);
    }
  }

  /**
   * Commits the transaction, which ends whether or not this succeeds. On success its writes are
   * durable, and visible to every transaction that begins afterwards. After any exception except
   * {@link UndeterminedException}, none of its writes takes effect.
   *
   * @return the commit timestamp, or 0 if the transaction neither wrote nor locked a key. Such a
   *     transaction takes effect at its {@link #startTimestamp}.
   * @throws ConflictException if the transaction conflicts with a concurrent one
   * @throws KeyExistsException if an {@linkplain #insert inserted} key exists
   * @throws RejectedException if the transaction has exceeded its {@linkplain
   *     TransactionOptions#withReadSetLimit read set limit}
   * @throws UndeterminedException if the transaction may or may not have committed; use {@link
   *     Rutile#outcome} to find out
   */
  public long commit() {
    return await(txn.commit());
  }

  void commitAndSettle(Duration timeout) {
    await(txn.commitAndSettle(timeout));
  }

  CompletableFuture<Long> commitAndSettleAsync(Duration timeout) {
    return calls.async(txn.commitAndSettle(timeout));
  }

  private long await(CompletableFuture<Long> commit) {
    try {
      return Futures.await(commit);
    } catch (RequestException e) {
      throw Calls.translate(e.kind() == Kind.INTERRUPTED ? txn.onInterrupted(e) : e);
    }
  }

  /** Like {@link #commit}, without blocking. */
  public CompletableFuture<Long> commitAsync() {
    return calls.async(txn.commit());
  }

  /**
   * Discards the writes, and releases the locks in the background. It neither blocks nor throws,
   * and does nothing once a commit has been attempted.
   */
  public void rollback() {
    txn.rollback();
  }

  /** The same as {@link #rollback}. */
  @Override
  public void close() {
    rollback();
  }

  boolean isActive() {
    return txn.isActive();
  }

  boolean mayHaveCommitted() {
    return txn.mayHaveCommitted();
  }

  /** Returns whether the commit was undetermined, and is now known not to have happened. */
  boolean isResolvedAsAborted() {
    return txn.isResolvedAsAborted();
  }
}
