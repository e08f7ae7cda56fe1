package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.collation.CharacterCollation.MalformedPolicy;

/**
 * {@code gb18030_bin}, which orders by code, and {@code gb18030_chinese_ci}. The latter orders
 * non-Chinese characters first, by upper-case code with short codes before long ones, and then
 * Chinese characters by pinyin.
 */
final class Gb18030Collations {
  /** The base weight of characters with four-byte codes. */
  private static final int FOUR_BYTE_BASE_WEIGHT = 0xFF000000;

  private static final int CHINESE_BASE_WEIGHT = 0xFFA00000;

  /** An exclusive upper bound for the characters in the pinyin table. */
  private static final int PINYIN_TABLE_SIZE = 0x2B800;

  private Gb18030Collations() {}

  static Collation binary() {
    return Binary.COLLATION;
  }

  static Collation chinese() {
    return Chinese.COLLATION;
  }

  private static final class Binary {
    static final Collation COLLATION =
        new CharacterCollation(
            Collation.Characters.BYTES, GbCodes::gb18030, MalformedPolicy.QUESTION_MARK, 1);
  }

  private static final class Chinese {
    /** The pinyin rank of each character, or 0 if it has none. */
    private static final char[] PINYIN_RANKS = new char[PINYIN_TABLE_SIZE];

    static final Collation COLLATION;

    static {
      WeightFile.readOrder(
          "pinyin.txt", (character, rank) -> PINYIN_RANKS[character] = (char) rank);
      COLLATION =
          new CharacterCollation(
              Collation.Characters.WEIGHTED, Chinese::weight, MalformedPolicy.ENDS_TEXT, 1);
    }

    private static int weight(int character) {
      if (character < PINYIN_TABLE_SIZE && PINYIN_RANKS[character] != 0) {
        return CHINESE_BASE_WEIGHT + PINYIN_RANKS[character];
      }
      int code = GbCodes.gb18030(LetterCase.UPPER.convert(CharacterSet.GB18030, character));
      return code >>> 16 == 0 ? code : FOUR_BYTE_BASE_WEIGHT + GbCodes.index(code);
    }
  }
}
