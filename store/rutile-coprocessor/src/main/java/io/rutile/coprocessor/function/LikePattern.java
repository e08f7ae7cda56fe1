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
 * <p>A pattern is compared as bytes if it has no {@code _} and each of its characters matches only
 * itself. Otherwise each character of the text and the pattern is mapped to an int by {@link
 * Collation#fold}. Matching is linear in the text, except for parts with a {@code _}, which are
 * tried at every position.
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

  /** The folded characters of the current text. A long text uses the request's scratch array. */
  private int[] characters = shortText;

  LikePattern(Collation collation, byte[] pattern, int from, int to, int escape) {
    this.collation = collation;
    this.bytewise = collation.characters() == Characters.BYTES;
    PartsBuilder builder = new PartsBuilder();
    int pos = from;
    while (pos < to) {
      int character = next(pattern, pos, to);
      int end = pos + width(pattern, pos, to);
      // A trailing escape character is a literal.
      boolean isEscape = character == escape && end < to;
      if (isEscape) {
        pos = end;
        character = next(pattern, pos, to);
        end += width(pattern, pos, to);
      }
      boolean isLiteralChar = isEscape || character == escape;
      if (!isLiteralChar && character == '%') {
        builder.endPart();
      } else if (!isLiteralChar && character == '_') {
        builder.addWildcard();
      } else {
        builder.addLiteral(character, pattern, pos, end);
      }
      pos = end;
    }
    builder.endPart();
    parts = builder.parts.toArray(int[][]::new);
    literals = builder.isLiteral ? builder.literals.toArray(byte[][]::new) : new byte[0][];
    borders = new int[parts.length][];
    int totalLength = 0;
    for (int i = 0; i < parts.length; i++) {
      borders[i] = failureTable(parts[i]);
      totalLength += parts[i].length;
    }
    minCharacters = totalLength;
  }

  /** Estimates the memory needed to compile a pattern. */
  static long sizeBytes(byte[] pattern, int from, int to) {
    long bytes = 0;
    for (int pos = from; pos < to; pos++) {
      bytes += pattern[pos] == '%' ? PART_BYTES : CHARACTER_BYTES;
    }
    return bytes;
  }

  /** Collects the parts of a pattern. */
  private final class PartsBuilder {
    final List<int[]> parts = new ArrayList<>();
    final List<byte[]> literals = new ArrayList<>();
    boolean isLiteral = collation.characters() != Characters.WEIGHTED;
    private int[] part = new int[16];
    private int length;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    void addWildcard() {
      add(ANY);
      isLiteral = false;
    }

    void addLiteral(int character, byte[] pattern, int from, int to) {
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
      int found = Search.indexOf(text, start, end, literals[i], 0, literals[i].length);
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
      return length == first.length && matchesAt(first, 0);
    }
    int start = first.length;
    int end = length - last.length;
    if (start > end || !matchesAt(first, 0) || !matchesAt(last, end)) {
      return false;
    }
    for (int i = 1; i < parts.length - 1; i++) {
      start =
          borders[i].length == parts[i].length
              ? findEndWithKmp(i, start, end)
              : findEndNaively(i, start, end);
      if (start < 0) {
        return false;
      }
    }
    return true;
  }

  private boolean matchesAt(int[] part, int pos) {
    for (int i = 0; i < part.length; i++) {
      if (part[i] != characters[pos + i] && part[i] != ANY) {
        return false;
      }
    }
    return true;
  }

  /** Returns the end of the part's first occurrence in {@code [from, to)}, or -1. */
  private int findEndWithKmp(int partIndex, int from, int to) {
    int[] part = parts[partIndex];
    int matchedLength = 0;
    int pos = from;
    while (matchedLength < part.length) {
      if (pos == to) {
        return -1;
      }
      int next = characters[pos++];
      while (matchedLength > 0 && part[matchedLength] != next) {
        matchedLength = borders[partIndex][matchedLength - 1];
      }
      if (part[matchedLength] == next) {
        matchedLength++;
      }
    }
    return pos;
  }

  private int findEndNaively(int partIndex, int from, int to) {
    int[] part = parts[partIndex];
    for (int pos = from; pos <= to - part.length; pos++) {
      if (matchesAt(part, pos)) {
        return pos + part.length;
      }
    }
    return -1;
  }

  /**
   * Returns the Knuth-Morris-Pratt failure function, or an empty array if the part contains {@code
   * _}.
   */
  private static int[] failureTable(int[] part) {
    int[] borders = new int[part.length];
    int matchedLength = 0;
    for (int i = 0; i < part.length; i++) {
      if (part[i] == ANY) {
        return new int[0];
      }
      if (i == 0) {
        continue;
      }
      while (matchedLength > 0 && part[matchedLength] != part[i]) {
        matchedLength = borders[matchedLength - 1];
      }
      if (part[matchedLength] == part[i]) {
        matchedLength++;
      }
      borders[i] = matchedLength;
    }
    return borders;
  }

  /** Folds the text into {@link #characters}, and returns the number of characters. */
  private int read(byte[] text, int from, int to) {
    if (characters.length < to - from) {
      characters = QueryMemory.scratchInts(to - from);
    }
    int length = 0;
    int pos = from;
    while (pos < to) {
      characters[length++] = fold(next(text, pos, to));
      pos += width(text, pos, to);
    }
    return length;
  }

  private int next(byte[] text, int pos, int to) {
    if (bytewise) {
      return text[pos] & 0xFF;
    }
    int character = Utf8.codePoint(text, pos, to);
    return character == Utf8.INVALID ? REPLACEMENT : character;
  }

  private int width(byte[] text, int pos, int to) {
    int character = bytewise || text[pos] >= 0 ? 0 : Utf8.codePoint(text, pos, to);
    return character == Utf8.INVALID ? 1 : Utf8.width(character);
  }

  private int fold(int character) {
    return bytewise ? character : collation.fold(character);
  }
}
