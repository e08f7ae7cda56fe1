package io.rutile.coprocessor.collation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.PlanException;
import org.junit.jupiter.api.Test;

class BinaryCollationTest {
  private static final int BINARY = 63;
  private static final int UTF8MB4_BIN = -46;
  private static final int LEGACY_UTF8MB4_BIN = 46;

  @Test
  void onlyPadSpaceCollationsIgnoreTrailingSpaces() {
    assertThat(compare(UTF8MB4_BIN, "a", "a  ")).isZero();
    assertThat(compare(BINARY, "a", "a  ")).isNegative();
    assertThat(compare(LEGACY_UTF8MB4_BIN, "a", "a  ")).isNegative();
    assertThat(hash(UTF8MB4_BIN, "long enough a text")).isEqualTo(hash(-83, "long enough a text "));
    assertThat(Collation.of(UTF8MB4_BIN).sortKey("xa ".getBytes(UTF_8), 1, 3)).containsExactly('a');
  }

  @Test
  void bytesAreUnsigned() {
    assertThat(compare(UTF8MB4_BIN, "z", "é")).isNegative();
  }

  @Test
  void validatesUtf8() {
    byte[] truncated = {'a', (byte) 0xC3};
    Collation.of(BINARY).validate(truncated, 0, 2);
    Collation.of(UTF8MB4_BIN).validate(truncated, 0, 1);
    assertThatThrownBy(() -> Collation.of(UTF8MB4_BIN).validate(truncated, 0, 2))
        .isInstanceOf(EvalException.class);
  }

  @Test
  void unknownNewCollationsAreRejected() {
    assertThatThrownBy(() -> Collation.of(-1)).isInstanceOf(PlanException.class);
  }

  private static int compare(int id, String left, String right) {
    byte[] first = left.getBytes(UTF_8);
    byte[] second = right.getBytes(UTF_8);
    return Collation.of(id).compare(first, 0, first.length, second, 0, second.length);
  }

  private static int hash(int id, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    return Collation.of(id).hash(bytes, 0, bytes.length);
  }
}
