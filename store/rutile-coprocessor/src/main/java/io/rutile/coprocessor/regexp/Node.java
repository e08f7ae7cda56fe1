package io.rutile.coprocessor.regexp;

import java.util.List;

/** A part of a pattern. */
sealed interface Node {
  /** One character of a set. */
  record OneOf(CharacterClass characters) implements Node {}

  /** Nothing, at a place with a property. */
  record At(Place place) implements Node {}

  /** All of them, in order. */
  record Sequence(List<Node> parts) implements Node {}

  /** The first of them that leads to a match. */
  record Choice(List<Node> branches) implements Node {}

  /**
   * Many times the same.
   *
   * @param most -1 when there is no limit
   */
  record Repeat(Node part, int least, int most, boolean greedy) implements Node {}

  /** A group whose place in the text is kept. */
  record Group(int number, Node part) implements Node {}

  /** {@code (?i)} and the like, which change what follows; nothing by itself. */
  record Flags() implements Node {}

  /** Between which characters a place is. */
  enum Place {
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

    /** The same place when only ASCII characters make words. */
    Place ascii() {
      return values()[ordinal() + ASCII_WORD_BOUNDARY.ordinal() - WORD_BOUNDARY.ordinal()];
    }
  }
}
