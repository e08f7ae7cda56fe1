package io.rutile.txn.command;

import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnException;

/**
 * A transactional read. It runs in two steps, {@link #beforeSnapshot} and {@link #read}, and the
 * snapshot is taken in between. Async commit depends on that order.
 *
 * @param <R> the response, a message or its encoding
 */
public interface ReadCommand<R> {
  /** The name that metrics and logs use for this kind of read. */
  String tag();

  Context context();

  ReadGuard guard();

  /** The timestamp of the read; 0 if it reads raw records. */
  default long readTs() {
    return 0;
  }

  /** Whether the read needs versions that GC removes once the safe point passes {@link #readTs}. */
  default boolean dependsOnVersions() {
    return readTs() != 0;
  }

  /** Whether a region in flashback serves this read at any timestamp. */
  default boolean isAllowedInFlashback() {
    return false;
  }

  /** Whether the result lists pessimistic locks, which may exist only in the leader's memory. */
  default boolean needsPessimisticLocks() {
    return false;
  }

  /** See {@link io.rutile.txn.read.Read#isShort}. */
  default boolean isShort() {
    return false;
  }

  /**
   * Raises max_ts and checks memory locks.
   *
   * @throws TxnException if a memory lock blocks the read
   */
  void beforeSnapshot(ConcurrencyManager concurrency);

  /**
   * Reads and builds the response.
   *
   * @throws TxnException if the whole request fails
   */
  R read(ReadEnv env);

  /** The response for a key error. */
  R failure(TxnException exception);

  /** The response for a region error. */
  R regionError(Error error);
}
