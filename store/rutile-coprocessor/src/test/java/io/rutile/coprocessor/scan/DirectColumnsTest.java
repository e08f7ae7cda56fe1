package io.rutile.coprocessor.scan;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.OffHeapBuffer;
import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.codec.TableKeys;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.DecimalCodec;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ColumnInfo;
import io.rutile.proto.tipb.TableScan;
import io.rutile.txn.mvcc.RowBlock;
import io.rutile.txn.mvcc.RowsInPlace;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks direct decoding against {@link TableRows} on the same rows. */
class DirectColumnsTest {
  private static final int TABLE = 7;
  private static final int BYTES = 1;
  private static final int INT = 3;
  private static final int UINT = 4;
  private static final int VAR_INT = 8;
  private static final EvalContext CONTEXT = new EvalContext(0, 0, ZoneOffset.UTC, 4, 64);

  /** The handle, signed and unsigned integers, a double, a string, a decimal, and a default. */
  private static final List<ColumnInfo> COLUMNS =
      List.of(
          column(1, MysqlType.LONG_LONG).setPkHandle(true).build(),
          column(2, MysqlType.LONG_LONG).build(),
          column(3, MysqlType.LONG).setFlag(MysqlType.UNSIGNED_FLAG).build(),
          column(4, MysqlType.DOUBLE).build(),
          column(5, MysqlType.VARCHAR).build(),
          column(8, MysqlType.NEW_DECIMAL).build(),
          column(6, MysqlType.LONG_LONG)
              .setDefaultVal(
                  ByteString.copyFrom(
                      new ByteWriter().writeByte(VAR_INT).writeSignedVarint(77).toByteArray()))
              .build());

  private static ColumnInfo.Builder column(int id, int type) {
    return ColumnInfo.newBuilder().setColumnId(id).setTp(type).setColumnLen(-1).setCollation(63);
  }

  private record Row(byte[] key, byte[] value) {}

  @Seeds(8)
  void decodesTheSameValuesAsTableRows(long seed) {
    Random random = new Random(seed);
    List<ColumnInfo> columns = new ArrayList<>(COLUMNS);
    Collections.shuffle(columns, random);
    columns = columns.subList(0, 1 + random.nextInt(COLUMNS.size()));
    compare(TableScan.newBuilder().setTableId(TABLE).addAllColumns(columns).build(), random);
  }

  @Seeds(40)
  void readsColumnsOfClusteredKeys(long seed) {
    Random random = new Random(seed);
    List<ColumnInfo> columns = new ArrayList<>(COLUMNS.subList(1, COLUMNS.size()));
    Collections.shuffle(columns, random);
    List<Long> primary = new ArrayList<>(List.of(2L, 3L, 5L, 6L, 9L, 10L, 11L));
    Collections.shuffle(primary, random);
    compare(
        TableScan.newBuilder()
            .setTableId(TABLE)
            .addAllColumns(columns.subList(0, random.nextInt(1, 5)))
            .addAllPrimaryColumnIds(primary.subList(0, 1 + random.nextInt(primary.size())))
            .build(),
        random);
  }

  private static Row withClusteredKey(Row row, TableScan scan, Random random) {
    ByteWriter key = new ByteWriter().write(row.key(), 0, row.key().length - Long.BYTES);
    for (long id : scan.getPrimaryColumnIdsList()) {
      if (id == 5) {
        key.writeByte(BYTES).write(KeyCodec.encode(value(random, 5)));
      } else {
        key.writeByte(id == 3 ? UINT : INT).writeLong(random.nextLong());
      }
    }
    return new Row(key.toByteArray(), row.value());
  }

