package io.rutile.coprocessor.codec;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;

/**
 * Reads one column of a clustered primary key from off-heap encoded row keys. An integer column
 * that is preceded only by integers has a fixed offset and is read in place. For any other column,
 * the key is decoded first. Immutable.
 */
public final class ClusteredKeys {
  private static final int INTEGER_DATUM_BYTES = 1 + Long.BYTES;

  private final FieldType type;
  private final int index;

  // The offsets, in the decoded key, of the first datum and of this column's datum. The latter is
  // valid only if all preceding columns are integers.
  private final int firstOffset;
  private final int offset;

  /**
   * @param index the column's position in the primary key
   * @param keyspaceBytes length of the keyspace prefix
   */
  public ClusteredKeys(FieldType type, int index, int keyspaceBytes) {
    this.type = type;
    this.index = index;
    this.firstOffset = keyspaceBytes + TableKeys.PREFIX_BYTES;
    this.offset = firstOffset + index * INTEGER_DATUM_BYTES;
  }

  /** Appends the column's value from the encoded key at off-heap address {@code key}. */
  public void append(EvalContext context, long key, int length, Column column) {
    if (column.type() == EvalType.INT && startsWithIntegers(key, length)) {
      long bits = KeyCodec.longAt(key, offset + 1);
      column.appendLong(KeyCodec.byteAt(key, offset) == Datums.INT ? bits ^ Long.MIN_VALUE : bits);
      return;
    }
    byte[] decoded = KeyCodec.decode(key, length);
    ByteReader in = new ByteReader(decoded, firstOffset, decoded.length);
    for (int i = 0; i < index; i++) {
      Datums.skip(in);
    }
    Datums.read(context, type, in, column);
  }

  private boolean startsWithIntegers(long key, int length) {
    if (KeyCodec.decodedLength(key, length) < offset + INTEGER_DATUM_BYTES) {
      return false;
    }
    for (int pos = firstOffset; pos <= offset; pos += INTEGER_DATUM_BYTES) {
      byte flag = KeyCodec.byteAt(key, pos);
      if (flag != Datums.INT && flag != Datums.UINT) {
        return false;
      }
    }
    return true;
  }
}
