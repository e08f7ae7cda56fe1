package io.rutile.backup.log;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;

/**
 * A change to be logged: a commit record, or the default CF value that a commit record refers to.
 *
 * @param cf the write CF or the default CF
 * @param key the encoded key, with its timestamp
 */
record LogChange(Cf cf, byte[] key, byte[] value) {
  private static final long OVERHEAD_BYTES = 64;

  long bytes() {
    return OVERHEAD_BYTES + key.length + value.length;
  }

  /**
   * Returns whether this is the commit of a put whose value is in the default CF, by a transaction
   * that started at or before {@code startTs}.
   */
  boolean hasLongValueUpTo(long startTs) {
    if (cf != Cf.WRITE || key.length <= KeyCodec.TIMESTAMP_LENGTH) {
      return false;
    }
    try {
      Write write = WriteCodec.decode(value);
      return write.type() == WriteType.PUT
          && write.shortValue() == null
          && write.startTs() <= startTs;
    } catch (CorruptionException e) {
      return false; // RawKV data of API V1 may be written to any column family.
    }
  }
}
