package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.Utf8;

/**
 * The order of text under one of MySQL's collations, and which texts are equal in it.
 *
 * <p>Text is bytes as they are stored, which is UTF-8 for every collation but {@code binary} and
 * {@code latin1_bin}; also those of GBK and GB18030 get UTF-8. Collations "with padding" take no
 * notice of spaces at the end. Immutable; shared by all threads.
 */
public abstract class Collation {
  /** What a pattern of LIKE is made of, and when two of its characters are the same. */
  public enum Characters {
    /** Single bytes. */
    BYTES,
    /** Characters of UTF-8, each the same only as itself. */
    RUNES,
    /** Characters of UTF-8 that {@link #fold} compares. */
    WEIGHED
  }

  private final Characters characters;

  Collation(Characters characters) {
    this.characters = characters;
  }

  /**
   * The collation with this number on the wire. TiDB negates the number when it uses the collations
   * properly; any other positive number means the bytes' order.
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

  /** Whether this is the number of {@code binary}. */
  public static boolean isBinary(int id) {
    return id == 63 || id == -63 || id == 47;
  }

  /** Orders {@code left[leftFrom, leftTo)} and {@code right[rightFrom, rightTo)}. */
  public abstract int compare(
      byte[] left, int leftFrom, int leftTo, byte[] right, int rightFrom, int rightTo);

  /** Equal for texts that {@link #compare} finds equal. */
  public abstract int hash(byte[] text, int from, int to);

  /** Bytes whose unsigned order is the order of the texts. */
  public abstract byte[] sortKey(byte[] text, int from, int to);

  public Characters characters() {
    return characters;
  }

  /** Equal for two characters when a pattern of LIKE may have the one for the other. */
  public int fold(int character) {
    return character;
  }

  /** Whether upper and lower case are equal. */
  public boolean isCaseInsensitive() {
    return characters == Characters.WEIGHED;
  }

  /** Whether any bytes are text of this collation. */
  boolean takesAnyBytes() {
    return false;
  }

  /** Bytes of the character at {@code at}; 1 where none begins. */
  public final int width(byte[] text, int at, int end) {
    int character = takesAnyBytes() ? 0 : Utf8.codePoint(text, at, end);
    return character == Utf8.INVALID ? 1 : Utf8.width(character);
  }

  /** Fails when the bytes are no text of this collation's character set. */
  public final void validate(byte[] text, int from, int to) {
    if (!takesAnyBytes()) {
      Utf8.require(text, from, to);
    }
  }

  /** Where the text ends without the spaces at its end. */
  static int withoutPadding(byte[] text, int from, int to) {
    int end = to;
    while (end > from && text[end - 1] == ' ') {
      end--;
    }
    return end;
  }
}
