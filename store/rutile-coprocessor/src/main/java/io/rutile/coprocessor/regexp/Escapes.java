package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.regexp.Node.Assertion;
import io.rutile.coprocessor.regexp.Node.At;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Parses escape sequences. */
class Escapes extends PatternText {
  private static final String META = "\\.+*?()|[]{}^$#&-~";
  private static final String NOT_UTF8 = "pattern can match invalid UTF-8";
  private static final String TOO_SHORT =
      "incomplete escape sequence, reached end of pattern prematurely";

  /** The flags, in the order of their letters in {@code (?imsUuR)}. */
  static final int IGNORE_CASE = 1;

  static final int MULTI_LINE = 1 << 1;
  static final int DOT_ALL = 1 << 2;
  static final int SWAP_GREED = 1 << 3;
  static final int UNICODE = 1 << 4;
  static final int CRLF = 1 << 5;

  int flags = UNICODE;

  Escapes(String pattern) {
    super(pattern);
  }

  boolean has(int flag) {
    return (flags & flag) != 0;
  }

  /**
   * A parsed escape or single character.
   *
   * @param literal the character, or -1 for a class or an assertion
   */
  record Item(
      int from, int to, int literal, @Nullable CharacterClass set, @Nullable Assertion assertion) {
    Node node() {
      return assertion != null ? new At(assertion) : new Node.OneOf(characters());
    }

    CharacterClass characters() {
      return set == null ? CharacterClass.NONE : set;
    }
  }

  Item literal(int from, int character) {
    CharacterClass one = CharacterClass.of(character, character);
    return new Item(
        from,
        at,
        character,
        has(IGNORE_CASE) ? Classes.ignoringCase(one, has(UNICODE)) : one,
        null);
  }

  Item set(int from, CharacterClass set) {
    return new Item(from, at, -1, set, null);
  }

  Item assertion(int from, Assertion assertion) {
    return new Item(from, at, -1, null, assertion);
  }

  Item escape() throws RegexpException {
    int start = at++;
    int character = next();
    if (character == END) {
      throw error(start, at, TOO_SHORT);
    }
    if (character >= '0' && character <= '9') {
      throw error(start, at + 1, "backreferences are not supported");
    }
    switch (character) {
      case 'x', 'u', 'U' -> {
        int value = hex(character == 'x' ? 2 : character == 'u' ? 4 : 8);
        if (!has(UNICODE) && value > 0x7F && value <= 0xFF) {
          deferError(start, at, NOT_UTF8);
        }
        return literal(start, value);
      }
      case 'p', 'P' -> {
        return unicodeClass(start, character == 'P');
      }
      default -> at++;
    }
    return switch (character) {
      case 'd' -> set(start, has(UNICODE) ? Classes.DIGITS : Classes.ASCII_DIGITS);
      case 's' -> set(start, has(UNICODE) ? Classes.SPACES : Classes.ASCII_SPACES);
      case 'w' -> set(start, has(UNICODE) ? Classes.WORDS : Classes.ASCII_WORDS);
      case 'D' -> otherThan(start, Classes.DIGITS);
      case 'S' -> otherThan(start, Classes.SPACES);
      case 'W' -> otherThan(start, Classes.WORDS);
      case 'a' -> literal(start, 7);
      case 'f' -> literal(start, '\f');
      case 't' -> literal(start, '\t');
      case 'n' -> literal(start, '\n');
      case 'r' -> literal(start, '\r');
      case 'v' -> literal(start, 0x0B);
      case 'A' -> assertion(start, Assertion.TEXT_START);
      case 'z' -> assertion(start, Assertion.TEXT_END);
      case 'b' -> wordBoundary(start);
      case 'B' -> word(start, Assertion.NO_WORD_BOUNDARY);
      case '<' -> word(start, Assertion.WORD_START);
      case '>' -> word(start, Assertion.WORD_END);
      default -> {
        if (META.indexOf(character) < 0
            && (character >= 0x80 || Character.isLetterOrDigit(character))) {
          throw error(start, at, "unrecognized escape sequence");
        }
        yield literal(start, character);
      }
    };
  }

  private Item otherThan(int start, CharacterClass characters) {
    if (!has(UNICODE)) {
      deferError(start, at, NOT_UTF8);
    }
    return set(start, characters.negate());
  }

  private Item word(int start, Assertion assertion) {
    return assertion(start, has(UNICODE) ? assertion : assertion.ascii());
  }

