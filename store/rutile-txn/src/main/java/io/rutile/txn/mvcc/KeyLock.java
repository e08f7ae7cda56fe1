package io.rutile.txn.mvcc;

import io.rutile.txn.record.LockRecord;

/** A lock record and its encoded key. */
public record KeyLock(byte[] encodedKey, LockRecord lock) {}
