package io.rutile.client.kv;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.txn.Txn;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A transaction under snapshot isolation. It sends no heartbeats, so it must end within the lock
 * TTL of its options. Keys and values are copied on the way in and out. After {@link #commit} or
 * {@link #rollback}, writes, locks and another commit throw {@link IllegalStateException}.
 *
 * @deprecated Use {@link io.rutile.client.Transaction}.
 */
@Deprecated(since = "0.3.0")
public final class Transaction {
  private final Txn txn;
  private final Snapshot snapshot;
  private @Nullable RuntimeException commitFailure;

  Transaction(Txn txn) {
    this.txn = txn;
    this.snapshot = new Snapshot(txn.snapshot());
  }

  public long startTs() {
    return snapshot.timestamp();
  }

  /** Returns the data as of the start ts, without this transaction's own writes. */
  public Snapshot snapshot() {
    return snapshot;
  }

  public Optional<byte[]> get(byte[] key) {
    return Legacy.value(txn.get(key.clone()));
  }

  /**
   * Returns the key-value pairs of the keys that exist, including this transaction's writes, in no
   * particular order.
   */
  public List<RawClient.Pair> batchGet(List<byte[]> keys) {
    return Legacy.pairs(txn.getAll(Legacy.copyAll(keys)));
  }

  /**
   * Returns up to {@code limit} key-value pairs in [start, end), including this transaction's
   * writes. An empty {@code end} means unbounded.
   */
  public List<RawClient.Pair> scan(byte[] start, byte[] end, int limit) {
    return Legacy.scan(txn::scan, start, end, limit);
  }

  public void put(byte[] key, byte[] value) {
    txn.put(key.clone(), value.clone());
  }

  public void delete(byte[] key) {
    txn.delete(key.clone());
  }

  /** Writes a key that must not exist yet. If it does, the commit fails with ALREADY_EXISTS. */
  public void insert(byte[] key, byte[] value) {
    txn.insert(key.clone(), value.clone());
  }

  /**
   * Takes a pessimistic lock, and returns this transaction's own write or else the latest committed
   * value. The transaction stays usable if this fails.
   *
   * @throws KvException DEADLOCK, or TIMEOUT if the lock cannot be acquired
   */
  public Optional<byte[]> getForUpdate(byte[] key) {
    return Legacy.value(txn.getForUpdate(key.clone()));
  }

  /**
   * Commits, and waits until the locks are removed. The transaction ends whatever the result.
   *
   * @return the commit ts; 0 if no key was written or locked
   * @throws KvException UNDETERMINED if the transaction may or may not have committed; after any
   *     other failure none of its writes is visible
   */
  public long commit() {
    if (commitFailure != null) {
      throw new IllegalStateException(
          "transaction " + startTs() + " has ended with a failed commit", commitFailure);
    }
    CompletableFuture<Long> commit = txn.commit();
    try {
      Legacy.write(
          commit
              .handle((commitTs, failure) -> txn.cleanup())
              .thenCompose(cleanup -> cleanup.handle((done, failure) -> true)));
      return Legacy.write(commit);
    } catch (RuntimeException e) {
      commitFailure = e;
      throw e;
    }
  }

  /**
   * Discards the writes and releases the pessimistic locks. Does nothing after a failed commit or
   * an earlier rollback.
   *
   * @throws IllegalStateException if the transaction has committed
   */
  public void rollback() {
    if (commitFailure == null && txn.isCommitted()) {
      txn.checkActive();
    }
    if (txn.isActive()) {
      txn.rollback();
      Legacy.read(txn.cleanup());
    }
  }

  /** Returns a copy of the buffered writes; an empty value is a delete. */
  public Map<byte[], Optional<byte[]>> writes() {
    Map<byte[], Optional<byte[]>> writes = new TreeMap<>(Bytes.ORDER);
    txn.writes().forEach((key, value) -> writes.put(key.clone(), value.map(byte[]::clone)));
    return writes;
  }
}
