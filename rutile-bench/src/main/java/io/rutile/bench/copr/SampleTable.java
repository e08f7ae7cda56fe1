package io.rutile.bench.copr;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * A table as TiDB stores it, in row format 2: its key, a random bigint, a group of 10, a group of
 * 100,000, a double below 1, texts of 10 and 33 characters, a day.
 */
final class SampleTable {
  static final long TABLE_ID = 77;
  static final int COLUMNS = 8;
  static final long READ_TS = 480_000_000_000_000_000L;

  private static final long FIRST_TS = 460_000_000_000_000_000L;
  private static final int ROWS_AT_ONCE = 1000;
  private static final int PREFIX_BYTES = 11;
  private static final int VERSION = 128;
  private static final int DATE_SHIFT = 41;

  private SampleTable() {}

  /** The table's first row key, and the end of all its row keys. */
  static byte[] start() {
    return key(Long.MIN_VALUE);
  }

  static byte[] end() {
    return Bytes.prefixEnd(Arrays.copyOf(start(), PREFIX_BYTES));
  }

  static byte[] key(long handle) {
    return ByteBuffer.allocate(19)
        .put((byte) 't')
        .putLong(TABLE_ID ^ Long.MIN_VALUE)
        .put((byte) '_')
        .put((byte) 'r')
        .putLong(handle ^ Long.MIN_VALUE)
        .array();
  }

  /** Writes rows 0 to {@code rows}, one version each, and compacts them. */
  static void fill(KvEngine engine, int rows) {
    SplittableRandom random = new SplittableRandom(5);
    for (int row = 0; row < rows; ) {
      WriteBatch batch = engine.newWriteBatch();
      for (int i = 0; i < ROWS_AT_ONCE && row < rows; i++, row++) {
        long committed = FIRST_TS + (long) row * (1 << 18);
        Write write = new Write(WriteType.PUT, committed - 50, row(random));
        batch.put(Cf.WRITE, KeyCodec.encode(key(row), committed), write.encode());
      }
      engine.write(batch, false);
    }
    engine.flush(Cf.WRITE);
    engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
  }

  static byte[] row(SplittableRandom random) {
    ByteBuffer values = ByteBuffer.allocate(128).order(ByteOrder.LITTLE_ENDIAN);
    short[] ends = new short[COLUMNS - 1];
    ends[0] = (short) values.putLong(random.nextLong()).position();
    ends[1] = (short) values.put((byte) random.nextInt(10)).position();
    ends[2] = (short) values.putInt(random.nextInt(100_000)).position();
    long comparable = Numbers.doubleToComparable(random.nextDouble());
    ends[3] = (short) values.putLong(Long.reverseBytes(comparable)).position();
    ends[4] = (short) values.put(text(random, 10)).position();
    ends[5] = (short) values.put(text(random, 33)).position();
    long day =
        (2020 + random.nextInt(6)) * 13L + random.nextInt(1, 13) << 5 | random.nextInt(1, 29);
    ends[6] = (short) values.putLong(day << DATE_SHIFT).position();
    int length = 6 + ends.length + 2 * ends.length + values.position();
    ByteBuffer row = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    row.put((byte) VERSION).put((byte) 0).putShort((short) ends.length).putShort((short) 0);
    for (int id = 2; id <= COLUMNS; id++) {
      row.put((byte) id);
    }
    for (short end : ends) {
      row.putShort(end);
    }
    return row.put(values.array(), 0, values.position()).array();
  }

  private static byte[] text(SplittableRandom random, int length) {
    byte[] text = new byte[length];
    for (int i = 0; i < length; i++) {
      text[i] = (byte) random.nextInt('a', 'z' + 1);
    }
    return text;
  }
}
