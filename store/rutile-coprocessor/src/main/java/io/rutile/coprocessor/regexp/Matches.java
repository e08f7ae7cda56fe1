package io.rutile.coprocessor.regexp;

import io.rutile.coprocessor.type.Utf8;

/**
 * Iterates over the non-overlapping matches in a text. An empty match at the end of the previous
 * match is skipped.
 */
public final class Matches {
  private final Regexp regexp;
  private final byte[] text;
  private final int from;
  private final int to;
  private final int[] positions;
  private int start;
  private int lastEnd = -1;

  /**
   * @param text valid UTF-8 in {@code [from, to)}
   * @param positions receives the positions of each match, see {@link Regexp#find}
   */
  public Matches(Regexp regexp, byte[] text, int from, int to, int[] positions) {
    this.regexp = regexp;
    this.text = text;
    this.from = from;
    this.to = to;
    this.positions = positions;
    this.start = from;
  }

  /** Advances to the next match. Returns false if there is none. */
  public boolean next() {
    if (!regexp.find(text, from, to, start, positions)) {
      return false;
    }
    if (positions[0] == positions[1] && positions[1] == lastEnd) {
      if (start == to) {
        return false;
      }
      start = Utf8.offset(text, start, to, 1);
      if (!regexp.find(text, from, to, start, positions)) {
        return false;
      }
    }
    start = positions[1];
    lastEnd = positions[1];
    return true;
  }

  /** Advances by {@code count} matches. Returns false if there are fewer. */
  public boolean next(long count) {
    for (long i = 0; i < count; i++) {
      if (!next()) {
        return false;
      }
    }
    return true;
  }
}
