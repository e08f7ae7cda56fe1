package io.rutile.coprocessor.corpus;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.coprocessor.codec.Datums;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.proto.tipb.Chunk;
import io.rutile.proto.tipb.EncodeType;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Formats the rows of a response for comparison: each cell in hex, or as NULL. */
final class ResponseRows {
  private ResponseRows() {}

  static List<String> of(List<Chunk> chunks, EncodeType encoding, List<FieldType> types) {
    List<String> rows = new ArrayList<>();
    for (Chunk chunk : chunks) {
      ByteReader in = new ByteReader(chunk.getRowsData().toByteArray());
      if (encoding == EncodeType.TypeChunk) {
        readChunk(in, types, rows);
      } else {
        readDatums(in, types.size(), rows);
      }
    }
    return rows;
  }

  private static void readDatums(ByteReader in, int columns, List<String> rows) {
    while (in.hasRemaining()) {
      StringBuilder row = new StringBuilder();
      for (int i = 0; i < columns; i++) {
        int start = in.position();
        Datums.skip(in);
        append(row, in.array(), start, in.position());
      }
      rows.add(row.toString());
    }
  }

  private static void readChunk(ByteReader in, List<FieldType> types, List<String> rows) {
    List<StringBuilder> texts = new ArrayList<>();
    for (FieldType type : types) {
      int count = Integer.reverseBytes(in.readInt());
      boolean nulls = in.readInt() != 0;
      byte[] bitmap = nulls ? in.readBytes((count + 7) / 8) : new byte[0];
      while (texts.size() < count) {
        texts.add(new StringBuilder());
      }
      int size = fixedSize(type);
      long[] ends = new long[count + 1];
      for (int row = 0; row <= count; row++) {
        ends[row] = size == 0 ? Long.reverseBytes(in.readLong()) : (long) row * size;
      }
      int start = in.position();
      for (int row = 0; row < count; row++) {
        if (nulls && (bitmap[row / 8] >> (row % 8) & 1) == 0) {
          texts.get(row).append("NULL ");
        } else {
          append(texts.get(row), in.array(), start + (int) ends[row], start + (int) ends[row + 1]);
        }
      }
      in.skip((int) ends[count]);
    }
    texts.forEach(text -> rows.add(text.toString()));
  }

  private static int fixedSize(FieldType type) {
    return switch (type.evalType()) {
      case INT -> type.tp() == MysqlType.BIT ? 0 : Long.BYTES;
      case REAL -> type.tp() == MysqlType.FLOAT ? Float.BYTES : Double.BYTES;
      case DECIMAL -> 40;
      case DATETIME, DURATION -> Long.BYTES;
      default -> 0;
    };
  }

  private static void append(StringBuilder row, byte[] bytes, int from, int to) {
    row.append(HexFormat.of().formatHex(bytes, from, to)).append(' ');
  }
}
