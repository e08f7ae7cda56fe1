package io.rutile.bench.copr;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.DecimalCodec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Writes rows and their values in TiDB's row format 2. */
public final class PackedRows {
  private static final int VERSION = 128;
  private static final int HEADER_BYTES = 6;
  private static final int DATE_SHIFT = 41;

  private PackedRows() {}

  /** Returns a row whose columns have consecutive IDs, none of them NULL. */
  public static byte[] row(int firstId, byte[]... values) {
    int valueBytes = Arrays.stream(values).mapToInt(value -> value.length).sum();
    ByteBuffer row =
        ByteBuffer.allocate(HEADER_BYTES + 3 * values.length + valueBytes)
            .order(ByteOrder.LITTLE_ENDIAN);
    row.put((byte) VERSION).put((byte) 0).putShort((short) values.length).putShort((short) 0);
    for (int i = 0; i < values.length; i++) {
      row.put((byte) (firstId + i));
    }
    int end = 0;
    for (byte[] value : values) {
      end += value.length;
      row.putShort((short) end);
    }
    for (byte[] value : values) {
      row.put(value);
    }
    return row.array();
  }

  public static byte[] integer(long value, int bytes) {
    ByteBuffer buffer =
        ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).putLong(value);
    return Arrays.copyOf(buffer.array(), bytes);
  }

  static byte[] decimal(String value) {
    ByteWriter out = new ByteWriter();
    DecimalCodec.write(Decimal.parse(value), out);
    return out.toByteArray();
  }

  /** Returns a date in TiDB's packed form. */
  static long packDate(int year, int month, int day) {
    return (year * 13L + month << 5 | day) << DATE_SHIFT;
  }

  static byte[] randomDate(SplittableRandom random, int firstYear, int years) {
    int year = firstYear + random.nextInt(years);
    return integer(packDate(year, random.nextInt(1, 13), random.nextInt(1, 29)), Long.BYTES);
  }

  static byte[] randomText(SplittableRandom random, int length) {
    byte[] text = new byte[length];
    for (int i = 0; i < length; i++) {
      text[i] = (byte) random.nextInt('a', 'z' + 1);
    }
    return text;
  }
}
