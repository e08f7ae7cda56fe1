package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks sort keys against those of TiKV and MySQL. */
class Gb18030CollationsTest {
  @ParameterizedTest
  @CsvSource({
    "'A ', 41, 41",
    "a, 61, 41",
    "中文, d6d0cec4, ffa09bc1ffa078bd",
    "䦃, fe89, ffa09e8a",
    "€, a2e3, a2e3",
    "ḿ, a8bc, ff001d20",
    "\uE7C7, 8135f437, ff001d21",
    "ǹ, a8bf, ff000154",
    "ﷻ, 8430fe35, ff00988f",
    "😃, 9439fc39, ff03d84b",
    "x𝌆 ☃, 789432ef32208137a330, 58ff03b54e20ff0023c8",
  })
  void sortKeysMatch(String text, String binary, String chinese) {
    assertThat(key(-249, text)).isEqualTo(binary);
    assertThat(key(-248, text)).isEqualTo(chinese);
  }

  private static String key(int id, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    return HexFormat.of().formatHex(Collation.of(id).sortKey(bytes, 0, bytes.length));
  }
}
