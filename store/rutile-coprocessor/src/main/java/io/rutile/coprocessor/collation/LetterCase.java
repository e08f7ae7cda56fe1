package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.coprocessor.type.Utf8;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;

/**
 * Case conversion as in TiDB and TiKV: Unicode 15's one-to-one mappings, with MySQL's exceptions
 * for a few letters in GBK and GB18030.
 */
public enum LetterCase {
  UPPER(Character::toUpperCase),
  LOWER(Character::toLowerCase);

  /** Accented letters that GBK has only in lower case. */
  private static final String GBK_LOWER_ONLY = "àáèéêìíòóùúüāēěīńňōūǎǐǒǔǖǘǚǜ";

  private static final String GBK_UPPER_ONLY = "ⅪⅫ";

  /**
   * Letter variants that GB18030 leaves unchanged in UPPER, and maps to the base letter in LOWER.
   */
  private static final String GB18030_VARIANTS = "µǅǈǋǲςϐϑϕϖϰϱϵẛι";

  /** Inclusive ranges of letters without case in GB18030, because they postdate Unicode 5. */
  private static final int[] GB18030_WITHOUT_CASE = {
    0x25C, 0x25C, 0x261, 0x261, 0x265, 0x266, 0x26A, 0x26A, 0x26C, 0x26C, 0x282, 0x282, 0x287,
    0x287, 0x29D, 0x29E, 0x37F, 0x37F, 0x3F3, 0x3F3, 0x526, 0x52F, 0x10C7, 0x10C7, 0x10CD, 0x10CD,
    0x10D0, 0x10FA, 0x10FD, 0x10FF, 0x13A0, 0x13F5, 0x13F8, 0x13FD, 0x1C80, 0x1C88, 0x1C90, 0x1CBA,
    0x1CBD, 0x1CBF, 0x1D79, 0x1D79, 0x1D7D, 0x1D7D, 0x1D8E, 0x1D8E, 0x2CF2, 0x2CF3, 0x2D27, 0x2D27,
    0x2D2D, 0x2D2D, 0xA660, 0xA661, 0xA698, 0xA69B, 0xA78D, 0xA78D, 0xA790, 0xA794, 0xA796, 0xA7AE,
    0xA7B0, 0xA7BF, 0xA7C2, 0xA7CA, 0xA7F5, 0xA7F6, 0xAB53, 0xAB53, 0xAB70, 0xABBF, 0x104B0,
    0x104D3, 0x104D8, 0x104FB, 0x10C80, 0x10CB2, 0x10CC0, 0x10CF2, 0x118A0, 0x118DF, 0x16E40,
    0x16E7F, 0x1E900, 0x1E943
  };

  private final IntUnaryOperator unicode;

  LetterCase(IntUnaryOperator unicode) {
    this.unicode = unicode;
  }

  /** Converts the text to this case. Throws if it is not valid UTF-8. */
  public byte[] convert(CharacterSet set, byte[] text, int from, int to) {
    byte[] converted = Arrays.copyOfRange(text, from, to);
    for (int i = 0; i < converted.length; i++) {
      if (converted[i] < 0) {
        return convertCharacters(set, text, from, to);
      }
      converted[i] = (byte) convertAscii(converted[i]);
    }
    return converted;
  }

  private byte[] convertCharacters(CharacterSet set, byte[] text, int from, int to) {
    Utf8.requireValid(text, from, to);
    StringBuilder converted = new StringBuilder(to - from);
    int pos = from;
    while (pos < to) {
      int character = Utf8.codePoint(text, pos, to);
      pos += Utf8.width(character);
      converted.appendCodePoint(convert(set, character));
    }
    return converted.toString().getBytes(UTF_8);
  }

  private int convertAscii(int character) {
    return this == UPPER
        ? character >= 'a' && character <= 'z' ? character - 'a' + 'A' : character
        : character >= 'A' && character <= 'Z' ? character - 'A' + 'a' : character;
  }

  int convert(CharacterSet set, int character) {
    if (character < 0x80) {
      return convertAscii(character);
    }
    if (isAddedInUnicode16(character)) {
      return character;
    }
    if (set == CharacterSet.GBK) {
      String unchanged = this == UPPER ? GBK_LOWER_ONLY : GBK_UPPER_ONLY;
      return unchanged.indexOf(character) >= 0 ? character : unicode.applyAsInt(character);
    }
    if (set == CharacterSet.GB18030) {
      if (GB18030_VARIANTS.indexOf(character) >= 0) {
        return this == UPPER ? character : Character.toLowerCase(Character.toUpperCase(character));
      }
      if (isCaselessInGb18030(character)) {
        return character;
      }
    }
    return unicode.applyAsInt(character);
  }

  private static boolean isCaselessInGb18030(int character) {
    int index = Arrays.binarySearch(GB18030_WITHOUT_CASE, character);
    // An odd insertion point is inside a range.
    return index >= 0 || (-index - 1) % 2 == 1;
  }

  /** Whether the letter got its case mapping in Unicode 16, which TiDB does not support yet. */
  private static boolean isAddedInUnicode16(int character) {
    return character == 0x19B
        || character == 0x264
        || character >= 0x1C89 && character <= 0x1C8A
        || character >= 0xA7CB && character <= 0xA7CD
        || character >= 0xA7DA && character <= 0xA7DC
        || character >= 0x10D50 && character <= 0x10D85;
  }
}
