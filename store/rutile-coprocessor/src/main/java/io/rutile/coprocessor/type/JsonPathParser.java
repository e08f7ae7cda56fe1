package io.rutile.coprocessor.type;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.JsonPath.Index;
import io.rutile.coprocessor.type.JsonPath.Leg;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses a JSON path.
 *
 * <pre>
 * path  = '$' leg*
 * leg   = '.' ( '*' | name | string ) | '[' ( '*' | index | index 'to' index ) ']' | '**'
 * index = number | 'last' [ '-' number ]
 * </pre>
 *
 * Spaces and tabs may appear before {@code $}, around legs and inside brackets. A path must not end
 * with {@code **}.
 */
final class JsonPathParser {
  private static final long MAX_INDEX = 0xFFFF_FFFFL;

  private final String text;
  private int pos;

  JsonPathParser(String text) {
    this.text = text;
  }

  JsonPath parse() {
    skipSpaces();
    expect('$');
    List<Leg> legs = new ArrayList<>();
    int end = pos;
    skipSpaces();
    while (pos < text.length()) {
      legs.add(leg());
      skipSpaces();
      end = pos;
    }
    if (end < text.length()) {
      throw syntaxError(end);
    }
    if (!legs.isEmpty() && legs.getLast() instanceof JsonPath.Descendants) {
      throw syntaxError(text.length() - 1);
    }
    return new JsonPath(legs);
  }

  private Leg leg() {
    if (consume('.')) {
      skipSpaces();
      return consume('*') ? new JsonPath.EachMember() : new JsonPath.Key(key());
    }
    if (consume('[')) {
      skipSpaces();
      Leg leg = consume('*') ? new JsonPath.EachElement() : elements();
      skipSpaces();
      expect(']');
      return leg;
    }
    expect('*');
    expect('*');
    return new JsonPath.Descendants();
  }

  private Leg elements() {
    Index from = index();
    int end = pos;
    if (skipSpaces() && text.startsWith("to", pos)) {
      pos += 2;
      int toPosition = pos + 1;
      if (!skipSpaces()) {
        throw syntaxError(pos);
      }
      Index to = index();
      boolean isComparable = from.fromLast() == to.fromLast();
      if (isComparable && from.resolve(0) > to.resolve(0)) {
        throw syntaxError(toPosition);
      }
      return new JsonPath.Elements(from, to);
    }
    pos = end;
    return new JsonPath.Element(from);
  }

  private Index index() {
    if (!text.startsWith("last", pos)) {
      return new Index(number(), false);
    }
    pos += 4;
    int end = pos;
    skipSpaces();
    if (consume('-')) {
      skipSpaces();
      return new Index(number(), true);
    }
    pos = end;
    return new Index(0, true);
  }

  private long number() {
    int start = pos;
    long number = 0;
    while (pos < text.length() && isDigit(text.charAt(pos)) && number <= MAX_INDEX) {
      number = number * 10 + text.charAt(pos++) - '0';
    }
    if (pos == start || number > MAX_INDEX) {
      throw syntaxError(start);
    }
    return number;
  }

  private byte[] key() {
    int start = pos;
    if (consume('"')) {
      int end = text.indexOf('"', pos);
      if (end <= pos) {
        throw syntaxError(start);
      }
      byte[] quoted = text.substring(pos, end).getBytes(StandardCharsets.UTF_8);
      byte[] key = JsonQuotes.unescape(quoted, 0, quoted.length);
      if (new String(key, StandardCharsets.UTF_8).chars().anyMatch(Character::isISOControl)) {
        throw syntaxError(start);
      }
      pos = end + 1;
      return key;
    }
    while (pos < text.length() && isNameCharacter(text.charAt(pos))) {
      pos++;
    }
    if (pos == start || isDigit(text.charAt(start))) {
      throw syntaxError(start);
    }
    return text.substring(start, pos).getBytes(StandardCharsets.UTF_8);
  }

  /** Letters, digits, {@code _}, {@code $}, and any non-ASCII character except whitespace. */
  private static boolean isNameCharacter(char c) {
    return c < 0x80
        ? Character.isLetterOrDigit(c) || c == '_' || c == '$'
        : !Character.isSpaceChar(c) && c != 0x85;
  }

  private static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }

  private boolean skipSpaces() {
    int start = pos;
    while (pos < text.length() && (text.charAt(pos) == ' ' || text.charAt(pos) == '\t')) {
      pos++;
    }
    return pos > start;
  }

  private boolean consume(char c) {
    boolean matched = pos < text.length() && text.charAt(pos) == c;
    pos += matched ? 1 : 0;
    return matched;
  }

  private void expect(char c) {
    if (!consume(c)) {
      throw syntaxError(pos);
    }
  }

  private static EvalException syntaxError(int position) {
    return new EvalException(
        EvalException.UNKNOWN,
        "Invalid JSON path expression. The error is around character position "
            + (position + 1)
            + ".");
  }
}
