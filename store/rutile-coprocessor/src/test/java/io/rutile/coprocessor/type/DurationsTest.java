package io.rutile.coprocessor.type;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.coprocessor.eval.EvalContext;
import java.time.ZoneOffset;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationsTest {
  private static final long FLAGS =
      EvalContext.IN_SELECT | EvalContext.TRUNCATE_AS_WARNING | EvalContext.OVERFLOW_AS_WARNING;

  @ParameterizedTest
  @CsvSource({
    "10:11:12, 0, 10:11:12, 0",
    "10:11, 0, 10:11:00, 0",
    "1011, 0, 00:10:11, 0",
    "-1 2:03:04.56, 1, -26:03:04.6, 0",
    "1 2, 0, 26:00:00, 0",
    "11:12:13abc, 0, 11:12:13, 1",
    "900:00:00, 0, 838:59:59, 1",
    "2020-01-02 03:04:05.6, 1, 03:04:05.6, 0",
    "20200102030405, 0, 03:04:05, 0",
    "10:60:00, 0, none, 0",
    "abc, 0, none, 0",
  })
  void parsesText(String input, int fsp, String expected, int warnings) {
    EvalContext context = new EvalContext(FLAGS, 0, ZoneOffset.UTC, 4, 64);
    long duration = Durations.parse(context, input, fsp);
    assertThat(duration == Durations.INVALID ? "none" : Durations.toText(duration))
        .isEqualTo(expected);
    assertThat(context.warningCount()).isEqualTo(warnings);
  }
}
