package io.rutile.coprocessor.scan;

import io.rutile.base.codec.Numbers;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.txn.mvcc.RowBlock;

/**
 * Validates and decodes the row keys of a block.
 *
 * @param keyspaceBytes see {@link RowStore#keyPrefix}
 * @param needsHandles whether the scan needs handles, which must then be integers
 */
record RecordKeys(int keyspaceBytes, boolean needsHandles) {
  /** The offset of the last eight bytes of a table's row key prefix. */
  private static final int PREFIX_TAIL_OFFSET = TableKeys.PREFIX_BYTES - Long.BYTES;

  /**
   * Throws if any key is not a row key. A key with the same length and prefix as the previous one
   * is not checked again.
   */
  void check(RowBlock block) {
    byte[] keys = block.keys();
    int rows = block.size();
    int length = 0;
    long prefixHead = 0;
    long prefixTail = 0;
    for (int row = 0; row < rows; row++) {
      int start = block.keyStart(row) + keyspaceBytes;
      int end = block.keyEnd(row);
      if (end - start != length
          || Numbers.getLong(keys, start) != prefixHead
          || Numbers.getLong(keys, start + PREFIX_TAIL_OFFSET) != prefixTail) {
        TableKeys.checkRecord(keys, start, end);
        if (needsHandles) {
          TableKeys.handle(keys, start, end);
        }
        length = end - start;
        prefixHead = Numbers.getLong(keys, start);
        prefixTail = Numbers.getLong(keys, start + PREFIX_TAIL_OFFSET);
      }
    }
  }

  long handle(RowBlock block, int row) {
    return TableKeys.handle(block.keys(), block.keyStart(row) + keyspaceBytes, block.keyEnd(row));
  }

  long tableId(RowBlock block, int row) {
    return TableKeys.tableId(block.keys(), block.keyStart(row) + keyspaceBytes, block.keyEnd(row));
  }
}
