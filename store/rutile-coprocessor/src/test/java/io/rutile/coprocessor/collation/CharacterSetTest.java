package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.coprocessor.eval.EvalException;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that unmappable characters, and those that encode but do not decode, are handled as in
 * TiKV.
 */
class CharacterSetTest {
  @ParameterizedTest
  @CsvSource({
    "GBK, a€, 6180",
    "GBK, ¥, 26233136353b",
    "GB18030, €, a2e3",
    "GB18030, ¥, 81308436",
    "LATIN1, €, e282ac",
    "ASCII, €, e282ac"
  })
  void encodes(CharacterSet set, String text, String hex) {
    byte[] bytes = text.getBytes(UTF_8);
    assertThat(HexFormat.of().formatHex(set.encode(bytes, 0, bytes.length))).isEqualTo(hex);
  }

  @ParameterizedTest
  @EnumSource(names = {"GBK", "GB18030", "LATIN1", "ASCII"})
  void doesNotDecodeTheEuroByte(CharacterSet set) {
    assertThatThrownBy(() -> set.decode(new byte[] {(byte) 0x80}, 0, 1))
        .isInstanceOf(EvalException.class)
        .hasMessageStartingWith("Cannot convert string");
  }
}
