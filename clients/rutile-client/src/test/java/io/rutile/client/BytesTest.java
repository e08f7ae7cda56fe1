package io.rutile.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BytesTest {
  @ParameterizedTest
  @CsvSource({
    "757365722f5a6fc3ab, user/Zoë",
    "610a1b00, a\\x0a\\x1b\\x00",
    "5c783030, \\\\x00",
    "c361ff, \\xc3a\\xff",
    "e280ae, \\xe2\\x80\\xae",
    "f09f9880e282, 😀\\xe2\\x82"
  })
  void printsTextAndEscapesTheRest(String hex, String printed) {
    assertThat(Bytes.fromHex(hex)).hasToString(printed);
    assertThat(Bytes.fromHex(hex).toHex()).isEqualTo(hex);
  }

  @Test
  void copiesArraysOnInputAndOutput() {
    byte[] array = {1};
    Bytes bytes = Bytes.of(array);
    array[0] = 2;
    bytes.toByteArray()[0] = 3;

    assertThat(bytes).isEqualTo(Bytes.fromHex("01")).hasSameHashCodeAs(Bytes.fromHex("01"));
  }

  @Test
  void sortsAsTheClusterDoes() {
    assertThat(Stream.of("", "00", "7f", "7f00", "80", "ff").map(Bytes::fromHex)).isSorted();
    assertThat(Bytes.ofLong(255)).isLessThan(Bytes.ofLong(256));
    assertThat(Bytes.ofLong(-7).toLong()).isEqualTo(-7);
    assertThatIllegalStateException().isThrownBy(Bytes.of("7")::toLong);
  }

  @Test
  void rangesCoverPrefixesAndContinueAfterAKey() {
    Range range = Range.prefix(Bytes.fromHex("61ff"));

    assertThat(range.end()).isEqualTo(Bytes.of("b"));
    assertThat(Range.prefix(Bytes.fromHex("ff"))).isEqualTo(Range.from(Bytes.fromHex("ff")));
    assertThat(range.after(range.start()).start()).isEqualTo(Bytes.fromHex("61ff00"));
    assertThat(range.after(Bytes.EMPTY)).isEqualTo(range);
    assertThat(range.after(Bytes.of("c"))).isEqualTo(Range.of(range.end(), range.end()));
    assertThatIllegalArgumentException().isThrownBy(() -> Range.of(Bytes.of("b"), Bytes.of("a")));
  }
}