  /** Parses {@code \b}, {@code \b{start}} and similar. {@code \b{2}} is a repeated {@code \b}. */
  private Item wordBoundary(int start) throws RegexpException {
    if (next() != '{') {
      return word(start, Assertion.WORD_BOUNDARY);
    }
    int brace = at;
    if (!advance()) {
      throw error(
          start,
          at,
          "found either the beginning of a special word boundary or a bounded repetition on a \\b"
              + " with an opening brace, but no closing brace");
    }
    int name = at;
    if (!isNameOfBoundary(next())) {
      at = brace;
      return word(start, Assertion.WORD_BOUNDARY);
    }
    StringBuilder letters = new StringBuilder();
    while (isNameOfBoundary(next())) {
      letters.appendCodePoint(next());
      advance();
    }
    if (next() != '}') {
      throw error(
          brace,
          at,
          "special word boundary assertion is either unclosed or contains an invalid character");
    }
    int end = at++;
    return switch (letters.toString()) {
      case "start" -> word(start, Assertion.WORD_START);
      case "end" -> word(start, Assertion.WORD_END);
      case "start-half" -> word(start, Assertion.NOT_AFTER_WORD);
      case "end-half" -> word(start, Assertion.NOT_BEFORE_WORD);
      default ->
          throw error(
              name,
              end,
              "unrecognized special word boundary assertion, valid choices are: start, end,"
                  + " start-half or end-half");
    };
  }

  private static boolean isNameOfBoundary(int character) {
    return character >= 'a' && character <= 'z'
        || character >= 'A' && character <= 'Z'
        || character == '-';
  }

  private int hex(int digits) throws RegexpException {
    if (!advance()) {
      throw error(at, at, TOO_SHORT);
    }
    StringBuilder value = new StringBuilder();
    int from = at;
    int to;
    if (next() == '{') {
      int brace = at;
      from = at + 1;
      while (advance() && next() != '}') {
        value.appendCodePoint(hexDigit());
      }
      if (next() == END) {
        throw error(brace, at, TOO_SHORT);
      }
      to = at;
      advance();
      if (value.isEmpty()) {
        throw error(brace, at, "hexadecimal literal empty");
      }
    } else {
      for (int i = 0; i < digits; i++) {
        if (i > 0 && !advance()) {
          throw error(at, at, TOO_SHORT);
        }
        value.appendCodePoint(hexDigit());
      }
      advance();
      to = at;
    }
    long character = value.length() > 15 ? Long.MAX_VALUE : HexFormat.fromHexDigitsToLong(value);
    if (character > CharacterClass.LAST || character >= 0xD800 && character < 0xE000) {
      throw error(from, to, "hexadecimal literal is not a Unicode scalar value");
    }
    return (int) character;
  }

  private int hexDigit() throws RegexpException {
    if (next() >= 0x80 || !HexFormat.isHexDigit(next())) {
      throw errorHere("invalid hexadecimal digit");
    }
    return next();
  }

  private Item unicodeClass(int start, boolean negated) throws RegexpException {
    if (!advance()) {
      throw error(at, at, TOO_SHORT);
    }
    CharacterClass set;
    boolean isUnknownValue = false;
    boolean other = negated;
    if (next() == '{') {
      StringBuilder letters = new StringBuilder();
      while (advance() && next() != '}') {
        letters.appendCodePoint(next());
      }
      if (next() == END) {
        throw error(at, at, TOO_SHORT);
      }
      at++;
      String name = letters.toString();
      int unequal = name.indexOf("!=");
      int colon = name.indexOf(':');
      int separator = unequal >= 0 ? unequal : colon >= 0 ? colon : name.indexOf('=');
      isUnknownValue = separator >= 0 && Classes.isProperty(name.substring(0, separator));
      other ^= unequal >= 0;
      set =
          separator >= 0
              ? Classes.named(
                  name.substring(0, separator), name.substring(separator + (unequal >= 0 ? 2 : 1)))
              : Classes.named(name);
    } else {
      if (next() == '\\') {
        throw errorHere("invalid Unicode character class");
      }
      set = Classes.named(Character.toString(next()));
      advance();
    }
    if (!has(UNICODE)) {
      deferError(start, at, "Unicode not allowed here");
    }
    if (set == null) {
      deferError(
          start,
          at,
          isUnknownValue ? "Unicode property value not found" : "Unicode property not found");
      return set(start, CharacterClass.NONE);
    }
    CharacterClass all = has(IGNORE_CASE) ? Classes.ignoringCase(set, true) : set;
    return set(start, other ? all.negate() : all);
  }
}
