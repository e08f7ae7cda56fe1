package io.rutile.coprocessor.type;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RealsTest {
  @ParameterizedTest
  @CsvSource({
    "1295374663764132.25, 1295374663764132.3",
    "-1295374663764132.25, -1295374663764132.3",
    "1295374663764132.75, 1295374663764132.8",
    "20231231235960.5625, 20231231235960.563",
    "2.98023223876953125e-8, 0.000000029802322387695313",
    "0.25, 0.25"
  })
  void aDoubleTieRoundsAwayFromZero(double value, String text) {
    assertThat(Reals.toText(value)).isEqualTo(text);
    assertThat(Decimal.of(value)).hasToString(text);
  }

  @ParameterizedTest
  @CsvSource({"1234567.25, 1234567.3", "-262144.125, -262144.13", "0.1, 0.1", "-0.0, -0"})
  void aFloatTieRoundsAwayFromZero(float value, String text) {
    assertThat(Reals.toText(value)).isEqualTo(text);
  }

  @Test
  void aJsonTieRoundsToEven() {
    double value = Double.parseDouble("129537466376413.125");
    assertThat(ShortestDecimal.halfEven(value)).hasToString("129537466376413.12");
  }
}
