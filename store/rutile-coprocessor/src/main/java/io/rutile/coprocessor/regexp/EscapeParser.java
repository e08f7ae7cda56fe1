package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.regexp.Node.Assert;
import io.rutile.coprocessor.regexp.Node.Assertion;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** Parses escape sequences. */
class EscapeParser extends PatternCursor {
  private static final String META = "\\.+*?()|[]{}^$#&-~";
  private static final String NOT_UTF8 = "pattern can match invalid UTF-8";
  private static final String INCOMPLETE_ESCAPE =
      "incomplete escape sequence, reached end of pattern prematurely";

  /** The flags, in the order of their letters in {@code (?imsUuR)}. */
  static final int IGNORE_CASE = 1;

  static final int MULTI_LINE = 1 << 1;
  static final int DOT_ALL = 1 << 2;
  static final int SWAP_GREED = 1 << 3;
  static final int UNICODE = 1 << 4;
  static final int CRLF = 1 << 5;

  int flags = UNICODE;

  EscapeParser(String pattern) {
    super(pattern);
  }

  boolean hasFlag(int flag) {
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
      return assertion != null ? new Assert(assertion) : new Node.CharClass(characters());
    }

    CharacterClass characters() {
      return set == null ? CharacterClass.NONE : set;
    }
  }

  Item literal(int from, int character) {
    CharacterClass singleton = CharacterClass.of(character, character);
    return new Item(
        from,
        pos,
        character,
        hasFlag(IGNORE_CASE) ? Classes.ignoringCase(singleton, hasFlag(UNICODE)) : singleton,
        null);
  }

  Item set(int from, CharacterClass set) {
    return new Item(from, pos, -1, set, null);
  }

  Item assertion(int from, Assertion assertion) {
    return new Item(from, pos, -1, null, assertion);
  }

  Item parseEscape() throws RegexpException {
    int start = pos++;
    int character = peek();
    if (character == END) {
      throw error(start, pos, INCOMPLETE_ESCAPE);
    }
    if (character >= '0' && character <= '9') {
      throw error(start, pos + 1, "backreferences are not supported");
    }
    switch (character) {
      case 'x', 'u', 'U' -> {
        int value = parseHex(character == 'x' ? 2 : character == 'u' ? 4 : 8);
        if (!hasFlag(UNICODE) && value > 0x7F && value <= 0xFF) {
          deferError(start, pos, NOT_UTF8);
        }
        return literal(start, value);
      }
      case 'p', 'P' -> {
        return unicodeClass(start, character == 'P');
      }
      default -> pos++;
    }
    return switch (character) {
      case 'd' -> set(start, hasFlag(UNICODE) ? Classes.DIGITS : Classes.ASCII_DIGITS);
      case 's' -> set(start, hasFlag(UNICODE) ? Classes.SPACES : Classes.ASCII_SPACES);
      case 'w' -> set(start, hasFlag(UNICODE) ? Classes.WORDS : Classes.ASCII_WORDS);
      case 'D' -> negatedClass(start, Classes.DIGITS);
      case 'S' -> negatedClass(start, Classes.SPACES);
      case 'W' -> negatedClass(start, Classes.WORDS);
      case 'a' -> literal(start, 7);
      case 'f' -> literal(start, '\f');
      case 't' -> literal(start, '\t');
      case 'n' -> literal(start, '\n');
      case 'r' -> literal(start, '\r');
      case 'v' -> literal(start, 0x0B);
      case 'A' -> assertion(start, Assertion.TEXT_START);
      case 'z' -> assertion(start, Assertion.TEXT_END);
      case 'b' -> wordBoundary(start);
      case 'B' -> wordAssertion(start, Assertion.NO_WORD_BOUNDARY);
      case '<' -> wordAssertion(start, Assertion.WORD_START);
      case '>' -> wordAssertion(start, Assertion.WORD_END);
      default -> {
        if (META.indexOf(character) < 0
            && (character >= 0x80 || Character.isLetterOrDigit(character))) {
          throw error(start, pos, "unrecognized escape sequence");
        }
        yield literal(start, character);
      }
    };
  }

  private Item negatedClass(int start, CharacterClass characters) {
    if (!hasFlag(UNICODE)) {
      deferError(start, pos, NOT_UTF8);
    }
    return set(start, characters.negate());
  }

  private Item wordAssertion(int start, Assertion assertion) {
    return assertion(start, hasFlag(UNICODE) ? assertion : assertion.ascii());
  }

  /** Parses {@code \b}, {@code \b{start}} and similar. {@code \b{2}} is a repeated {@code \b}. */
  private Item wordBoundary(int start) throws RegexpException {
    if (peek() != '{') {
      return wordAssertion(start, Assertion.WORD_BOUNDARY);
    }
    int brace = pos;
    if (!advance()) {
      throw error(
          start,
          pos,
          "found either the beginning of a special word boundary or a bounded repetition on a \\b"
              + " with an opening brace, but no closing brace");
    }
    int name = pos;
    if (!isBoundaryNameChar(peek())) {
      pos = brace;
      return wordAssertion(start, Assertion.WORD_BOUNDARY);
    }
    StringBuilder letters = new StringBuilder();
    while (isBoundaryNameChar(peek())) {
      letters.appendCodePoint(peek());
      advance();
    }
    if (peek() != '}') {
      throw error(
          brace,
          pos,
          "special word boundary assertion is either unclosed or contains an invalid character");
    }
    int end = pos++;
    return switch (letters.toString()) {
      case "start" -> wordAssertion(start, Assertion.WORD_START);
      case "end" -> wordAssertion(start, Assertion.WORD_END);
      case "start-half" -> wordAssertion(start, Assertion.NOT_AFTER_WORD);
      case "end-half" -> wordAssertion(start, Assertion.NOT_BEFORE_WORD);
      default ->
          throw error(
              name,
              end,
              "unrecognized special word boundary assertion, valid choices are: start, end,"
                  + " start-half or end-half");
    };
  }

  private static boolean isBoundaryNameChar(int character) {
    return character >= 'a' && character <= 'z'
        || character >= 'A' && character <= 'Z'
        || character == '-';
  }

  private int parseHex(int digits) throws RegexpException {
    if (!advance()) {
      throw error(pos, pos, INCOMPLETE_ESCAPE);
    }
    StringBuilder value = new StringBuilder();
    int from = pos;
    int to;
    if (peek() == '{') {
      int brace = pos;
      from = pos + 1;
      while (advance() && peek() != '}') {
        value.appendCodePoint(hexDigit());
      }
      if (peek() == END) {
        throw error(brace, pos, INCOMPLETE_ESCAPE);
      }
      to = pos;
      advance();
      if (value.isEmpty()) {
        throw error(brace, pos, "hexadecimal literal empty");
      }
    } else {
      for (int i = 0; i < digits; i++) {
        if (i > 0 && !advance()) {
          throw error(pos, pos, INCOMPLETE_ESCAPE);
        }
        value.appendCodePoint(hexDigit());
      }
      advance();
      to = pos;
    }
    long character = value.length() > 15 ? Long.MAX_VALUE : HexFormat.fromHexDigitsToLong(value);
    if (character > CharacterClass.MAX_CODE_POINT || character >= 0xD800 && character < 0xE000) {
      throw error(from, to, "hexadecimal literal is not a Unicode scalar value");
    }
    return (int) character;
  }

  private int hexDigit() throws RegexpException {
    if (peek() >= 0x80 || !HexFormat.isHexDigit(peek())) {
      throw errorHere("invalid hexadecimal digit");
    }
    return peek();
  }

  private Item unicodeClass(int start, boolean negated) throws RegexpException {
    if (!advance()) {
      throw error(pos, pos, INCOMPLETE_ESCAPE);
    }
    CharacterClass set;
    boolean isUnknownValue = false;
    boolean invert = negated;
    if (peek() == '{') {
      StringBuilder letters = new StringBuilder();
      while (advance() && peek() != '}') {
        letters.appendCodePoint(peek());
      }
      if (peek() == END) {
        throw error(pos, pos, INCOMPLETE_ESCAPE);
      }
      pos++;
      String name = letters.toString();
      int notEqualsIndex = name.indexOf("!=");
      int colon = name.indexOf(':');
      int separator = notEqualsIndex >= 0 ? notEqualsIndex : colon >= 0 ? colon : name.indexOf('=');
      isUnknownValue = separator >= 0 && Classes.isProperty(name.substring(0, separator));
      invert ^= notEqualsIndex >= 0;
      set =
          separator >= 0
              ? Classes.named(
                  name.substring(0, separator),
                  name.substring(separator + (notEqualsIndex >= 0 ? 2 : 1)))
              : Classes.named(name);
    } else {
      if (peek() == '\\') {
        throw errorHere("invalid Unicode character class");
      }
      set = Classes.named(Character.toString(peek()));
      advance();
    }
    if (!hasFlag(UNICODE)) {
      deferError(start, pos, "Unicode not allowed here");
    }
    if (set == null) {
      deferError(
          start,
          pos,
          isUnknownValue ? "Unicode property value not found" : "Unicode property not found");
      return set(start, CharacterClass.NONE);
    }
    CharacterClass folded = hasFlag(IGNORE_CASE) ? Classes.ignoringCase(set, true) : set;
    return set(start, invert ? folded.negate() : folded);
  }
}
