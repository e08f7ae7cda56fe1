package io.rutile.coprocessor.eval;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeZonesTest {
  @ParameterizedTest
  @CsvSource({
    "ROC, 2024-07-01T00:00:00Z, 8",
    "ROC, 1979-08-01T00:00:00Z, 9",
    "US/Pacific-New, 2024-07-01T00:00:00Z, -7",
    "EST, 2024-07-01T00:00:00Z, -5",
    "MST, 2024-07-01T00:00:00Z, -7",
    "HST, 2024-07-01T00:00:00Z, -10",
    "GMT+0, 2024-07-01T00:00:00Z, 0",
    "GMT-0, 2024-07-01T00:00:00Z, 0"
  })
  void supportsZoneNamesThatJavaOmits(String name, Instant time, int hours) {
    assertThat(TimeZones.of(name, 0).offsetAt(time.getEpochSecond())).isEqualTo(hours * 3600);
  }

  @ParameterizedTest
  @ValueSource(strings = {"Factory", "roc", "CTT"})
  void rejectsNamesUnknownToTikv(String name) {
    assertThatThrownBy(() -> TimeZones.of(name, 0)).isInstanceOf(PlanException.class);
  }
}
