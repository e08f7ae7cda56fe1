package io.rutile.pd.schedule.checker;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;

/** Decodes TiDB's table keys, which begin with {@code t} and an eight-byte table ID. */
final class TableKeys {
  private static final int ID_LENGTH = Long.BYTES;

  private TableKeys() {}

  /** The table ID of an encoded key, or 0 if it is not a table key. */
  static long tableId(byte[] encodedKey) {
    byte[] key;
    try {
      key = KeyCodec.decode(encodedKey);
    } catch (CorruptionException e) {
      return 0;
    }
    boolean isTableKey = key.length > ID_LENGTH && key[0] == 't';
    return isTableKey ? Numbers.getLong(key, 1) ^ Long.MIN_VALUE : 0;
  }
}
