package io.rutile.base.bytes;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class BytesTest {
  private static boolean overlap(String start, String end, String otherStart, String otherEnd) {
    boolean shared = Bytes.overlap(key(start), key(end), key(otherStart), key(otherEnd));
    assertThat(Bytes.overlap(key(otherStart), key(otherEnd), key(start), key(end)))
        .isEqualTo(shared);
    return shared;
  }

  private static byte[] key(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Test
  void rangesOverlapWhenTheyShareKeys() {
    assertThat(overlap("b", "d", "c", "e")).isTrue();
    assertThat(overlap("b", "e", "c", "d")).isTrue();
    assertThat(overlap("b", "d", "d", "e")).isFalse();
    assertThat(overlap("b", "", "d", "e")).as("without an upper bound").isTrue();
    assertThat(overlap("b", "", "", "b")).isFalse();
    assertThat(overlap("", "", "x", "")).isTrue();
  }
}
