package io.rutile.coprocessor.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.Zone;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** For any input, a time function returns a value or NULL, or throws an error with a MySQL code. */
class TimeFunctionsTest {
  private static final int ROWS = 300;
  private static final String LETTERS =
      "0123456789012345678901234567890123456789-:. T+Z%YmdHisfpj中e";
  private static final long[] FLAGS = {
    EvalContext.IN_INSERT,
    EvalContext.IN_SELECT | EvalContext.TRUNCATE_AS_WARNING | EvalContext.OVERFLOW_AS_WARNING
  };
  private static final long[] MODES = {
    0,
    EvalContext.STRICT_ALL_TABLES,
    EvalContext.INVALID_DATES,
    EvalContext.NO_ZERO_DATE | EvalContext.NO_ZERO_IN_DATE
  };

  private static final int SIMPLE_UNIT_COUNT = IntervalUnit.SECOND_MICROSECOND.ordinal();
  private static final EvalContext PLAIN = new EvalContext(0, 0, Zone.UTC, 4, 64);

  private final FunctionTable table = new FunctionTable();

  TimeFunctionsTest() {
    DateFunctions.define(table);
    DateConstructorFunctions.define(table);
    TimeSumFunctions.define(table);
    IntervalFunctions.define(table);
    TimeFormatFunctions.define(table);
    TimeCasts.define(table);
    DurationCasts.define(table);
  }

  @Seeds(3)
  void randomArgumentsYieldAResultOrAMysqlError(long seed) {
    Random random = new Random(seed);
    for (ScalarFuncSig name : ScalarFuncSig.values()) {
      Signature signature = table.find(name);
      if (signature != null) {
        call(name, signature, random);
      }
    }
  }

  private static void call(ScalarFuncSig name, Signature signature, Random random) {
    EvalContext context =
        new EvalContext(
            FLAGS[random.nextInt(FLAGS.length)],
            MODES[random.nextInt(MODES.length)],
            Zone.of(ZoneId.of(random.nextBoolean() ? "America/New_York" : "UTC")),
            4,
            64);
    List<FieldType> types = new ArrayList<>();
    List<Column> constants = new ArrayList<>();
    List<EvalType> arguments = signature.arguments();
    for (int i = 0; i < arguments.size(); i++) {
      types.add(type(arguments.get(i)));
      constants.add(null);
      boolean isTimestampDiff = name == ScalarFuncSig.TimestampDiff;
      boolean unit = isTimestampDiff ? i == 0 : i == 2 && arguments.get(i) == EvalType.BYTES;
      if (unit) {
        constants.set(
            i, unit(random, isTimestampDiff ? SIMPLE_UNIT_COUNT : IntervalUnit.values().length));
      }
    }
    Function function =
        signature
            .factory()
            .prepare(new CallSite(type(signature.result()), types, constants, new byte[0]));
    for (int row = 0; row < ROWS; row++) {
      Column[] columns = new Column[arguments.size()];
      for (int i = 0; i < columns.length; i++) {
        Column constant = constants.get(i);
        columns[i] = constant == null ? value(arguments.get(i), random) : constant;
      }
      Column result = Column.of(signature.result());
      try {
        function.evaluate(context, columns, 1, result);
        assertThat(result.size()).isEqualTo(1);
      } catch (EvalException e) {
        assertThat(e.mysqlCode()).isPositive();
      }
    }
  }

  private static Column unit(Random random, int unitCount) {
    Column unit = Column.constant(EvalType.BYTES);
    String name = IntervalUnit.values()[random.nextInt(unitCount)].name();
    unit.appendBytes(name.getBytes(StandardCharsets.US_ASCII));
    return unit;
  }

  private static FieldType type(EvalType type) {
    int tp =
        switch (type) {
          case INT -> MysqlType.LONG_LONG;
          case REAL -> MysqlType.DOUBLE;
          case DECIMAL -> MysqlType.NEW_DECIMAL;
          case DATETIME -> MysqlType.DATETIME;
          case DURATION -> MysqlType.DURATION;
          case JSON -> MysqlType.JSON;
          default -> MysqlType.VARCHAR;
        };
    return new FieldType(tp, 0, -1, 3, 63, "binary", List.of());
  }

  private static Column value(EvalType type, Random random) {
    Column column = Column.of(type);
    long number = random.nextLong() >> random.nextInt(64);
    switch (type) {
      case INT -> column.appendLong(number);
      case REAL -> column.appendDouble(random.nextBoolean() ? number / 1e3 : number);
      case DECIMAL ->
          column.appendDecimal(
              Decimal.parse(BigDecimal.valueOf(number, random.nextInt(12)).toPlainString()));
      case DATETIME -> {
        // Months up to 12, with any day and time of day, as a stored row may have.
        long date = random.nextInt(10_000) * 13L + random.nextInt(13);
        long packed = (date << 5 | random.nextInt(32)) << 41 | random.nextLong(1L << 41);
        long micros = packed >>> 24 << 24 | random.nextInt(1_000_000);
        int tp = random.nextBoolean() ? MysqlType.DATETIME : MysqlType.DATE;
        column.appendLong(Times.fromPacked(PLAIN, micros, tp, 6));
      }
      case DURATION -> column.appendLong(Durations.ofNanos(number % Durations.MAX_NANOS, 3));
      case JSON -> column.appendBytes(Json.ofString(text(random)).toBytes());
      default -> column.appendBytes(text(random));
    }
    return column;
  }

  private static byte[] text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(24); i > 0; i--) {
      text.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }
}
