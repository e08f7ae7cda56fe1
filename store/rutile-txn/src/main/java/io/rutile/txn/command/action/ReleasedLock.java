package io.rutile.txn.command.action;

/**
 * A lock that went away.
 *
 * @param encodedKey its key
 * @param startTs its owner
 * @param commitTs 0 when it was rolled back
 * @param pessimistic whether it was a pessimistic lock, which may be in memory only
 */
public record ReleasedLock(byte[] encodedKey, long startTs, long commitTs, boolean pessimistic) {}
