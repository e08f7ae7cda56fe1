package io.rutile.txn.scan;

import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/** A put or delete of one key by one transaction, as {@link DeltaScanner} returns it. */
public sealed interface Change {
  /** The encoded key, without a timestamp. */
  byte[] key();

  long startTs();

  boolean isPut();

  /** The value of a put if it is stored inline. */
  byte @Nullable [] shortValue();

  /** Whether the value is in the default CF, under the key and the start ts. */
  default boolean hasLongValue() {
    return isPut() && shortValue() == null;
  }

  /** A change that is locked but not committed yet. */
  record Prewrite(byte[] key, Lock lock) implements Change {
    @Override
    public long startTs() {
      return lock.startTs();
    }

    @Override
    public boolean isPut() {
      return lock.type() == LockType.PUT;
    }

    @Override
    public byte @Nullable [] shortValue() {
      return lock.shortValue();
    }
  }

  /**
   * A committed version.
   *
   * @param record {@code write} as it is stored in the write CF
   */
  record Commit(byte[] key, long commitTs, Write write, byte[] record) implements Change {
    @Override
    public long startTs() {
      return write.startTs();
    }

    @Override
    public boolean isPut() {
      return write.type() == WriteType.PUT;
    }

    @Override
    public byte @Nullable [] shortValue() {
      return write.shortValue();
    }
  }
}
