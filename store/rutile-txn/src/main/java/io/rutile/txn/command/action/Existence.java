package io.rutile.txn.command.action;

import io.rutile.base.codec.TimeStamp;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a key currently has a value. Unlike a read at a timestamp, this treats a record
 * with any GC fence as deleted, since a fence implies that a newer version existed.
 */
final class Existence {
  private Existence() {}

  /** Whether the key has a value, given its newest relevant record (null if it has none). */
  static boolean exists(MvccReader reader, byte[] encodedKey, @Nullable VersionedWrite newest) {
    return findPut(reader, encodedKey, newest) != null;
  }

  /**
   * Returns the Put that holds the key's value, or null if it has no value. The search starts from
   * {@code newest}, its newest relevant record.
   */
  static @Nullable VersionedWrite findPut(
      MvccReader reader, byte[] encodedKey, @Nullable VersionedWrite newest) {
    if (newest == null || newest.write().type() == WriteType.DELETE) {
      return null;
    }
    VersionedWrite change = reader.newestChange(encodedKey, newest.commitTs(), TimeStamp.MAX);
    return change != null && change.write().type() == WriteType.PUT ? change : null;
  }
}
