package io.rutile.coprocessor.regexp;

import java.util.List;

/** A node of a pattern's syntax tree. */
sealed interface Node {
  /** Matches one character of a class. */
  record CharClass(CharacterClass characters) implements Node {}

  /** A zero-width assertion. */
  record Assert(Assertion assertion) implements Node {}

  /** A concatenation. */
  record Sequence(List<Node> children) implements Node {}

  /** An alternation, which prefers earlier branches. */
  record Alternation(List<Node> branches) implements Node {}

  /**
   * A repetition.
   *
   * @param max -1 if unbounded
   */
  record Repeat(Node child, int min, int max, boolean greedy) implements Node {}

  /** A group, which is non-capturing if its number is 0. */
  record Group(int number, Node child) implements Node {}

  /** A flag group such as {@code (?i)}, which affects what follows and matches nothing itself. */
  record Flags() implements Node {}

  /** The kinds of zero-width assertions. */
  enum Assertion {
    TEXT_START,
    TEXT_END,
    LINE_START,
    LINE_END,
    /** Lines may end in CR, LF or both. */
    ANY_LINE_START,
    ANY_LINE_END,
    WORD_BOUNDARY,
    NO_WORD_BOUNDARY,
    WORD_START,
    WORD_END,
    NOT_AFTER_WORD,
    NOT_BEFORE_WORD,
    ASCII_WORD_BOUNDARY,
    NO_ASCII_WORD_BOUNDARY,
    ASCII_WORD_START,
    ASCII_WORD_END,
    NOT_AFTER_ASCII_WORD,
    NOT_BEFORE_ASCII_WORD;

    /** The ASCII-only variant of a word assertion. */
    Assertion ascii() {
      return values()[ordinal() + ASCII_WORD_BOUNDARY.ordinal() - WORD_BOUNDARY.ordinal()];
    }
  }
}
