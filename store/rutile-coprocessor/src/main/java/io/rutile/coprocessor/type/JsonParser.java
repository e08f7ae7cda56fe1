package io.rutile.coprocessor.type;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;

/**
 * Parses JSON text as TiKV does. The last bit of an inexact number depends on how it is computed,
 * and the binary encoding exposes that bit. So {@link #scaled} uses the same method: a 64-bit
 * significand, with further digits dropped, multiplied or divided by one power of ten.
 */
final class JsonParser {
  /** The maximum nesting depth, as in TiKV. */
  private static final int MAX_NESTING = 127;

  /** Returned by {@link #peek} at the end of the input. */
  private static final int END = -1;

  private static final int MAX_POWER = 308;
  private static final double[] POWERS_OF_TEN = new double[MAX_POWER + 1];

  static {
    for (int i = 0; i <= MAX_POWER; i++) {
      POWERS_OF_TEN[i] = Double.parseDouble("1e" + i);
    }
  }

  private final byte[] text;
  private int pos;
  private int nesting;
  private long valueCount;

  JsonParser(byte[] text) {
    this.text = text;
  }

  /** Parses the text, which must be UTF-8, as a single value. */
  Json parse() {
    Json value = value();
    if (skipSpaces() != END) {
      throw syntaxError("trailing characters");
    }
    return value;
  }

  private int peek() {
    return pos < text.length ? text[pos] & 0xFF : END;
  }

  /** Skips whitespace and peeks at the next byte. */
  private int skipSpaces() {
    while (true) {
      int next = peek();
      if (next != ' ' && next != '\n' && next != '\t' && next != '\r') {
        return next;
      }
      pos++;
    }
  }

  private Json value() {
    Json.reserveObjects(++valueCount);
    int next = skipSpaces();
    return switch (next) {
      case '{' -> object();
      case '[' -> array();
      case '"' -> Json.ofString(string());
      case 'n' -> literal("null", Json.NULL);
      case 't' -> literal("true", Json.of(true));
      case 'f' -> literal("false", Json.of(false));
      default -> {
        if (next == '-' || isDigit(next)) {
          yield number();
        }
        throw syntaxError(
            next == END ? "unexpected end of input, expected a value" : "expected a value");
      }
    };
  }

  private Json literal(String word, Json value) {
    for (int i = 0; i < word.length(); i++, pos++) {
      if (peek() != word.charAt(i)) {
        throw syntaxError("expected a value");
      }
    }
    return value;
  }

  private void enter() {
    if (++nesting > MAX_NESTING) {
      throw syntaxError("arrays and objects are nested too deeply");
    }
    pos++;
  }

  private Json array() {
    enter();
    List<Json> elements = new ArrayList<>();
    if (skipSpaces() == ']') {
      pos++;
    } else {
      do {
        elements.add(value());
      } while (consumeSeparator(']'));
    }
    nesting--;
    return JsonBuilder.array(elements);
  }

  private Json object() {
    enter();
    TreeMap<byte[], Json> members = new TreeMap<>(Bytes.ORDER);
    if (skipSpaces() == '}') {
      pos++;
    } else {
      do {
        if (skipSpaces() != '"') {
          throw syntaxError("a key must be a string");
        }
        byte[] key = string();
        if (skipSpaces() != ':') {
          throw syntaxError("expected a colon");
        }
        pos++;
        members.put(key, value());
      } while (consumeSeparator('}'));
    }
    nesting--;
    return JsonBuilder.object(members);
  }

  /** Consumes a comma and returns true, or the closing bracket and returns false. */
  private boolean consumeSeparator(int closingBracket) {
    int next = skipSpaces();
    if (next != ',' && next != closingBracket) {
      throw syntaxError("expected a comma or '" + (char) closingBracket + "'");
    }
    pos++;
    return next == ',';
  }

  /** Parses a string, starting at its opening quote. */
  byte[] string() {
    pos++;
    int runStart = pos;
    ByteWriter out = null;
    while (true) {
      int next = peek();
      if (next == END) {
        throw syntaxError("unterminated string");
      }
      if (next < ' ') {
        throw syntaxError("control character in a string");
      }
      if (next != '"' && next != '\\') {
        pos++;
        continue;
      }
      if (next == '"' && out == null) {
        return Arrays.copyOfRange(text, runStart, pos++);
      }
      if (out == null) {
        out = new ByteWriter();
      }
      out.write(text, runStart, pos - runStart);
      pos++;
      if (next == '"') {
        return out.toByteArray();
      }
      readEscape(out);
      runStart = pos;
    }
  }

  private void readEscape(ByteWriter out) {
    int next = peek();
    pos++;
    switch (next) {
      case '"', '\\', '/' -> out.writeByte(next);
      case 'b' -> out.writeByte('\b');
      case 'f' -> out.writeByte('\f');
      case 'n' -> out.writeByte('\n');
      case 'r' -> out.writeByte('\r');
      case 't' -> out.writeByte('\t');
      case 'u' -> Utf8.write(out, escapedCharacter());
      default -> throw syntaxError("invalid escape sequence");
    }
  }

