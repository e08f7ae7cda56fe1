package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.collation.CharacterCollation.Malformed;

/**
 * {@code gb18030_bin}, which orders by the codes, and {@code gb18030_chinese_ci}: first all that is
 * not Chinese, in upper case and with the short codes before the long ones, then Chinese by sound.
 */
final class Gb18030Collations {
  /** Weights of characters whose codes have four bytes begin here. */
  private static final int LONG_CODES = 0xFF000000;

  private static final int CHINESE = 0xFFA00000;

  /** Behind the last Chinese character that has a place. */
  private static final int END = 0x2B800;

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
            Collation.Characters.BYTES, GbCodes::gb18030, Malformed.QUESTION_MARK, 1);
  }

  private static final class Chinese {
    /** 0 for all other characters. */
    private static final char[] PLACES = new char[END];

    static final Collation COLLATION;

    static {
      WeightFile.readOrder("pinyin.txt", (character, place) -> PLACES[character] = (char) place);
      COLLATION =
          new CharacterCollation(
              Collation.Characters.WEIGHED, Chinese::weight, Malformed.ENDS_TEXT, 1);
    }

    private static int weight(int character) {
      if (character < END && PLACES[character] != 0) {
        return CHINESE + PLACES[character];
      }
      int code = GbCodes.gb18030(LetterCase.UPPER.convert(CharacterSet.GB18030, character));
      return code >>> 16 == 0 ? code : LONG_CODES + GbCodes.index(code);
    }
  }
}
