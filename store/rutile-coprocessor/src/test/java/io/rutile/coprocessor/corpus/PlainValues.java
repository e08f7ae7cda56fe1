package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.type.Vectors;
import io.rutile.coprocessor.vector.Column;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** The corpus's notation for the simple types. */
final class PlainValues {
  private PlainValues() {}

  static final class Int implements CorpusValue {
    @Override
    public void append(EvalContext context, String text, FieldType type, Column column) {
      column.appendLong(text.startsWith("-") ? Long.parseLong(text) : Long.parseUnsignedLong(text));
    }

    @Override
    public String print(Column column, int row, FieldType type) {
      long value = column.longAt(row);
      return type.isUnsigned() ? Long.toUnsignedString(value) : Long.toString(value);
    }
  }

  /** {@code 0.1#3fb999999999999a}. Only the bits are compared. */
  static final class Real implements CorpusValue {
    @Override
    public void append(EvalContext context, String text, FieldType type, Column column) {
      column.appendDouble(Double.longBitsToDouble(HexFormat.fromHexDigitsToLong(normalize(text))));
    }

    @Override
    public String print(Column column, int row, FieldType type) {
      double value = column.doubleAt(row);
      // A response encodes a FLOAT in four bytes.
      return HexFormat.of()
          .toHexDigits(
              Double.doubleToRawLongBits(type.tp() == MysqlType.FLOAT ? (float) value : value));
    }

    @Override
    public String normalize(String text) {
      return text.substring(text.lastIndexOf('#') + 1);
    }
  }

  /** {@code 'a\x0a'}. */
  static final class Bytes implements CorpusValue {
    @Override
    public void append(EvalContext context, String text, FieldType type, Column column) {
      column.appendBytes(unquote(text));
    }

    @Override
    public String print(Column column, int row, FieldType type) {
      return quote(column.bytesAt(row));
    }

    @Override
    public String normalize(String text) {
      return quote(unquote(text));
    }
  }

  /** An argument is the element's number, a result {@code number:'name'}. */
  static final class Enum implements CorpusValue {
    @Override
    public void append(EvalContext context, String text, FieldType type, Column column) {
      int number = Integer.parseInt(text);
      String name = number == 0 ? "" : type.elems().get(number - 1);
      column.appendNamed(number, name.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String print(Column column, int row, FieldType type) {
      return column.longAt(row) + ":" + quote(column.bytesAt(row));
    }
  }

  /** {@code text#hex}. Only the binary encoding is compared. */
  static final class Json implements CorpusValue {
    @Override
    public void append(EvalContext context, String text, FieldType type, Column column) {
      column.appendBytes(HexFormat.of().parseHex(normalize(text)));
    }

    @Override
    public String print(Column column, int row, FieldType type) {
      return HexFormat.of().formatHex(column.bytesAt(row));
    }

    @Override
    public String normalize(String text) {
      return text.substring(text.lastIndexOf('#') + 1);
    }
  }

  /** {@code [1,2.5]}. */
  static final class Vector implements CorpusValue {
    @Override
    public void append(EvalContext context, String text, FieldType type, Column column) {
      String inner = text.substring(1, text.length() - 1);
      String[] numbers = inner.isEmpty() ? new String[0] : inner.split(",");
      ByteBuffer bytes =
          ByteBuffer.allocate(4 + 4 * numbers.length)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putInt(numbers.length);
      for (String number : numbers) {
        bytes.putFloat(Float.parseFloat(number));
      }
      column.appendBytes(bytes.array());
    }

    @Override
    public String print(Column column, int row, FieldType type) {
      byte[] text = Vectors.text(column.bytes(), column.startAt(row), column.endAt(row));
      return new String(text, StandardCharsets.US_ASCII);
    }
  }

  static byte[] unquote(String text) {
    if (text.length() < 2 || !text.startsWith("'") || !text.endsWith("'")) {
      throw new IllegalArgumentException("no quotes: " + text);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int end = text.length() - 1;
    for (int i = 1; i < end; ) {
      int c = text.codePointAt(i);
      if (c != '\\') {
        out.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
        i += Character.charCount(c);
      } else if (text.charAt(i + 1) == 'x') {
        out.write(HexFormat.fromHexDigits(text, i + 2, i + 4));
        i += 4;
      } else {
        out.write(text.charAt(i + 1));
        i += 2;
      }
    }
    return out.toByteArray();
  }

  /** Normalizes a recorded message to the form of {@link #quote}. */
  static String normalizeText(String text) {
    StringBuilder normal = new StringBuilder();
    for (byte b : text.replace("\\\\", "\\x5c").getBytes(StandardCharsets.UTF_8)) {
      normal.append(b >= 0 ? String.valueOf((char) b) : "\\x" + HexFormat.of().toHexDigits(b));
    }
    return normal.toString();
  }

  /** The canonical form of a byte string: everything except plain ASCII becomes {@code \xHH}. */
  static String quote(byte[] bytes) {
    StringBuilder text = new StringBuilder("'");
    for (byte b : bytes) {
      if (b >= ' ' && b < 127 && b != '\'' && b != '\\') {
        text.append((char) b);
      } else {
        text.append("\\x").append(HexFormat.of().toHexDigits(b));
      }
    }
    return text.append("'").toString();
  }
}
