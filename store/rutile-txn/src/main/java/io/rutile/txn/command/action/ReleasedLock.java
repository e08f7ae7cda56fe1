package io.rutile.txn.command.action;

/**
 * A released lock.
 *
 * @param startTs the start_ts of the transaction that held the lock
 * @param commitTs 0 if it was rolled back
 * @param pessimistic whether it was a pessimistic lock, which may be in memory only
 */
public record ReleasedLock(byte[] encodedKey, long startTs, long commitTs, boolean pessimistic) {}
