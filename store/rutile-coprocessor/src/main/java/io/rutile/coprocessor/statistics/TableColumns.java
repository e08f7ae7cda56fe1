package io.rutile.coprocessor.statistics;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.eval.Zone;
import io.rutile.coprocessor.exec.Batch;
import io.rutile.coprocessor.exec.Execution;
import io.rutile.coprocessor.exec.Query.Checkpoint;
import io.rutile.coprocessor.exec.Scan;
import io.rutile.coprocessor.scan.RangeScan;
import io.rutile.coprocessor.scan.RowStore;
import io.rutile.coprocessor.scan.TableRanges;
import io.rutile.coprocessor.scan.TableRows;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.AnalyzeColumnsReq;
import io.rutile.proto.tipb.TableScan;
import java.util.List;

/**
 * Scans a table for ANALYZE, providing each column as datums and strings also as sort keys.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class TableColumns {
  private static final int BATCH_ROWS = Threshold.of(1024);

  private final EvalContext context = new EvalContext(0, 0, Zone.UTC, 4, 64);
  private final Scan scan;
  private final List<FieldType> types;
  private final DatumColumn[] datums;
  private final Column text = Column.of(EvalType.BYTES);

  /** Consumes batches of rows. */
  @FunctionalInterface
  interface BatchConsumer {
    /**
     * @param columns the columns, which are overwritten by the next batch
     */
    void accept(DatumColumn[] columns, int rows);
  }

  TableColumns(AnalyzeColumnsReq request, List<KeyRange> ranges, RowStore store, Clock clock) {
    if (request.getColumnsInfoCount() == 0) {
      throw new PlanException("empty columns_info");
    }
    ranges.forEach(range -> TableRanges.check(range, store.keyPrefix()));
    TableRows rows =
        new TableRows(
            TableScan.newBuilder()
                .addAllColumns(request.getColumnsInfoList())
                .addAllPrimaryColumnIds(request.getPrimaryColumnIdsList())
                .addAllPrimaryPrefixColumnIds(request.getPrimaryPrefixColumnIdsList())
                .build(),
            store.keyPrefix());
    this.scan =
        new Scan(
            new Execution(context, clock, 0, false, 0),
            new RangeScan(
                store.open(false, rows.isKeyOnly(), false),
                ranges,
                false,
                request.getPrimaryColumnIdsCount() == 0),
            rows);
    this.types = rows.schema();
    this.datums = new DatumColumn[types.size()];
    for (int i = 0; i < datums.length; i++) {
      datums[i] = new DatumColumn();
    }
  }

  int count() {
    return datums.length;
  }

  void read(BatchConsumer consumer, Checkpoint checkpoint) {
    Batch batch;
    do {
      checkpoint.check();
      batch = scan.next(BATCH_ROWS);
      batch.throwIfFailed();
      for (int column = 0; column < datums.length; column++) {
        datums[column].load(context, batch, column);
      }
      consumer.accept(datums, batch.size());
    } while (batch.end() == Batch.End.MORE);
  }

  boolean isText(int column) {
    return switch (types.get(column).tp()) {
      case MysqlType.DECIMAL,
          MysqlType.VARCHAR,
          MysqlType.VAR_STRING,
          MysqlType.STRING,
          MysqlType.TINY_BLOB,
          MysqlType.MEDIUM_BLOB,
          MysqlType.LONG_BLOB,
          MysqlType.BLOB ->
          true;
      default -> false;
    };
  }

  /** The sort key of a non-NULL string in the current batch. */
  byte[] sortKey(int column, int row) {
    DatumColumn values = datums[column];
    text.clear();
    Datums.readString(new ByteReader(values.bytes(), values.start(row), values.end(row)), text);
    return Collation.of(types.get(column).collate()).sortKey(text.bytes(), 0, text.endAt(0));
  }
}
