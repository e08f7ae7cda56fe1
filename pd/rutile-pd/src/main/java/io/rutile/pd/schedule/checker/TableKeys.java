package io.rutile.pd.schedule.checker;

import io.rutile.base.codec.KeyCodec;
import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;

/** TiDB's keys, as regions carry them: {@code t}, eight bytes of a table's id, and what it has. */
final class TableKeys {
  private static final int ID_LENGTH = Long.BYTES;

  private TableKeys() {}

  /** The table of an encoded key; 0 for a key that is of none. */
  static long tableId(byte[] encodedKey) {
    byte[] key;
    try {
      key = KeyCodec.decode(encodedKey);
    } catch (CorruptionException e) {
      return 0;
    }
    boolean ofTable = key.length > ID_LENGTH && key[0] == 't';
    return ofTable ? Numbers.getLong(key, 1) ^ Long.MIN_VALUE : 0;
  }
}
