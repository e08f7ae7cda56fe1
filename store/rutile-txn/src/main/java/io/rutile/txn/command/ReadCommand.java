package io.rutile.txn.command;

import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.txn.concurrency.ConcurrencyView;
import io.rutile.txn.error.TxnException;

/**
 * A request that only reads. It runs in two steps, {@link #beforeSnapshot} and {@link #read}, with
 * the snapshot of {@link #guard()} taken in between: that order is what makes async commit correct.
 *
 * @param <R> the response, a message or its encoding
 */
public interface ReadCommand<R> {
  /** The name that metrics and logs use for this kind of read. */
  String tag();

  Context context();

  ReadGuard guard();

  /** The timestamp of the read; 0 for a look at records as they are. */
  default long readTs() {
    return 0;
  }

  /** Whether the answer depends on versions that GC removes once it passes {@link #readTs}. */
  default boolean readsVersions() {
    return readTs() != 0;
  }

  /** Whether a region in flashback serves it at any timestamp. */
  default boolean runsInFlashback() {
    return false;
  }

  /** Whether the answer lists pessimistic locks, which may be in the leader's memory only. */
  default boolean listsLocks() {
    return false;
  }

  /** See {@link io.rutile.txn.read.Read#isShort}. */
  default boolean isShort() {
    return false;
  }

  /**
   * Raises max_ts and checks the locks in memory.
   *
   * @throws TxnException when such a lock blocks the read
   */
  void beforeSnapshot(ConcurrencyView concurrency);

  /**
   * Reads and builds the response.
   *
   * @throws TxnException when the request is refused as a whole
   */
  R read(ReadEnv env);

  /** The response to a request that was refused. */
  R failure(TxnException exception);

  /** The response to a request that the region did not take. */
  R regionError(Error error);
}
