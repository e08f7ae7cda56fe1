package io.rutile.coprocessor.function;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.collation.Collation.Characters;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.type.Utf8;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A compiled LIKE pattern. It is split at each {@code %}: the first part must be a prefix of the
 * text, the last a suffix, and each part in between is matched at its first occurrence.
 *
 * <p>A pattern without {@code _} whose characters equal only themselves is compared as bytes.
 * Otherwise each character of the text and the pattern is folded to an int. Matching is linear in
 * the text, except for parts with a {@code _}, which are tried at every position.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class LikePattern {
  /** The {@code _} wildcard. No character folds to this value. */
  private static final int ANY = Integer.MIN_VALUE;

  private static final int REPLACEMENT = 0xFFFD;

  private static final int CHARACTER_BYTES = 16;
  private static final int PART_BYTES = 80;

  private final Collation collation;
  private final boolean bytewise;

  /** The parts between the {@code %} wildcards. */
  private final int[][] parts;

  /** The Knuth-Morris-Pratt failure function of each part without a {@code _}. */
  private final int[][] borders;

  /** The parts as bytes, or empty if the pattern cannot be compared bytewise. */
  private final byte[][] literals;

  private final int minCharacters;
  private final int[] shortText = new int[64];

  /**
   * The folded characters of the text being matched. A long text uses the request's scratch array.
   */
  private int[] characters = shortText;

  LikePattern(Collation collation, byte[] pattern, int from, int to, int escape) {
    this.collation = collation;
    this.bytewise = collation.characters() == Characters.BYTES;
    Reader reader = new Reader();
    int at = from;
    while (at < to) {
      int character = next(pattern, at, to);
      int end = at + width(pattern, at, to);
      // A trailing escape character is a literal.
      boolean escapes = character == escape && end < to;
      if (escapes) {
        at = end;
        character = next(pattern, at, to);
        end += width(pattern, at, to);
      }
      boolean plain = escapes || character == escape;
      if (!plain && character == '%') {
        reader.endPart();
      } else if (!plain && character == '_') {
        reader.any();
      } else {
        reader.literal(character, pattern, at, end);
      }
      at = end;
    }
    reader.endPart();
    parts = reader.parts.toArray(int[][]::new);
    literals = reader.isLiteral ? reader.literals.toArray(byte[][]::new) : new byte[0][];
    borders = new int[parts.length][];
    int least = 0;
    for (int i = 0; i < parts.length; i++) {
      borders[i] = borders(parts[i]);
      least += parts[i].length;
    }
    minCharacters = least;
  }

  /** Estimates the memory needed to compile a pattern. */
  static long sizeBytes(byte[] pattern, int from, int to) {
    long bytes = 0;
    for (int at = from; at < to; at++) {
      bytes += pattern[at] == '%' ? PART_BYTES : CHARACTER_BYTES;
    }
    return bytes;
  }

  /** Collects the parts of a pattern. */
  private final class Reader {
    final List<int[]> parts = new ArrayList<>();
    final List<byte[]> literals = new ArrayList<>();
    boolean isLiteral = collation.characters() != Characters.WEIGHTED;
    private int[] part = new int[16];
    private int length;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    void any() {
      add(ANY);
      isLiteral = false;
    }

    void literal(int character, byte[] pattern, int from, int to) {
      add(fold(character));
      bytes.write(pattern, from, to - from);
      isLiteral &= bytewise || character != REPLACEMENT;
    }

    void endPart() {
      parts.add(Arrays.copyOf(part, length));
      literals.add(bytes.toByteArray());
      length = 0;
      bytes.reset();
    }

    private void add(int character) {
      if (length == part.length) {
        part = Arrays.copyOf(part, length * 2);
      }
      part[length++] = character;
    }
  }

  boolean matches(byte[] text, int from, int to) {
    if (literals.length > 0) {
      return matchesBytes(text, from, to);
    }
    boolean matches = to - from >= minCharacters && matchesCharacters(read(text, from, to));
    characters = shortText;
    return matches;
  }

  private boolean matchesBytes(byte[] text, int from, int to) {
    byte[] first = literals[0];
    byte[] last = literals[literals.length - 1];
    if (literals.length == 1) {
      return Arrays.equals(text, from, to, first, 0, first.length);
    }
    int start = from + first.length;
    int end = to - last.length;
    if (start > end
        || !Arrays.equals(text, from, start, first, 0, first.length)
        || !Arrays.equals(text, end, to, last, 0, last.length)) {
      return false;
    }
    for (int i = 1; i < literals.length - 1; i++) {
      int found = Search.first(text, start, end, literals[i], 0, literals[i].length);
      if (found == Search.NONE) {
        return false;
      }
      start = found + literals[i].length;
    }
    return true;
  }

  private boolean matchesCharacters(int length) {
    int[] first = parts[0];
    int[] last = parts[parts.length - 1];
    if (parts.length == 1) {
      return length == first.length && isAt(first, 0);
    }
    int start = first.length;
    int end = length - last.length;
    if (start > end || !isAt(first, 0) || !isAt(last, end)) {
      return false;
    }
    for (int i = 1; i < parts.length - 1; i++) {
      start =
          borders[i].length == parts[i].length
              ? end(i, start, end)
              : endByNaiveSearch(i, start, end);
      if (start < 0) {
        return false;
      }
    }
    return true;
  }

  private boolean isAt(int[] part, int at) {
    for (int i = 0; i < part.length; i++) {
      if (part[i] != characters[at + i] && part[i] != ANY) {
        return false;
      }
    }
    return true;
  }

  /** Returns the end of the part's first occurrence in {@code [from, to)}, or -1. */
  private int end(int number, int from, int to) {
    int[] part = parts[number];
    int same = 0;
    int at = from;
    while (same < part.length) {
      if (at == to) {
        return -1;
      }
      int next = characters[at++];
      while (same > 0 && part[same] != next) {
        same = borders[number][same - 1];
      }
      if (part[same] == next) {
        same++;
      }
    }
    return at;
  }

  private int endByNaiveSearch(int number, int from, int to) {
    int[] part = parts[number];
    for (int at = from; at <= to - part.length; at++) {
      if (isAt(part, at)) {
        return at + part.length;
      }
    }
    return -1;
  }

  /**
   * Returns the Knuth-Morris-Pratt failure function, or an empty array if the part contains {@code
   * _}.
   */
  private static int[] borders(int[] part) {
    int[] borders = new int[part.length];
    int same = 0;
    for (int i = 0; i < part.length; i++) {
      if (part[i] == ANY) {
        return new int[0];
      }
      if (i == 0) {
        continue;
      }
      while (same > 0 && part[same] != part[i]) {
        same = borders[same - 1];
      }
      if (part[same] == part[i]) {
        same++;
      }
      borders[i] = same;
    }
    return borders;
  }

  /** Fills {@link #characters} and returns their count. */
  private int read(byte[] text, int from, int to) {
    if (characters.length < to - from) {
      characters = QueryMemory.scratchInts(to - from);
    }
    int length = 0;
    int at = from;
    while (at < to) {
      characters[length++] = fold(next(text, at, to));
      at += width(text, at, to);
    }
    return length;
  }

  private int next(byte[] text, int at, int to) {
    if (bytewise) {
      return text[at] & 0xFF;
    }
    int character = Utf8.codePoint(text, at, to);
    return character == Utf8.INVALID ? REPLACEMENT : character;
  }

  private int width(byte[] text, int at, int to) {
    int character = bytewise || text[at] >= 0 ? 0 : Utf8.codePoint(text, at, to);
    return character == Utf8.INVALID ? 1 : Utf8.width(character);
  }

  private int fold(int character) {
    return bytewise ? character : collation.fold(character);
  }
}
