package io.rutile.txn.command.action;

import io.rutile.txn.record.LockRecord;

/**
 * A new or refreshed lock.
 *
 * @param record the key's new lock CF record: the lock, or the shared lock that contains it
 */
public record AcquiredLock(byte[] encodedKey, LockRecord record) {}
