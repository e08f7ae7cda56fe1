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
    printer.value(json);
    return printer.out.toByteArray();
  }

  private void value(Json json) {
    switch (json.type()) {
      case LITERAL -> ascii(json.isNull() ? "null" : json.booleanValue() ? "true" : "false");
      case INTEGER -> ascii(Long.toString(json.longValue()));
      case UNSIGNED -> ascii(Long.toUnsignedString(json.longValue()));
      case DOUBLE -> ascii(number(json.doubleValue()));
      case STRING -> string(json.data(), json.stringStart(), json.end());
      case ARRAY -> array(json);
      case OBJECT -> object(json);
      case OPAQUE -> opaque(json);
      case DATE, DATETIME, TIMESTAMP -> time(json.longValue());
      case TIME -> duration(json.durationNanos());
    }
  }

  private void array(Json json) {
    String separator = "[";
    for (Json.Members members = json.members(); members.next(); separator = ", ") {
      ascii(separator);
      value(members.value());
    }
    ascii(json.count() == 0 ? "[]" : "]");
  }

  private void object(Json json) {
    String separator = "{";
    for (Json.Members members = json.members(); members.next(); separator = ", ") {
      ascii(separator);
      string(json.data(), members.keyStart(), members.keyEnd());
      ascii(": ");
      value(members.value());
    }
    ascii(json.count() == 0 ? "{}" : "}");
  }

  private void string(byte[] data, int from, int to) {
    if (!Utf8.isValid(data, from, to)) {
      throw new EvalException(EvalException.UNKNOWN, "A string in a JSON document is not UTF-8");
    }
    out.writeByte('"');
    int plain = from;
    for (int at = from; at < to; at++) {
      byte b = data[at];
      if (b >= ' ' && b != '"' && b != '\\' || b < 0) {
        continue;
      }
      out.write(data, plain, at - plain);
      plain = at + 1;
      escaped(b);
    }
    out.write(data, plain, to - plain);
    out.writeByte('"');
  }

  private void escaped(byte b) {
    out.writeByte('\\');
    switch (b) {
      case '"', '\\' -> out.writeByte(b);
      case '\b' -> out.writeByte('b');
      case '\f' -> out.writeByte('f');
      case '\n' -> out.writeByte('n');
      case '\r' -> out.writeByte('r');
      case '\t' -> out.writeByte('t');
      default -> {
        ascii("u00");
        out.writeByte(HEX[b >> 4]).writeByte(HEX[b & 0xF]);
      }
    }
  }

  private void opaque(Json json) {
    ascii("\"base64:type" + json.opaqueType() + ":");
    out.write(Base64.getEncoder().encode(json.stringBytes()));
    out.writeByte('"');
  }

  /** Year 14 bits, month 4, day 5, hour 5, minute 6, second 6, microsecond 20, type 4. */
  private void time(long chunk) {
    out.writeByte('"');
    padded(chunk >>> 50, 4);
    out.writeByte('-');
    padded(chunk >>> 46 & 0xF, 2);
    out.writeByte('-');
    padded(chunk >>> 41 & 0x1F, 2);
    if ((chunk >>> 1 & 0b111) != DATE_BITS) {
      out.writeByte(' ');
      padded(chunk >>> 36 & 0x1F, 2);
      out.writeByte(':');
      padded(chunk >>> 30 & 0x3F, 2);
      out.writeByte(':');
      padded(chunk >>> 24 & 0x3F, 2);
      out.writeByte('.');
      padded(chunk >>> TIME_TYPE_BITS & 0xFFFFF, 6);
    }
    out.writeByte('"');
  }

  private void duration(long nanos) {
    ascii(nanos < 0 ? "\"-" : "\"");
    long micros = Math.abs(nanos / 1000);
    long seconds = micros / 1_000_000;
    padded(seconds / 3600, 2);
    out.writeByte(':');
    padded(seconds / 60 % 60, 2);
    out.writeByte(':');
    padded(seconds % 60, 2);
    out.writeByte('.');
    padded(micros % 1_000_000, 6);
    out.writeByte('"');
  }

  private void padded(long number, int digits) {
    String text = Long.toString(number);
    for (int i = text.length(); i < digits; i++) {
      out.writeByte('0');
    }
    ascii(text);
  }

  private void ascii(String text) {
    for (int i = 0; i < text.length(); i++) {
      out.writeByte(text.charAt(i));
    }
  }

  /**
   * The shortest decimal that reads back as the same number: {@code 1.0}, {@code 0.00001}, {@code
   * 1e-6}, {@code 1e16}.
   */
  static String number(double value) {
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
