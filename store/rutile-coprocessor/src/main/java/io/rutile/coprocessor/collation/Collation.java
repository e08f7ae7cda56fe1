package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.Utf8;

/**
 * A MySQL collation, which defines the order and equality of strings.
 *
 * <p>Strings are passed as stored, which is UTF-8 for every collation except {@code binary} and
 * {@code latin1_bin}, even for GBK and GB18030. PAD SPACE collations ignore trailing spaces.
 * Immutable and thread-safe.
 */
public abstract class Collation {
  /** How LIKE splits a string into characters and compares them. */
  public enum Characters {
    /** Single bytes. */
    BYTES,
    /** UTF-8 code points, compared exactly. */
    RUNES,
    /** UTF-8 code points, compared by {@link #fold}. */
    WEIGHTED
  }

  private final Characters characters;

  Collation(Characters characters) {
    this.characters = characters;
  }

  /**
   * Returns the collation with this wire ID. TiDB negates the ID when its new collation framework
   * is enabled; a positive ID means byte order.
   */
  public static Collation of(int id) {
    return switch (id) {
      case 63, -63, 47 -> BinaryCollation.BINARY;
      case -46, -83, -65 -> BinaryCollation.UTF8MB4_BIN;
      case -309 -> BinaryCollation.UTF8MB4_BIN_WITHOUT_PADDING;
      case -47 -> BinaryCollation.LATIN1_BIN;
      case -45, -33 -> GeneralCollation.INSTANCE;
      case -224, -192 -> UnicodeCollation.version4();
      case -255 -> UnicodeCollation.version9();
      case -87 -> GbkCollations.binary();
      case -28 -> GbkCollations.chinese();
      case -249 -> Gb18030Collations.binary();
      case -248 -> Gb18030Collations.chinese();
      default -> {
        if (id < 0) {
          throw new PlanException("Unsupported collation: " + id);
        }
        yield BinaryCollation.UTF8MB4_BIN_WITHOUT_PADDING;
      }
    };
  }

  /** Whether this ID denotes {@code binary}. */
  public static boolean isBinary(int id) {
    return id == 63 || id == -63 || id == 47;
  }

  /** Compares {@code left[leftFrom, leftTo)} with {@code right[rightFrom, rightTo)}. */
  public abstract int compare(
      byte[] left, int leftFrom, int leftTo, byte[] right, int rightFrom, int rightTo);

  /** A hash that is consistent with {@link #compare}. */
  public abstract int hash(byte[] text, int from, int to);

  /** Returns a key whose unsigned byte order matches this collation. */
  public abstract byte[] sortKey(byte[] text, int from, int to);

  public Characters characters() {
    return characters;
  }

  /** Returns the same value for characters that LIKE treats as equal. */
  public int fold(int character) {
    return character;
  }

  public boolean isCaseInsensitive() {
    return characters == Characters.WEIGHTED;
  }

  /** Whether every byte sequence is valid in this collation. */
  boolean acceptsAnyBytes() {
    return false;
  }

  /** The length in bytes of the character at {@code pos}, or 1 if it is invalid. */
  public final int width(byte[] text, int pos, int end) {
    int character = acceptsAnyBytes() ? 0 : Utf8.codePoint(text, pos, end);
    return character == Utf8.INVALID ? 1 : Utf8.width(character);
  }

  /** Throws if the bytes are invalid in this collation's character set. */
  public final void validate(byte[] text, int from, int to) {
    if (!acceptsAnyBytes()) {
      Utf8.requireValid(text, from, to);
    }
  }

  /** The end of the string, excluding trailing spaces. */
  public static int unpaddedEnd(byte[] text, int from, int to) {
    int end = to;
    while (end > from && text[end - 1] == ' ') {
      end--;
    }
    return end;
  }
}
