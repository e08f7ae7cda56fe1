package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.collation.CharacterCollation.MalformedPolicy;
import java.util.Arrays;

/**
 * {@code gbk_bin}, which orders by GBK code, and {@code gbk_chinese_ci}, which orders Chinese
 * characters by pinyin. A character that GBK lacks counts as a question mark.
 */
final class GbkCollations {
  private GbkCollations() {}

  static Collation binary() {
    return Binary.COLLATION;
  }

  static Collation chinese() {
    return Chinese.COLLATION;
  }

  private static int code(int character) {
    int code = GbCodes.gbk(character);
    return code == 0 && character != 0 ? '?' : code;
  }

  private static final class Binary {
    static final Collation COLLATION =
        new CharacterCollation(
            Collation.Characters.RUNES, GbkCollations::code, MalformedPolicy.QUESTION_MARK, 1);
  }

  private static final class Chinese {
    static final Collation COLLATION = create();

    private static Collation create() {
      char[] weights = new char[0x10000];
      Arrays.fill(weights, '?');
      for (int character = 0; character < 128; character++) {
        weights[character] = (char) asciiWeight(character);
      }
      WeightFile.readOrder(
          "gbk-chinese-ci.txt", (character, weight) -> weights[character] = (char) weight);
      return new CharacterCollation(
          Collation.Characters.WEIGHTED,
          character -> character < weights.length ? weights[character] : '?',
          MalformedPolicy.ENDS_TEXT,
          1);
    }

    /** MySQL's table puts some punctuation out of ASCII order. */
    private static int asciiWeight(int character) {
      return switch (character) {
        case '[' -> '\\';
        case ']' -> '[';
        case '~' -> 'Y';
        default -> character >= 'a' && character <= 'z' ? character - 'a' + 'A' : character;
      };
    }
  }
}
