package io.rutile.txn.command.action;

/**
 * A released lock.
 *
 * @param startTs the start_ts of the transaction that held the lock
 * @param commitTs 0 if it was rolled back
 */
public record ReleasedLock(byte[] encodedKey, long startTs, long commitTs) {}
