package io.rutile.coprocessor.collation;

import io.rutile.coprocessor.collation.CharacterCollation.MalformedPolicy;
import java.util.HexFormat;

/** The weights of {@code utf8mb4_general_ci}: mostly the upper-case letter without its accent. */
final class GeneralCollation {
  static final Collation INSTANCE = create();

  private static final int SUPPLEMENTARY_WEIGHT = 0xFFFD;

  private GeneralCollation() {}

  private static Collation create() {
    char[] weights = new char[0x10000];
    for (int character = 0; character < weights.length; character++) {
      weights[character] = (char) character;
    }
    WeightFile.readRanges(
        "general-ci.txt",
        (first, last, rule) -> {
          int step = rule.startsWith("+") ? 1 : 0;
          int weight = HexFormat.fromHexDigits(rule, step, rule.length());
          for (int character = first; character <= last; character++) {
            weights[character] = (char) (weight + step * (character - first));
          }
        });
    return new CharacterCollation(
        Collation.Characters.WEIGHTED,
        character -> character < weights.length ? weights[character] : SUPPLEMENTARY_WEIGHT,
        MalformedPolicy.ENDS_TEXT,
        2);
  }
}
