package io.rutile.coprocessor.type;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * Formats JSON as MySQL does: {@code {"a": [1, 2.0]}}. Dates and times become strings with six
 * fractional digits, and opaque values become Base64 strings with their type.
 */
final class JsonPrinter {
  /** The low bits of a chunk-encoded time, which hold its fsp and type. */
  static final int TIME_TYPE_BITS = 4;

  private static final int DATE_BITS = 0b111;
  private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

  /** A number with more integer digits than this is printed with an exponent. */
  private static final int MAX_PLAIN_DIGITS = 16;

  /** A number with this many zeros after the point is printed with an exponent. */
  private static final int MAX_PLAIN_ZEROS = 5;

  private final ByteWriter out = new ByteWriter();

  private JsonPrinter() {}

  static byte[] print(Json json) {
    JsonPrinter printer = new JsonPrinter();
    printer.writeValue(json);
    return printer.out.toByteArray();
  }

  private void writeValue(Json json) {
    switch (json.type()) {
      case LITERAL -> writeAscii(json.isNull() ? "null" : json.booleanValue() ? "true" : "false");
      case INTEGER -> writeAscii(Long.toString(json.longValue()));
      case UNSIGNED -> writeAscii(Long.toUnsignedString(json.longValue()));
      case DOUBLE -> writeAscii(formatDouble(json.doubleValue()));
      case STRING -> writeString(json.data(), json.stringStart(), json.end());
      case ARRAY -> writeArray(json);
      case OBJECT -> writeObject(json);
      case OPAQUE -> writeOpaque(json);
      case DATE, DATETIME, TIMESTAMP -> writeTime(json.longValue());
      case TIME -> writeDuration(json.durationNanos());
    }
  }

  private void writeArray(Json json) {
    String separator = "[";
    for (Json.Members members = json.members(); members.next(); separator = ", ") {
      writeAscii(separator);
      writeValue(members.value());
    }
    writeAscii(json.count() == 0 ? "[]" : "]");
  }

  private void writeObject(Json json) {
    String separator = "{";
    for (Json.Members members = json.members(); members.next(); separator = ", ") {
      writeAscii(separator);
      writeString(json.data(), members.keyStart(), members.keyEnd());
      writeAscii(": ");
      writeValue(members.value());
    }
    writeAscii(json.count() == 0 ? "{}" : "}");
  }

  private void writeString(byte[] data, int from, int to) {
    if (!Utf8.isValid(data, from, to)) {
      throw new EvalException(EvalException.UNKNOWN, "A string in a JSON document is not UTF-8");
    }
    out.writeByte('"');
    int runStart = from;
    for (int pos = from; pos < to; pos++) {
      byte b = data[pos];
      if (b >= ' ' && b != '"' && b != '\\' || b < 0) {
        continue;
      }
      out.write(data, runStart, pos - runStart);
      runStart = pos + 1;
      writeEscaped(b);
    }
    out.write(data, runStart, to - runStart);
    out.writeByte('"');
  }

  private void writeEscaped(byte b) {
    out.writeByte('\\');
    switch (b) {
      case '"', '\\' -> out.writeByte(b);
      case '\b' -> out.writeByte('b');
      case '\f' -> out.writeByte('f');
      case '\n' -> out.writeByte('n');
      case '\r' -> out.writeByte('r');
      case '\t' -> out.writeByte('t');
      default -> {
        writeAscii("u00");
        out.writeByte(HEX[b >> 4]).writeByte(HEX[b & 0xF]);
      }
    }
  }

  private void writeOpaque(Json json) {
    writeAscii("\"base64:type" + json.opaqueType() + ":");
    out.write(Base64.getEncoder().encode(json.stringBytes()));
    out.writeByte('"');
  }

  /** Writes a chunk-encoded time. See {@link Times} for the bit layout. */
  private void writeTime(long chunk) {
    out.writeByte('"');
    writePadded(chunk >>> 50, 4);
    out.writeByte('-');
    writePadded(chunk >>> 46 & 0xF, 2);
    out.writeByte('-');
    writePadded(chunk >>> 41 & 0x1F, 2);
    if ((chunk >>> 1 & 0b111) != DATE_BITS) {
      out.writeByte(' ');
      writePadded(chunk >>> 36 & 0x1F, 2);
      out.writeByte(':');
      writePadded(chunk >>> 30 & 0x3F, 2);
      out.writeByte(':');
      writePadded(chunk >>> 24 & 0x3F, 2);
      out.writeByte('.');
      writePadded(chunk >>> TIME_TYPE_BITS & 0xFFFFF, 6);
    }
    out.writeByte('"');
  }

  private void writeDuration(long nanos) {
    writeAscii(nanos < 0 ? "\"-" : "\"");
    long micros = Math.abs(nanos / 1000);
    long seconds = micros / 1_000_000;
    writePadded(seconds / 3600, 2);
    out.writeByte(':');
    writePadded(seconds / 60 % 60, 2);
    out.writeByte(':');
    writePadded(seconds % 60, 2);
    out.writeByte('.');
    writePadded(micros % 1_000_000, 6);
    out.writeByte('"');
  }

  private void writePadded(long number, int digits) {
    String text = Long.toString(number);
    for (int i = text.length(); i < digits; i++) {
      out.writeByte('0');
    }
    writeAscii(text);
  }

  private void writeAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      out.writeByte(text.charAt(i));
    }
  }

  /**
   * The shortest decimal that reads back as the same number: {@code 1.0}, {@code 0.00001}, {@code
   * 1e-6}, {@code 1e16}.
   */
  static String formatDouble(double value) {
    if (Double.isNaN(value) || Double.isInfinite(value)) {
      return "null";
    }
    if (value == 0) {
      return 1 / value < 0 ? "-0.0" : "0.0";
    }
    BigDecimal shortest = ShortestDecimal.halfEven(Math.abs(value));
    String digits = shortest.unscaledValue().toString();
    int length = digits.length();
    int point = length - shortest.scale();
    StringBuilder text = new StringBuilder(32);
    if (value < 0) {
      text.append('-');
    }
    if (point > MAX_PLAIN_DIGITS || point <= -MAX_PLAIN_ZEROS) {
      text.append(digits, 0, 1);
      if (length > 1) {
        text.append('.').append(digits, 1, length);
      }
      text.append('e').append(point - 1);
    } else if (point <= 0) {
      text.append("0.").repeat('0', -point).append(digits);
    } else if (length <= point) {
      text.append(digits).repeat('0', point - length).append(".0");
    } else {
      text.append(digits, 0, point).append('.').append(digits, point, length);
    }
    return text.toString();
  }
}