  private int escapedCharacter() {
    int first = fourHexDigits();
    if (first < Character.MIN_SURROGATE || first > Character.MAX_SURROGATE) {
      return first;
    }
    if (first <= Character.MAX_HIGH_SURROGATE && peek() == '\\') {
      pos++;
      if (peek() == 'u') {
        pos++;
        int second = fourHexDigits();
        if (second >= Character.MIN_LOW_SURROGATE && second <= Character.MAX_LOW_SURROGATE) {
          return Character.toCodePoint((char) first, (char) second);
        }
      }
    }
    throw syntaxError("unpaired surrogate");
  }

  private int fourHexDigits() {
    int value = 0;
    for (int i = 0; i < 4; i++, pos++) {
      int digit = peek() < 0x80 ? Character.digit(peek(), 16) : -1;
      if (digit < 0) {
        throw syntaxError("expected four hexadecimal digits");
      }
      value = value << 4 | digit;
    }
    return value;
  }

  private static boolean isDigit(int next) {
    return next >= '0' && next <= '9';
  }

  private Json number() {
    boolean negative = peek() == '-';
    if (negative) {
      pos++;
    }
    int first = peek();
    if (!isDigit(first)) {
      throw syntaxError("expected a digit");
    }
    long significand = (long) first - '0';
    pos++;
    if (first == '0' && isDigit(peek())) {
      throw syntaxError("leading zero in a number");
    }
    int dropped = 0;
    for (; isDigit(peek()); pos++) {
      if (dropped > 0 || !fits(significand, peek())) {
        dropped++;
      } else {
        significand = significand * 10 + peek() - '0';
      }
    }
    int next = peek();
    if (dropped == 0 && next != '.' && next != 'e' && next != 'E') {
      return integer(negative, significand);
    }
    double value = next == '.' ? fraction(significand, dropped) : exponent(significand, dropped);
    return Json.of(negative ? -value : value);
  }

  /** TiKV stores the largest signed integer as unsigned. */
  private static Json integer(boolean negative, long significand) {
    if (!negative) {
      return significand >= 0 && significand != Long.MAX_VALUE
          ? Json.of(significand)
          : Json.ofUnsigned(significand);
    }
    return -significand < 0 ? Json.of(-significand) : Json.of(-unsignedToDouble(significand));
  }

  /** Whether an unsigned number has room for one more digit. */
  private static boolean fits(long significand, int digit) {
    long tenth = Long.divideUnsigned(-1, 10);
    int order = Long.compareUnsigned(significand, tenth);
    return order < 0 || order == 0 && digit - '0' <= Long.remainderUnsigned(-1, 10);
  }

  private double fraction(long integral, int exponent) {
    pos++;
    if (!isDigit(peek())) {
      throw syntaxError("expected a digit after the decimal point");
    }
    long significand = integral;
    int scale = exponent;
    boolean full = false;
    for (; isDigit(peek()); pos++) {
      full |= !fits(significand, peek());
      if (!full) {
        significand = significand * 10 + peek() - '0';
        scale--;
      }
    }
    return exponent(significand, scale);
  }

  /** Parses an optional exponent and applies it. */
  private double exponent(long significand, int scale) {
    if (peek() != 'e' && peek() != 'E') {
      return scaled(significand, scale);
    }
    pos++;
    boolean negative = peek() == '-';
    if (negative || peek() == '+') {
      pos++;
    }
    if (!isDigit(peek())) {
      throw syntaxError("expected a digit in the exponent");
    }
    long exponent = 0;
    for (; isDigit(peek()); pos++) {
      exponent = Math.min(exponent * 10 + peek() - '0', Integer.MAX_VALUE);
    }
    long total = scale + (negative ? -exponent : exponent);
    return scaled(significand, Math.clamp(total, -Integer.MAX_VALUE, Integer.MAX_VALUE));
  }

  private double scaled(long significand, int exponent) {
    double value = unsignedToDouble(significand);
    int remainingExponent = exponent;
    while (remainingExponent < -MAX_POWER && value != 0) {
      value /= POWERS_OF_TEN[MAX_POWER];
      remainingExponent += MAX_POWER;
    }
    if (value == 0) {
      return value;
    }
    value =
        remainingExponent < 0
            ? value / POWERS_OF_TEN[-remainingExponent]
            : remainingExponent <= MAX_POWER
                ? value * POWERS_OF_TEN[remainingExponent]
                : Double.POSITIVE_INFINITY;
    if (Double.isInfinite(value)) {
      throw syntaxError("a number is out of range");
    }
    return value;
  }

  /** The nearest double, ties to even. */
  static double unsignedToDouble(long value) {
    return value >= 0 ? value : (value >>> 1 | value & 1) * 2.0;
  }

  private EvalException syntaxError(String reason) {
    int line = 1;
    int column = 1;
    for (int i = 0; i < pos && i < text.length; i++) {
      column++;
      if (text[i] == '\n') {
        line++;
        column = 1;
      }
    }
    return new EvalException(
        EvalException.UNKNOWN,
        "Illegal Json text: " + reason + " at line " + line + ", column " + column);
  }
}
