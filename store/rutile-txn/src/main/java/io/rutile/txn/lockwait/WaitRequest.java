package io.rutile.txn.lockwait;

import com.google.protobuf.ByteString;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.error.TxnError;

/**
 * A pessimistic lock request in a wait queue.
 *
 * @param rawKey the contended key
 * @param startTs the waiting transaction's start_ts
 * @param forUpdateTs the statement's for_update_ts
 * @param primary the transaction's primary key
 * @param firstLock whether the transaction holds no lock yet, so it cannot be part of a cycle
 * @param shared whether it wants a shared lock
 * @param resumable whether it is processed again when the lock is free, rather than failed with a
 *     write conflict
 * @param tag the resource group tag for wait reports
 */
record WaitRequest(
    long regionId,
    byte[] encodedKey,
    byte[] rawKey,
    long startTs,
    long forUpdateTs,
    byte[] primary,
    boolean firstLock,
    boolean shared,
    boolean resumable,
    ByteString tag,
    Callback callback) {

  /** Callbacks that end or resume the request. Exactly one is called, outside any monitor. */
  interface Callback {
    void fail(TxnError error);

    void fail(RegionErrorException error);

    /**
     * Runs the request again, and calls {@code onNotLocked} if it ends without holding the lock.
     */
    void resume(Runnable onNotLocked);
  }
}
