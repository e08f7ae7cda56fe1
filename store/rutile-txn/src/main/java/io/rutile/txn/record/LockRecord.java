package io.rutile.txn.record;

/** A lock CF record: one transaction's lock, or a container of shared locks. */
public sealed interface LockRecord permits Lock, SharedLocks {
  byte[] encode();
}
