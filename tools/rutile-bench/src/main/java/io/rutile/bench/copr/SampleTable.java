package io.rutile.bench.copr;

import static io.rutile.bench.copr.PackedRows.decimal;
import static io.rutile.bench.copr.PackedRows.integer;
import static io.rutile.bench.copr.PackedRows.randomDate;
import static io.rutile.bench.copr.PackedRows.randomText;
import static io.rutile.bench.copr.Plans.DATE;
import static io.rutile.bench.copr.Plans.DECIMAL;
import static io.rutile.bench.copr.Plans.DOUBLE;
import static io.rutile.bench.copr.Plans.LONG;
import static io.rutile.bench.copr.Plans.TEXT;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.TableScan;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;

/** Tables as TiDB stores them. Column IDs count from 1. */
@SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
enum SampleTable {
  /**
   * The best case, with one version per row in one SST level. The columns are an integer key, a
   * random bigint, integers with 10 and 100,000 distinct values, a double below 1, strings of 10
   * and 33 characters, and a date.
   */
  PLAIN(77, List.of(LONG, LONG, LONG, LONG, DOUBLE, TEXT, TEXT, DATE)) {
    @Override
    byte[] key(long row) {
      return TableKeys.recordKey(id, row);
    }

    @Override
    byte[] row(SplittableRandom random) {
      return PackedRows.row(
          2,
          integer(random.nextLong(), 8),
          integer(random.nextInt(10), 1),
          integer(random.nextInt(100_000), 4),
          Numbers.longBytes(Numbers.doubleToComparable(random.nextDouble())),
          randomText(random, 10),
          randomText(random, 33),
          randomDate(random, 2020, 6));
    }
  },

  /**
   * The columns of TPC-H's lineitem that Q1 and Q6 read, in a table that is being updated: a
   * clustered key of order and line number; quantity, price, discount and tax; return flag and line
   * status; ship date; comment.
   */
  LINEITEM(78, List.of(LONG, LONG, DECIMAL, DECIMAL, DECIMAL, DECIMAL, TEXT, TEXT, DATE, TEXT)) {
    private static final int LINES_PER_ORDER = 4;
    private static final byte INT_DATUM = 3;

    @Override
    byte[] key(long row) {
      return ByteBuffer.allocate(TableKeys.PREFIX_BYTES + 2 * (1 + Long.BYTES))
          .put(TableKeys.recordPrefix(id))
          .put(INT_DATUM)
          .putLong(row / LINES_PER_ORDER ^ Long.MIN_VALUE)
          .put(INT_DATUM)
          .putLong(row % LINES_PER_ORDER ^ Long.MIN_VALUE)
          .array();
    }

    @Override
    byte[] row(SplittableRandom random) {
      return PackedRows.row(
          3,
          cents(100 * random.nextInt(1, 51)),
          cents(random.nextInt(90_000, 10_000_000)),
          cents(random.nextInt(11)),
          cents(random.nextInt(9)),
          new byte[] {(byte) "ANR".charAt(random.nextInt(3))},
          new byte[] {(byte) "FO".charAt(random.nextInt(2))},
          randomDate(random, 1992, 7),
          randomText(random, random.nextInt(10, 44)));
    }

    private static byte[] cents(int cents) {
      return decimal(BigDecimal.valueOf(cents, 2).toPlainString());
    }
  };

  static final long READ_TS = 480_000_000_000_000_000L;

  private static final long FIRST_TS = 460_000_000_000_000_000L;
  private static final long UPDATE_TS = 470_000_000_000_000_000L;
  private static final int ROWS_PER_BATCH = 1000;

  final long id;
  private final List<FieldType> types;

  SampleTable(long id, List<FieldType> types) {
    this.id = id;
    this.types = types;
  }

  abstract byte[] key(long row);

  abstract byte[] row(SplittableRandom random);

  byte[] end() {
    return TableKeys.recordPrefixEnd(id);
  }

  TableScan scan(List<Integer> columnIds) {
    TableScan.Builder scan = TableScan.newBuilder().setTableId(id);
    for (int column : columnIds) {
      scan.addColumns(
          Plans.columnInfo(column, types.get(column - 1))
              .setPkHandle(this == PLAIN && column == 1));
    }
    return this == PLAIN
        ? scan.build()
        : scan.addPrimaryColumnIds(1).addPrimaryColumnIds(2).build();
  }

  /**
   * Writes both tables. In lineitem, every fourth row has a newer version in L0, and every
   * twentieth row has another one in the memtable.
   */
  static void fill(KvEngine engine, int rows) {
    PLAIN.write(engine, rows, 1, FIRST_TS);
    LINEITEM.write(engine, rows, 1, FIRST_TS);
    engine.flush();
    engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
    LINEITEM.write(engine, rows, 4, UPDATE_TS);
    engine.flush();
    LINEITEM.write(engine, rows, 20, UPDATE_TS + 1);
  }

  private void write(KvEngine engine, int rows, int step, long firstTs) {
    SplittableRandom random = new SplittableRandom(firstTs);
    for (long row = 0; row < rows; ) {
      WriteBatch batch = engine.newWriteBatch();
      for (int i = 0; i < ROWS_PER_BATCH && row < rows; i++, row += step) {
        long commitTs = firstTs + (row << 18);
        Write write = new Write(WriteType.PUT, commitTs - 50, row(random));
        batch.put(Cf.WRITE, KeyCodec.encode(key(row), commitTs), write.encode());
      }
      engine.write(batch, false);
    }
  }
}
