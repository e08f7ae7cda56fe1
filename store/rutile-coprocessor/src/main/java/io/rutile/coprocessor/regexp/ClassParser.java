package io.rutile.coprocessor.regexp;

import org.jspecify.annotations.Nullable;

/**
 * Parses bracketed character classes, including ranges, nested classes, and the operators {@code
 * &&}, {@code --} and {@code ~~}.
 */
class ClassParser extends Escapes {
  private static final String UNCLOSED = "unclosed character class";

  /** The maximum nesting depth of groups and classes. */
  static final int MAX_NESTING = 250;

  int depth;

  ClassParser(String pattern) {
    super(pattern);
  }

  void enter(int from) throws RegexpException {
    if (++depth > MAX_NESTING) {
      throw error(
          from,
          from + 1,
          "exceed the maximum number of nested parentheses/brackets (" + MAX_NESTING + ")");
    }
  }

  /** Parses the class that starts at the current {@code [}. */
  CharacterClass brackets() throws RegexpException {
    int start = at;
    enter(start);
    requireMore(start);
    boolean negated = next() == '^';
    if (negated) {
      requireMore(start);
    }
    CharacterClass set = CharacterClass.NONE;
    boolean first = true;
    while (next() == '-') {
      set = set.union(CharacterClass.of('-', '-'));
      first = false;
      if (!advance()) {
        throw error(start, start, UNCLOSED);
      }
    }
    if (first && next() == ']') {
      set = set.union(CharacterClass.of(']', ']'));
      requireMore(start);
    }
    int opened = at;
    CharacterClass all = operations(start, opened, set);
    depth--;
    if (negated && !has(UNICODE)) {
      deferError(start, at, "pattern can match invalid UTF-8");
    }
    return negated ? all.negate() : all;
  }

  private void requireMore(int start) throws RegexpException {
    if (!advance()) {
      throw error(start, at, UNCLOSED);
    }
  }

  /** Parses up to the closing bracket. Operators associate to the left. */
  private CharacterClass operations(int start, int opened, CharacterClass beginning)
      throws RegexpException {
    CharacterClass set = beginning;
    CharacterClass left = CharacterClass.NONE;
    String operation = "";
    while (true) {
      skipSpace();
      int character = next();
      if (character == END) {
        throw error(start, opened, UNCLOSED);
      }
      if (character == ']') {
        at++;
        return apply(operation, left, set);
      }
      if (character == '[') {
        CharacterClass posix = posix();
        set = set.union(posix != null ? posix : brackets());
      } else if ((character == '&' || character == '-' || character == '~')
          && afterNext() == character) {
        left = apply(operation, left, set);
        operation = Character.toString(character);
        set = CharacterClass.NONE;
        at += 2;
      } else {
        set = set.union(range(start, opened));
      }
    }
  }

  private static CharacterClass apply(String operation, CharacterClass left, CharacterClass right) {
    return switch (operation) {
      case "&" -> left.intersect(right);
      case "-" -> left.without(right);
      case "~" -> left.without(right).union(right.without(left));
      default -> right;
    };
  }

  /** Parses a single item or a range. */
  private CharacterClass range(int start, int opened) throws RegexpException {
    Item first = item();
    skipSpace();
    if (next() == END) {
      throw error(start, opened, UNCLOSED);
    }
    int after = next() == '-' ? afterNextAndSpace() : ']';
    if (after == ']' || after == '-') {
      if (first.assertion() != null) {
        throw error(first.from(), first.to(), "invalid escape sequence found in character class");
      }
      checkLiteral(first);
      return first.characters();
    }
    if (!advance()) {
      throw error(start, opened, UNCLOSED);
    }
    Item last = item();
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
    return has(IGNORE_CASE) ? Classes.ignoringCase(range, has(UNICODE)) : range;
  }

  private void checkLiteral(Item item) {
    if (!has(UNICODE) && item.literal() >= 0x80) {
      deferError(item.from(), item.to(), "Unicode not allowed here");
    }
  }

  private Item item() throws RegexpException {
    if (next() == '\\') {
      return escape();
    }
    int start = at++;
    return literal(start, pattern[start]);
  }

  /**
   * Parses {@code [:name:]} or {@code [:^name:]}. Returns null otherwise, in which case the bracket
   * opens a nested class.
   */
  private @Nullable CharacterClass posix() {
    int start = at;
    if (take("[:")) {
      boolean negated = take("^");
      int name = at;
      while (next() != ':' && next() != END) {
        at++;
      }
      CharacterClass set = Classes.posix(text(name, at));
      if (take(":]") && set != null) {
        CharacterClass all = has(IGNORE_CASE) ? Classes.ignoringCase(set, has(UNICODE)) : set;
        if (negated && !has(UNICODE)) {
          deferError(start, at, "pattern can match invalid UTF-8");
        }
        return negated ? all.negate() : all;
      }
    }
    at = start;
    return null;
  }
}
