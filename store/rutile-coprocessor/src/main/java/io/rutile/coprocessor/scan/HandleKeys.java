package io.rutile.coprocessor.scan;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeap;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.vector.Column;
import io.rutile.txn.mvcc.RowsInPlace;
import java.util.Arrays;

/**
 * Validates encoded row keys and extracts their integer handles. A memcomparable key has a marker
 * after every eight bytes, and its last marker gives its length, so a handle spans the same two
 * groups in every key of a table.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class HandleKeys {
  private static final int GROUP_BYTES = Long.BYTES;

  private final int keyspaceBytes;

  /** The length and last marker of every encoded key with an integer handle. */
  private final int encodedLength;

  private final byte endMarker;

  private byte[] first = {};
  private byte[] last = {};

  /**
   * @param keyspaceBytes see {@link RowStore#keyPrefix}
   */
  HandleKeys(int keyspaceBytes) {
    this.keyspaceBytes = keyspaceBytes;
    int length = keyspaceBytes + TableKeys.PREFIX_BYTES + Long.BYTES;
    this.encodedLength = MemComparable.encodedLength(length);
    this.endMarker = (byte) (0xff - (GROUP_BYTES - length % GROUP_BYTES));
  }

  /**
   * Throws if any key is not a row key. The keys are sorted, so if the first and last have the same
   * prefix, the others need no check.
   */
  void check(RowsInPlace rows) {
    int end = rows.size() - 1;
    last = KeyCodec.decode(rows.keys()[end], rows.keyLengths()[end]);
    TableKeys.checkRecord(last, keyspaceBytes, last.length);
    if (end == 0) {
      return;
    }
    first = KeyCodec.decode(rows.keys()[0], rows.keyLengths()[0]);
    int prefix = keyspaceBytes + TableKeys.PREFIX_BYTES;
    if (first.length < prefix || !Arrays.equals(first, 0, prefix, last, 0, prefix)) {
      for (int row = 0; row < end; row++) {
        byte[] key = KeyCodec.decode(rows.keys()[row], rows.keyLengths()[row]);
        TableKeys.checkRecord(key, keyspaceBytes, key.length);
      }
    }
  }

  /** The last key that was checked, decoded to a user key. */
  byte[] last() {
    return last;
  }

  /** Appends the handles of the rows [from, to). */
  void append(RowsInPlace rows, int from, int to, Column column) {
    long[] keys = rows.keys();
    int[] lengths = rows.keyLengths();
    int handleOffset = keyspaceBytes + TableKeys.PREFIX_BYTES;
    int index = column.size();
    column.resize(index + to - from);
    long[] longs = column.longs();
    Arrays.fill(column.nulls(), index, index + to - from, false);
    for (int row = from; row < to; row++) {
      long key = keys[row];
      if (lengths[row] != encodedLength || OffHeap.getByte(key + encodedLength - 1) != endMarker) {
        byte[] decoded = KeyCodec.decode(key, lengths[row]);
        longs[index++] = TableKeys.handle(decoded, keyspaceBytes, decoded.length);
        continue;
      }
      longs[index++] = KeyCodec.longAt(key, handleOffset) ^ Long.MIN_VALUE;
    }
  }
}
