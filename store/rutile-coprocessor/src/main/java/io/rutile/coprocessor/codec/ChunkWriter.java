package io.rutile.coprocessor.codec;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.type.DecimalCodec;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.vector.Column;

/**
 * Writes columns in TiDB's chunk encoding, which is little-endian:
 *
 * <pre>
 * row count (4) | NULL count (4) | null bitmap, if there are NULLs (0 means NULL)
 * | for variable-length types: row count + 1 offsets (8 each) | values
 * </pre>
 */
public final class ChunkWriter {
  private static final int DECIMAL_BYTES = DecimalCodec.CHUNK_SIZE;

  private ChunkWriter() {}

  /** Writes the column's first {@code rows} values. */
  public static void write(FieldType type, Column column, int rows, ByteWriter out) {
    int nulls = countNulls(column, rows);
    writeInt32(out, rows);
    writeInt32(out, nulls);
    if (nulls > 0) {
      writeNulls(column, rows, out);
    }
    switch (column.type()) {
      case INT -> {
        if (type.tp() == MysqlType.BIT) {
          writeBits(type, column, rows, out);
        } else {
          writeLongs(column, rows, out);
        }
      }
      case DATETIME -> writeLongs(column, rows, out);
      case DURATION -> {
        for (int row = 0; row < rows; row++) {
          writeInt64(out, column.isNull(row) ? 0 : Durations.nanos(column.longAt(row)));
        }
      }
      case REAL -> writeReals(type, column, rows, out);
      case DECIMAL -> writeDecimals(column, rows, out);
      case BYTES, JSON, VECTOR -> writeBytes(column, rows, out);
      case ENUM -> writeEnums(column, rows, out);
      case SET -> throw Datums.invalid("Unsupported type: Set");
    }
  }

  private static int countNulls(Column column, int rows) {
    int nulls = 0;
    for (int row = 0; row < rows; row++) {
      nulls += column.isNull(row) ? 1 : 0;
    }
    return nulls;
  }

  private static void writeNulls(Column column, int rows, ByteWriter out) {
    for (int from = 0; from < rows; from += Byte.SIZE) {
      int bits = 0;
      for (int row = from; row < Math.min(rows, from + Byte.SIZE); row++) {
        bits |= column.isNull(row) ? 0 : 1 << (row - from);
      }
      out.writeByte(bits);
    }
  }

  private static void writeLongs(Column column, int rows, ByteWriter out) {
    int pos = out.reserve(rows * Long.BYTES);
    byte[] bytes = out.array();
    for (int row = 0; row < rows; row++, pos += Long.BYTES) {
      putInt64(bytes, pos, column.isNull(row) ? 0 : column.longAt(row));
    }
  }

  /** A BIT is written as a big-endian string, just long enough for its declared width. */
  private static void writeBits(FieldType type, Column column, int rows, ByteWriter out) {
    int unusedBytes = Math.clamp((Long.SIZE - type.flen()) / Byte.SIZE, 0, Long.BYTES);
    int length = Long.BYTES - unusedBytes;
    long end = 0;
    writeInt64(out, 0);
    for (int row = 0; row < rows; row++) {
      end += column.isNull(row) ? 0 : length;
      writeInt64(out, end);
    }
    for (int row = 0; row < rows; row++) {
      if (!column.isNull(row)) {
        for (int i = length - 1; i >= 0; i--) {
          out.writeByte((int) (column.longAt(row) >>> (i * Byte.SIZE)));
        }
      }
    }
  }

  private static void writeReals(FieldType type, Column column, int rows, ByteWriter out) {
    boolean singlePrecision = type.tp() == MysqlType.FLOAT;
    for (int row = 0; row < rows; row++) {
      double value = column.isNull(row) ? 0 : column.doubleAt(row);
      if (singlePrecision) {
        writeInt32(out, Float.floatToRawIntBits((float) value));
      } else {
        writeInt64(out, Double.doubleToRawLongBits(value));
      }
    }
  }

  private static void writeDecimals(Column column, int rows, ByteWriter out) {
    for (int row = 0; row < rows; row++) {
      if (column.isNull(row)) {
        for (int i = 0; i < DECIMAL_BYTES; i += Long.BYTES) {
          out.writeLong(0);
        }
      } else {
        DecimalCodec.writeChunk(column.decimalAt(row), out);
      }
    }
  }

  private static void writeBytes(Column column, int rows, ByteWriter out) {
    int pos = out.reserve((rows + 1) * Long.BYTES);
    byte[] bytes = out.array();
    long end = 0;
    putInt64(bytes, pos, 0);
    for (int row = 0; row < rows; row++) {
      pos += Long.BYTES;
      end += column.isNull(row) ? 0 : column.endAt(row) - column.startAt(row);
      putInt64(bytes, pos, end);
    }
    if (!column.isConstant() && rows > 0 && column.endAt(rows - 1) - column.startAt(0) == end) {
      // The values are already contiguous.
      out.write(column.bytes(), column.startAt(0), (int) end);
      return;
    }
    for (int row = 0; row < rows; row++) {
      writeBytesAt(column, row, out);
    }
  }

  private static void writeBytesAt(Column column, int row, ByteWriter out) {
    if (!column.isNull(row)) {
      int start = column.startAt(row);
      out.write(column.bytes(), start, column.endAt(row) - start);
    }
  }

  /** Writes each ENUM as its element number (8 bytes) followed by its name. */
  private static void writeEnums(Column column, int rows, ByteWriter out) {
    long end = 0;
    writeInt64(out, 0);
    for (int row = 0; row < rows; row++) {
      end += column.isNull(row) ? 0 : Long.BYTES + column.endAt(row) - column.startAt(row);
      writeInt64(out, end);
    }
    for (int row = 0; row < rows; row++) {
      if (!column.isNull(row)) {
        writeInt64(out, column.longAt(row));
        writeBytesAt(column, row, out);
      }
    }
  }

  private static void writeInt32(ByteWriter out, int value) {
    out.writeInt(Integer.reverseBytes(value));
  }

  private static void putInt64(byte[] bytes, int pos, long value) {
    Numbers.putLong(bytes, pos, Long.reverseBytes(value));
  }

  private static void writeInt64(ByteWriter out, long value) {
    out.writeLong(Long.reverseBytes(value));
  }
}