  private static void compare(TableScan scan, Random random) {
    List<ColumnInfo> columns = scan.getColumnsList();
    int keyspaceBytes = random.nextBoolean() ? 0 : 4;
    TableRows reader = new TableRows(scan, keyspaceBytes);
    DirectColumns direct =
        Objects.requireNonNull(new TableRows(scan, keyspaceBytes).createDirectColumns(CONTEXT));
    for (int round = 0; round < 20; round++) {
      List<Row> rows = rows(random, keyspaceBytes, reader.isKeyOnly());
      if (scan.getPrimaryColumnIdsCount() > 0) {
        rows.replaceAll(row -> withClusteredKey(row, scan, random));
      }
      RowBlock block = new RowBlock();
      rows.forEach(row -> block.add(row.key(), row.value(), 5));
      reader.locate(block);
      direct.clear();
      add(direct, rows, random);
      assertThat(direct.size()).isEqualTo(rows.size());
      assertThat(direct.storedBytes()).isEqualTo(block.storedBytes());
      assertThat(direct.lastKey()).isEqualTo(block.lastKey());
      for (int i = 0; i < columns.size(); i++) {
        Column expected = Column.of(reader.schema().get(i).evalType());
        int[] all = java.util.stream.IntStream.range(0, rows.size()).toArray();
        reader.columns().read(CONTEXT, i, all, all.length, expected);
        assertThat(datums(reader, i, direct.column(i), rows.size()))
            .as("column %s", columns.get(i).getColumnId())
            .isEqualTo(datums(reader, i, expected, rows.size()));
      }
    }
  }

  private static List<String> datums(TableRows reader, int column, Column values, int rows) {
    List<String> datums = new ArrayList<>();
    for (int row = 0; row < rows; row++) {
      ByteWriter out = new ByteWriter();
      Datums.write(CONTEXT, reader.schema().get(column), values, row, out);
      datums.add(Arrays.toString(out.toByteArray()));
    }
    return datums;
  }

  /** Adds the rows in batches, as a scan does, or one by one, as a lookup does. */
  private static void add(DirectColumns direct, List<Row> rows, Random random) {
    for (int from = 0; from < rows.size(); ) {
      int to = Math.min(rows.size(), from + random.nextInt(1, 40));
      if (random.nextInt(4) == 0) {
        rows.subList(from, to).forEach(row -> direct.add(row.key(), row.value(), 5));
      } else {
        addInPlace(direct, rows.subList(from, to));
      }
      from = to;
    }
  }

  private static void addInPlace(DirectColumns direct, List<Row> rows) {
    RowsInPlace inPlace = new RowsInPlace();
    inPlace.clear(rows.size());
    List<OffHeapBuffer> buffers = new ArrayList<>();
    for (Row row : rows) {
      OffHeapBuffer key = new OffHeapBuffer();
      OffHeapBuffer value = new OffHeapBuffer();
      buffers.add(key);
      buffers.add(value);
      byte[] encoded = KeyCodec.encode(row.key());
      inPlace.add(key.set(encoded), encoded.length, value.set(row.value()), row.value().length, 5);
    }
    direct.add(inPlace);
    buffers.forEach(OffHeapBuffer::close);
  }

  private static List<Row> rows(Random random, int keyspaceBytes, boolean keyOnly) {
    List<Row> rows = new ArrayList<>();
    long handle = random.nextLong(-300, 300);
    Map<Integer, byte[]> values = values(random);
    boolean big = false;
    for (int i = random.nextInt(1, 300); i > 0; i--) {
      handle += random.nextLong(1, 1L << random.nextInt(1, 40));
      if (random.nextInt(10) == 0) {
        values = values(random);
        big = random.nextInt(4) == 0;
      }
      values.replaceAll((id, old) -> old.length == 0 ? old : value(random, id));
      byte[] key = Bytes.concat(new byte[keyspaceBytes], TableKeys.recordKey(TABLE, handle));
      byte[] value = random.nextInt(50) == 0 ? rowV1(random) : rowV2(values, big);
      rows.add(new Row(key, keyOnly ? Bytes.EMPTY : value));
    }
    return rows;
  }

  /** Values for a random subset of columns, including an unrequested one. Empty means NULL. */
  private static Map<Integer, byte[]> values(Random random) {
    Map<Integer, byte[]> values = new TreeMap<>();
    for (int id = 2; id <= 8; id++) {
      if (random.nextInt(5) > 0) {
        values.put(id, random.nextInt(6) == 0 ? Bytes.EMPTY : value(random, id));
      }
    }
    return values;
  }

