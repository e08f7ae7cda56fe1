package io.rutile.backup.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.codec.TimeStamp;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimestampsTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-31T12:00:00Z",
        "2026-01-31t12:00:00.000z",
        "2026-01-31T12:00Z",
        "2026-01-31 12:00:00 UTC",
        "2026-01-31 20:00:00+0800",
        "2026-01-31 07:00 -05:00",
        "2026-01-31 13:00:00+01"
      })
  void parsesCommonTimeFormats(String text) {
    long millis = Instant.parse("2026-01-31T12:00:00Z").toEpochMilli();

    assertThat(Timestamps.parse(text)).isEqualTo(TimeStamp.compose(millis, 0));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-31 12:00:00",
        "2026-01-31",
        "2026-02-30T12:00Z",
        "2026-01-31T12:00+99",
        ""
      })
  void rejectsAmbiguousAndInvalidTimes(String text) {
    assertThatThrownBy(() -> Timestamps.parse(text)).hasMessageContaining("a time with its zone");
  }
}
