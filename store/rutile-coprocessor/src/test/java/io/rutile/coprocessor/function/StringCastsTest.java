package io.rutile.coprocessor.function;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Casts of values that only another function produces, which the corpus does not cover. */
class StringCastsTest {
  @ParameterizedTest
  @CsvSource({"1, 3, 0.333333333", "2.50, 2.50, 1.000000000000000000"})
  void theTextOfAQuotientHasAllStoredDigitsAsInTikv(String dividend, String divisor, String text) {
    Column quotient = Column.constant(EvalType.DECIMAL);
    quotient.appendDecimal(
        Objects.requireNonNull(Decimal.parse(dividend).dividedBy(Decimal.parse(divisor), 4)));
    FunctionTable table = new FunctionTable();
    StringCasts.define(table);
    Column result = Column.of(EvalType.BYTES);

    Objects.requireNonNull(table.find(ScalarFuncSig.CastDecimalAsString))
        .factory()
        .prepare(
            new CallSite(
                type(MysqlType.VARCHAR),
                List.of(type(MysqlType.NEW_DECIMAL)),
                List.of(),
                new byte[0]))
        .evaluate(new EvalContext(0, 0, ZoneOffset.UTC, 4, 64), new Column[] {quotient}, 1, result);

    assertThat(new String(result.bytesAt(0), UTF_8)).isEqualTo(text);
  }

  private static FieldType type(int code) {
    return FieldType.of(
        io.rutile.proto.tipb.FieldType.newBuilder().setTp(code).setFlen(-1).build());
  }
}