  private static byte[] value(Random random, int id) {
    if (id == 4) {
      return Numbers.longBytes(Numbers.doubleToComparable(random.nextGaussian()));
    }
    if (id == 8) {
      ByteWriter out = new ByteWriter();
      DecimalCodec.write(Decimal.of(random.nextLong() >> random.nextInt(Long.SIZE)), out);
      return out.toByteArray();
    }
    byte[] bytes = new byte[id == 5 ? random.nextInt(1, 40) : 1 << random.nextInt(4)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static byte[] rowV2(Map<Integer, byte[]> values, boolean big) {
    List<Integer> nonNullIds =
        values.keySet().stream().filter(id -> values.get(id).length > 0).toList();
    List<Integer> nulls = values.keySet().stream().filter(id -> !nonNullIds.contains(id)).toList();
    ByteBuffer out = ByteBuffer.allocate(1000).order(ByteOrder.LITTLE_ENDIAN);
    out.put((byte) 128).put((byte) (big ? 1 : 0));
    out.putShort((short) nonNullIds.size()).putShort((short) nulls.size());
    nonNullIds.forEach(id -> writeNumber(out, id, big, 1));
    nulls.forEach(id -> writeNumber(out, id, big, 1));
    int end = 0;
    for (int id : nonNullIds) {
      end += length(values.get(id));
      writeNumber(out, end, big, 2);
    }
    nonNullIds.forEach(id -> out.put(values.get(id)));
    return Arrays.copyOf(out.array(), out.position());
  }

  private static int length(byte @Nullable [] value) {
    return value == null ? 0 : value.length;
  }

  private static void writeNumber(ByteBuffer out, int number, boolean big, int smallBytes) {
    if (big) {
      out.putInt(number);
    } else if (smallBytes == 2) {
      out.putShort((short) number);
    } else {
      out.put((byte) number);
    }
  }

  /** A row in format v1. */
  private static byte[] rowV1(Random random) {
    ByteWriter out = new ByteWriter();
    out.writeByte(VAR_INT).writeSignedVarint(2);
    out.writeByte(VAR_INT).writeSignedVarint(random.nextInt());
    return out.toByteArray();
  }

  @Test
  void rejectsTheSameRowsAsTableRows() {
    TableScan scan =
        TableScan.newBuilder().addColumns(COLUMNS.get(1)).addColumns(COLUMNS.get(3)).build();
    Row good = new Row(TableKeys.recordKey(TABLE, 1), rowV2(Map.of(2, new byte[8]), false));
    for (Row bad :
        List.of(
            new Row(good.key(), rowV2(Map.of(2, new byte[3]), false)),
            new Row(good.key(), rowV2(Map.of(4, new byte[7]), false)),
            new Row(good.key(), Arrays.copyOf(good.value(), 12)),
            new Row(good.key(), new byte[] {(byte) 128, 0, 9}),
            new Row("t1234567_i12345678".getBytes(US_ASCII), good.value()))) {
      DirectColumns direct =
          Objects.requireNonNull(new TableRows(scan, 0).createDirectColumns(CONTEXT));
      direct.add(good.key(), good.value(), 5);
      Throwable expectedError = catchThrowable(() -> decodeWithTableRows(scan, bad));
      assertThatThrownBy(() -> direct.add(bad.key(), bad.value(), 5))
          .isInstanceOf(expectedError.getClass())
          .hasMessage(expectedError.getMessage());
      assertThat(direct.size()).isEqualTo(1);

      direct.clear();
      assertThatThrownBy(() -> addInPlace(direct, List.of(good, good, bad)))
          .hasMessage(expectedError.getMessage());
      assertThat(direct.size()).as("rows before the corrupt one").isEqualTo(2);
    }
  }

  private static void decodeWithTableRows(TableScan scan, Row row) {
    TableRows reader = new TableRows(scan, 0);
    RowBlock block = new RowBlock();
    block.add(row.key(), row.value(), 5);
    reader.locate(block);
    for (int column = 0; column < reader.schema().size(); column++) {
      Column into = Column.of(reader.schema().get(column).evalType());
      reader.columns().read(CONTEXT, column, new int[] {0}, 1, into);
    }
  }

  @Test
  void leavesUnsupportedScansToTableRows() {
    TableScan date = TableScan.newBuilder().addColumns(column(2, MysqlType.DATE)).build();
    assertThat(new TableRows(date, 0).createDirectColumns(CONTEXT)).isNull();
    TableScan wideScan =
        TableScan.newBuilder().addAllColumns(COLUMNS).addAllColumns(COLUMNS).build();
    assertThat(new TableRows(wideScan, 0).createDirectColumns(CONTEXT)).isNull();
  }
}
