package io.rutile.coprocessor.expr;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.vector.Column;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SignatureTest {
  private static final int ROWS = 100;

  @ParameterizedTest
  @CsvSource({"10, 0", "3200, 9", "40000, 99"})
  void aRowFunctionPassesMoreCheckpointsOnLongerValues(int valueBytes, int expected) {
    Column values = Column.of(EvalType.BYTES);
    for (int row = 0; row < ROWS; row++) {
      values.appendBytes(new byte[valueBytes]);
    }
    AtomicInteger checkpoints = new AtomicInteger();
    EvalContext context = new EvalContext(0, 0, ZoneOffset.UTC, 4, 64);
    context.setCheckpoint(checkpoints::incrementAndGet);

    Signature.strict((_, _, row, result) -> result.appendLong(row))
        .evaluate(context, new Column[] {values}, ROWS, Column.of(EvalType.INT));

    assertThat(checkpoints).hasValue(expected);
  }
}
