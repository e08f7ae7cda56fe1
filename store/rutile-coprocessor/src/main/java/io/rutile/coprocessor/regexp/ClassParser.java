package io.rutile.coprocessor.regexp;

import org.jspecify.annotations.Nullable;

/**
 * Parses bracketed character classes, including ranges, nested classes, and the operators {@code
 * &&}, {@code --} and {@code ~~}.
 */
class ClassParser extends EscapeParser {
  private static final String UNCLOSED = "unclosed character class";

  /** The maximum nesting depth of groups and classes. */
  static final int MAX_NESTING = 250;

  int depth;

  ClassParser(String pattern) {
    super(pattern);
  }

  void enterNested(int from) throws RegexpException {
    if (++depth > MAX_NESTING) {
      throw error(
          from,
          from + 1,
          "exceed the maximum number of nested parentheses/brackets (" + MAX_NESTING + ")");
    }
  }

  /** Parses the class that starts at the current {@code [}. */
  CharacterClass parseBracketedClass() throws RegexpException {
    int start = pos;
    enterNested(start);
    requireMore(start);
    boolean negated = peek() == '^';
    if (negated) {
      requireMore(start);
    }
    CharacterClass set = CharacterClass.NONE;
    boolean first = true;
    while (peek() == '-') {
      set = set.union(CharacterClass.of('-', '-'));
      first = false;
      if (!advance()) {
        throw error(start, start, UNCLOSED);
      }
    }
    if (first && peek() == ']') {
      set = set.union(CharacterClass.of(']', ']'));
      requireMore(start);
    }
    int bodyStart = pos;
    CharacterClass result = parseClassBody(start, bodyStart, set);
    depth--;
    if (negated && !hasFlag(UNICODE)) {
      deferError(start, pos, "pattern can match invalid UTF-8");
    }
    return negated ? result.negate() : result;
  }

  private void requireMore(int start) throws RegexpException {
    if (!advance()) {
      throw error(start, pos, UNCLOSED);
    }
  }

  /** Parses up to the closing bracket. Operators associate to the left. */
  private CharacterClass parseClassBody(int start, int bodyStart, CharacterClass initial)
      throws RegexpException {
    CharacterClass set = initial;
    CharacterClass left = CharacterClass.NONE;
    String operation = "";
    while (true) {
      skipSpace();
      int character = peek();
      if (character == END) {
        throw error(start, bodyStart, UNCLOSED);
      }
      if (character == ']') {
        pos++;
        return apply(operation, left, set);
      }
      if (character == '[') {
        CharacterClass posix = parsePosixClass();
        set = set.union(posix != null ? posix : parseBracketedClass());
      } else if ((character == '&' || character == '-' || character == '~')
          && peekSecond() == character) {
        left = apply(operation, left, set);
        operation = Character.toString(character);
        set = CharacterClass.NONE;
        pos += 2;
      } else {
        set = set.union(parseRange(start, bodyStart));
      }
    }
  }

  private static CharacterClass apply(String operation, CharacterClass left, CharacterClass right) {
    return switch (operation) {
      case "&" -> left.intersect(right);
      case "-" -> left.subtract(right);
      case "~" -> left.subtract(right).union(right.subtract(left));
      default -> right;
    };
  }

  /** Parses a single item or a range. */
  private CharacterClass parseRange(int start, int bodyStart) throws RegexpException {
    Item first = parseItem();
    skipSpace();
    if (peek() == END) {
      throw error(start, bodyStart, UNCLOSED);
    }
    int after = peek() == '-' ? peekSecondSkippingSpace() : ']';
    if (after == ']' || after == '-') {
      if (first.assertion() != null) {
        throw error(first.from(), first.to(), "invalid escape sequence found in character class");
      }
      checkLiteral(first);
      return first.characters();
    }
    if (!advance()) {
      throw error(start, bodyStart, UNCLOSED);
    }
    Item last = parseItem();
    for (Item end : new Item[] {first, last}) {
      if (end.literal() < 0) {
        throw error(end.from(), end.to(), "invalid range boundary, must be a literal");
      }
      checkLiteral(end);
    }
    if (first.literal() > last.literal()) {
      throw error(
          first.from(), last.to(), "invalid character class range, the start must be <= the end");
    }
    CharacterClass range = CharacterClass.of(first.literal(), last.literal());
    return hasFlag(IGNORE_CASE) ? Classes.ignoringCase(range, hasFlag(UNICODE)) : range;
  }

  private void checkLiteral(Item item) {
    if (!hasFlag(UNICODE) && item.literal() >= 0x80) {
      deferError(item.from(), item.to(), "Unicode not allowed here");
    }
  }

  private Item parseItem() throws RegexpException {
    if (peek() == '\\') {
      return parseEscape();
    }
    int start = pos++;
    return literal(start, pattern[start]);
  }

  /**
   * Parses {@code [:name:]} or {@code [:^name:]}. Returns null for any other text, in which case
   * the bracket opens a nested class.
   */
  private @Nullable CharacterClass parsePosixClass() {
    int start = pos;
    if (consume("[:")) {
      boolean negated = consume("^");
      int name = pos;
      while (peek() != ':' && peek() != END) {
        pos++;
      }
      CharacterClass set = Classes.posix(text(name, pos));
      if (consume(":]") && set != null) {
        CharacterClass result =
            hasFlag(IGNORE_CASE) ? Classes.ignoringCase(set, hasFlag(UNICODE)) : set;
        if (negated && !hasFlag(UNICODE)) {
          deferError(start, pos, "pattern can match invalid UTF-8");
        }
        return negated ? result.negate() : result;
      }
    }
    pos = start;
    return null;
  }
}
