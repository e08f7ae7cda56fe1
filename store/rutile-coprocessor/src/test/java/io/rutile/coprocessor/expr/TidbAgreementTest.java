package io.rutile.coprocessor.expr;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.TimeZones;
import io.rutile.coprocessor.function.Functions;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Functions that match TiDB where TiKV differs, so that pushing a filter down does not change the
 * result.
 */
class TidbAgreementTest {
  @Test
  void aNullWeekModeIsModeZero() {
    Expr day = datetime("2024-05-05 00:00:00");
    Expr mode =
        Expr.newBuilder().setTp(ExprType.Null).setFieldType(type(MysqlType.LONG_LONG, 0)).build();
    assertThat(integer(ScalarFuncSig.WeekWithMode, day, mode)).isEqualTo(18);
    assertThat(integer(ScalarFuncSig.YearWeekWithMode, day, mode)).isEqualTo(202418);
  }

  @Test
  void halfASecondOfADurationRoundsUp() {
    assertThat(integer(ScalarFuncSig.CastDurationAsInt, duration("00:00:02.5"))).isEqualTo(3);
    assertThat(integer(ScalarFuncSig.CastDurationAsInt, duration("-00:00:02.5"))).isEqualTo(-2);
    assertThat(integer(ScalarFuncSig.CastDurationAsInt, duration("-00:00:02.500001")))
        .isEqualTo(-3);
  }

  @Test
  void fractionalTimeInADstGapHasUnixTimestampZero() {
    assertThat(unixSeconds("2024-03-31 02:15:00.25")).isZero();
    assertThat(unixSeconds("2024-03-31 03:15:00.25")).isEqualTo(1_711_847_700);
  }

  private static long unixSeconds(String time) {
    return integer(
        ScalarFuncSig.CastDecimalAsInt,
        call(ScalarFuncSig.UnixTimestampDec, type(MysqlType.NEW_DECIMAL, 3), datetime(time)));
  }

  private static long integer(ScalarFuncSig function, Expr... arguments) {
    EvalContext context = new EvalContext(0, 0, TimeZones.of("Europe/Berlin", 0), 4, 64);
    Column result =
        new ExpressionCompiler(Functions.all())
            .compile(context, call(function, type(MysqlType.LONG_LONG, 0), arguments), List.of())
            .evaluate(context, new Column[0], 1);
    assertThat(result.isNull(0)).isFalse();
    return result.longAt(0);
  }

  private static Expr datetime(String text) {
    return call(ScalarFuncSig.CastStringAsTime, type(MysqlType.DATETIME, 3), string(text));
  }

  private static Expr duration(String text) {
    return call(ScalarFuncSig.CastStringAsDuration, type(MysqlType.DURATION, 6), string(text));
  }

  private static Expr string(String text) {
    return Expr.newBuilder()
        .setTp(ExprType.String)
        .setFieldType(type(MysqlType.VARCHAR, 0))
        .setVal(ByteString.copyFromUtf8(text))
        .build();
  }

  private static Expr call(ScalarFuncSig function, FieldType type, Expr... arguments) {
    return Expr.newBuilder()
        .setTp(ExprType.ScalarFunc)
        .setSig(function)
        .setFieldType(type)
        .addAllChildren(List.of(arguments))
        .build();
  }

  private static FieldType type(int type, int decimals) {
    return FieldType.newBuilder().setTp(type).setFlen(30).setDecimal(decimals).build();
  }
}
