package io.rutile.coprocessor.statistics;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.exec.Batch;
import io.rutile.coprocessor.memory.QueryMemory;
import java.util.Arrays;

/** One column of a batch, as consecutive datums. Owned by the thread that runs the request. */
final class DatumColumn {
  private final ByteWriter datums = new ByteWriter(QueryMemory.current().batch());
  private int[] ends = {0};

  void load(EvalContext context, Batch batch, int column) {
    int rows = batch.size();
    if (ends.length <= rows) {
      QueryMemory.current().batch().reserve(Integer.BYTES * (rows + 1L - ends.length));
      ends = new int[rows + 1];
    }
    datums.clear();
    for (int row = 0; row < rows; row++) {
      batch.write(context, column, row, datums);
      ends[row + 1] = datums.size();
    }
  }

  byte[] bytes() {
    return datums.array();
  }

  int start(int row) {
    return ends[row];
  }

  int end(int row) {
    return ends[row + 1];
  }

  int length(int row) {
    return end(row) - start(row);
  }

  /** The total size of the first {@code rows} datums, without their flag bytes. */
  int payloadBytes(int rows) {
    return ends[rows] - rows;
  }

  boolean isNull(int row) {
    return bytes()[start(row)] == Datums.NIL;
  }

  /** Whether the row has the same datum as the one before it. */
  boolean equalsPrevious(int row) {
    byte[] bytes = bytes();
    return row > 0
        && bytes[end(row - 1) - 1] == bytes[end(row) - 1]
        && Arrays.equals(bytes, start(row - 1), end(row - 1), bytes, start(row), end(row));
  }
}
