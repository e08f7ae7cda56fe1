package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.scan.DirectColumns;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowReader;
import io.rutile.txn.mvcc.RowBlock;
import io.rutile.txn.mvcc.RowSink;
import org.jspecify.annotations.Nullable;

/**
 * The leaf executor, which scans the rows or index entries in the request's ranges.
 *
 * <p>It also ends the current page of a response when the page holds too much memory or reaches the
 * key limit. Every executor above then emits its buffered rows, so the client can continue after
 * the last key that was read.
 */
public final class Scan extends Executor {
  private final RangeScan source;
  private final RowReader reader;
  private final @Nullable DirectColumns direct;
  private final QueryMemory memory = QueryMemory.current();
  private final RowBlock block = new RowBlock(memory.batch());
  private final Batch output;
  private Batch.End end = Batch.End.MORE;

  public Scan(Execution execution, RangeScan source, RowReader reader) {
    this(execution, source, reader, null);
  }

  /**
   * @param direct decodes columns during the scan, in place of {@code reader}; null if the columns
   *     do not support that, or if the rows are needed undecoded
   */
  Scan(Execution execution, RangeScan source, RowReader reader, @Nullable DirectColumns direct) {
    super(execution, reader.schema());
    this.direct = direct;
    this.source = source;
    this.reader = reader;
    this.output = new Batch(reader.schema());
  }

  RangeScan source() {
    return source;
  }

  @Override
  Batch produce(int rows) {
    if (execution().paged() && memory.isPageFull() && source.rows() > 0) {
      output.reset(0, Batch.End.PAGE);
      return output;
    }
    return direct == null ? produceUndecoded(rows) : produceDirect(direct, rows);
  }

  private Batch produceUndecoded(int rows) {
    block.clear();
    RuntimeException failure = fill(block, rows);
    reader.locate(block);
    // A scan without columns returns no rows, as in TiKV.
    output.reset(reader, schema().isEmpty() ? 0 : block.size(), end);
    output.setFailure(failure);
    return output;
  }

  private Batch produceDirect(DirectColumns columns, int rows) {
    columns.clear();
    RuntimeException failure = fill(columns, rows);
    output.reset(columns.size(), end);
    for (int column = 0; column < schema().size(); column++) {
      output.setColumn(column, columns.column(column));
    }
    output.setFailure(failure);
    return output;
  }

  /** Fills the sink, and returns the error that stopped the scan, if any. */
  private @Nullable RuntimeException fill(RowSink rows, int maxRows) {
    end = Batch.End.MORE;
    try {
      if (!source.fill(rows, memory.beginBatch(maxRows))) {
        end = Batch.End.LAST;
      } else if (execution().keyLimit() > 0 && source.rows() >= execution().keyLimit()) {
        end = Batch.End.PAGE;
      }
      memory.recordBatchRows(rows.size());
      return null;
    } catch (RuntimeException e) {
      if (memory.hasFailedReservation()) {
        throw e;
      }
      return e;
    }
  }
}
