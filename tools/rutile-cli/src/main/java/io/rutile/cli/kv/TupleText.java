package io.rutile.cli.kv;

import com.google.common.base.Utf8;
import io.rutile.cli.tikvctl.KeyText;
import io.rutile.client.Bytes;
import io.rutile.client.Tuple;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Formats bytes as a tuple in the form of {@link Tuple#toString}, or as escaped text if they are
 * not a tuple, and parses both forms. Only a tuple begins with a parenthesis, so formatting and
 * parsing round-trip. An instance parses one string.
 */
final class TupleText {
  private static final Pattern OPEN = token("\\(");
  private static final Pattern CLOSE = token("\\)");
  private static final Pattern COMMA = token(",");
  private static final Pattern END = token("\\z");
  private static final Pattern QUOTED = token("(b?)([\"'])((?:\\\\.|(?!\\2)[^\\\\])*+)\\2");
  private static final Pattern UUID_TEXT =
      token("(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})");
  private static final Pattern INTEGER = token("(-?\\d+)(?![\\w.])");
  private static final Pattern FLOAT =
      token("(NaN|-?Infinity|-?\\d+(?:\\.\\d+)?(?:[eE][-+]?\\d+)?)(f?)");
  private static final Pattern KEYWORD = token("(null|true|false)");
  private static final int MAX_DEPTH = 100;

  private final String text;
  private final Matcher matcher;
  private int position;

  private TupleText(String text) {
    this.text = text;
    this.matcher = OPEN.matcher(text);
  }

  private static Pattern token(String regex) {
    return Pattern.compile("\\s*" + regex);
  }

  static String formatKey(Bytes key) {
    return asTuple(key).orElseGet(() -> escaped(key));
  }

  /**
   * Formats a value. Plain text and small {@link Bytes#ofLong} numbers are always escaped, since
   * they can parse as tuples by accident.
   */
  static String formatValue(Bytes value) {
    boolean isPlainValue =
        value.startsWith(Bytes.of("\0")) || value.toString().equals(value.toUtf8());
    return isPlainValue ? escaped(value) : formatKey(value);
  }

  /**
   * Formats bytes as a tuple. Returns empty if they are not one, or if the text would lose
   * information, such as the payload of a NaN.
   */
  private static Optional<String> asTuple(Bytes bytes) {
    try {
      return Optional.of(Tuple.unpack(bytes).toString()).filter(text -> parse(text).equals(bytes));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static String escaped(Bytes bytes) {
    String text = bytes.toString();
    return text.startsWith("(") ? "\\x28" + text.substring(1) : text;
  }

  /**
   * @throws IllegalArgumentException if the text begins like a tuple but is malformed
   */
  static Bytes parse(String text) {
    if (!text.startsWith("(")) {
      return Bytes.of(KeyText.unescape(text));
    }
    TupleText parser = new TupleText(text);
    parser.accept(OPEN);
    Tuple tuple = parser.parseTupleBody(0);
    if (!parser.accept(END)) {
      throw parser.expected("the end of the input");
    }
    return tuple.pack();
  }

  private Tuple parseTupleBody(int depth) {
    if (depth > MAX_DEPTH) {
      throw expected("at most " + MAX_DEPTH + " levels of nesting");
    }
    List<@Nullable Object> elements = new ArrayList<>();
    boolean separated = true;
    while (!accept(CLOSE)) {
      if (!separated) {
        throw expected("a comma or a closing parenthesis");
      }
      elements.add(parseElement(depth));
      separated = accept(COMMA);
    }
    return Tuple.of(elements.toArray());
  }

  private @Nullable Object parseElement(int depth) {
    if (accept(OPEN)) {
      return parseTupleBody(depth + 1);
    } else if (accept(QUOTED)) {
      byte[] bytes = KeyText.unescape(matcher.group(3));
      if (!matcher.group(1).isEmpty()) {
        return bytes;
      } else if (Utf8.isWellFormed(bytes)) {
        return Bytes.of(bytes).toUtf8();
      }
      throw expected("valid UTF-8 in the preceding string, or b\"...\"");
    } else if (accept(UUID_TEXT)) {
      return UUID.fromString(matcher.group(1));
    } else if (accept(INTEGER)) {
      return new BigInteger(matcher.group(1));
    } else if (accept(FLOAT)) {
      if (matcher.group(2).isEmpty()) {
        return Double.valueOf(matcher.group(1));
      }
      return Float.valueOf(matcher.group(1));
    } else if (accept(KEYWORD)) {
      return matcher.group(1).equals("null") ? null : Boolean.valueOf(matcher.group(1));
    }
    throw expected("\"text\", b\"bytes\", a number, true, false, null, a UUID or a tuple");
  }

  private boolean accept(Pattern token) {
    boolean found = matcher.usePattern(token).region(position, text.length()).lookingAt();
    position = found ? matcher.end() : position;
    return found;
  }

  private IllegalArgumentException expected(String description) {
    return new IllegalArgumentException(
        "invalid tuple " + text + ": expected " + description + " at character " + (position + 1));
  }
}
