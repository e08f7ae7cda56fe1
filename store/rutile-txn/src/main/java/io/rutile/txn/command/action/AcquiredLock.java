package io.rutile.txn.command.action;

import io.rutile.txn.record.LockRecord;

/**
 * A new or refreshed lock.
 *
 * @param record what stands on the key now: the lock, or all that share the key
 */
public record AcquiredLock(byte[] encodedKey, LockRecord record) {}
