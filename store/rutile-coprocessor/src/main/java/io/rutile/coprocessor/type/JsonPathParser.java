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
  private static final long LARGEST_INDEX = 0xFFFF_FFFFL;

  private final String text;
  private int at;

  JsonPathParser(String text) {
    this.text = text;
  }

  JsonPath parse() {
    skipSpaces();
    expect('$');
    List<Leg> legs = new ArrayList<>();
    int end = at;
    skipSpaces();
    while (at < text.length()) {
      legs.add(leg());
      skipSpaces();
      end = at;
    }
    if (end < text.length()) {
      throw illegal(end);
    }
    if (!legs.isEmpty() && legs.getLast() instanceof JsonPath.Descendants) {
      throw illegal(text.length() - 1);
    }
    return new JsonPath(legs);
  }

  private Leg leg() {
    if (take('.')) {
      skipSpaces();
      return take('*') ? new JsonPath.EachMember() : new JsonPath.Key(key());
    }
    if (take('[')) {
      skipSpaces();
      Leg leg = take('*') ? new JsonPath.EachElement() : elements();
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
    int end = at;
    if (skipSpaces() && text.startsWith("to", at)) {
      at += 2;
      int second = at + 1;
      if (!skipSpaces()) {
        throw illegal(at);
      }
      Index to = index();
      boolean comparable = from.fromLast() == to.fromLast();
      if (comparable && from.in(0) > to.in(0)) {
        throw illegal(second);
      }
      return new JsonPath.Elements(from, to);
    }
    at = end;
    return new JsonPath.Element(from);
  }

  private Index index() {
    if (!text.startsWith("last", at)) {
      return new Index(number(), false);
    }
    at += 4;
    int end = at;
    skipSpaces();
    if (take('-')) {
      skipSpaces();
      return new Index(number(), true);
    }
    at = end;
    return new Index(0, true);
  }

  private long number() {
    int start = at;
    long number = 0;
    while (at < text.length() && isDigit(text.charAt(at)) && number <= LARGEST_INDEX) {
      number = number * 10 + text.charAt(at++) - '0';
    }
    if (at == start || number > LARGEST_INDEX) {
      throw illegal(start);
    }
    return number;
  }

  private byte[] key() {
    int start = at;
    if (take('"')) {
      int end = text.indexOf('"', at);
      if (end <= at) {
        throw illegal(start);
      }
      byte[] quoted = text.substring(at, end).getBytes(StandardCharsets.UTF_8);
      byte[] key = JsonQuotes.unescape(quoted, 0, quoted.length);
      if (new String(key, StandardCharsets.UTF_8).chars().anyMatch(Character::isISOControl)) {
        throw illegal(start);
      }
      at = end + 1;
      return key;
    }
    while (at < text.length() && isNameCharacter(text.charAt(at))) {
      at++;
    }
    if (at == start || isDigit(text.charAt(start))) {
      throw illegal(start);
    }
    return text.substring(start, at).getBytes(StandardCharsets.UTF_8);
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
    int start = at;
    while (at < text.length() && (text.charAt(at) == ' ' || text.charAt(at) == '\t')) {
      at++;
    }
    return at > start;
  }

  private boolean take(char c) {
    boolean taken = at < text.length() && text.charAt(at) == c;
    at += taken ? 1 : 0;
    return taken;
  }

  private void expect(char c) {
    if (!take(c)) {
      throw illegal(at);
    }
  }

  private static EvalException illegal(int position) {
    return new EvalException(
        EvalException.UNKNOWN,
        "Invalid JSON path expression. The error is around character position "
            + (position + 1)
            + ".");
  }
}
