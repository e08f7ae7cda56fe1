package io.rutile.txn.mvcc;

/**
 * A row that a read returns.
 *
 * @param commitTs 0 if the value was read from a lock
 */
public record KvRow(byte[] encodedKey, byte[] value, long commitTs) {}
