package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.TimeMath;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.math.BigDecimal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Functions that format and parse times with a pattern, and convert to and from Unix time. */
public final class TimeFormatFunctions {
  /** MySQL's maximum Unix time, just after the year 3000. */
  private static final long MAX_UNIX_SECONDS = 32_536_771_199L;

  private TimeFormatFunctions() {}

  public static void define(FunctionTable table) {
    table.define(
        ScalarFuncSig.DateFormatSig,
        Signature.of(BYTES, List.of(DATETIME, BYTES), TimeFormatFunctions::format));
    strToDate(table, ScalarFuncSig.StrToDateDate, DATETIME);
    strToDate(table, ScalarFuncSig.StrToDateDatetime, DATETIME);
    strToDate(table, ScalarFuncSig.StrToDateDuration, DURATION);
    table.define(
        ScalarFuncSig.FromUnixTime1Arg,
        Signature.of(DATETIME, List.of(DECIMAL), TimeFormatFunctions::fromUnixTime));
    table.define(
        ScalarFuncSig.FromUnixTime2Arg,
        Signature.of(BYTES, List.of(DECIMAL, BYTES), TimeFormatFunctions::formatUnixTime));
    table.define(
        ScalarFuncSig.UnixTimestampInt,
        Signature.strict(INT, List.of(DATETIME), TimeFormatFunctions::unixSeconds));
    table.define(
        ScalarFuncSig.UnixTimestampDec,
        Signature.of(DECIMAL, List.of(DATETIME), TimeFormatFunctions::unixTimestamp));
  }

  private static Function format(CallSite site) {
    Pattern pattern = Pattern.of(site);
    return Signature.strict(
        TimeColumns.texts((context, arguments, row) -> {
          long time = arguments[0].longAt(row);
          return DateFunctions.reportIfZeroInDate(context, time)
              ? null
              : TimeFormat.format(time, pattern.get(arguments, row));
        }));
  }

  /** The pattern argument, decoded only once if it is a constant. */
  private record Pattern(@Nullable String constant) {
    static Pattern of(CallSite site) {
      Column column = site.constants().get(1);
      return new Pattern(column == null || column.isNull(0) ? null : TimeColumns.textAt(column, 0));
    }

    String get(Column[] arguments, int row) {
      return constant == null ? TimeColumns.textAt(arguments[1], row) : constant;
    }
  }

  private static void strToDate(FunctionTable table, ScalarFuncSig name, EvalType result) {
    table.define(
        name,
        Signature.of(
            result,
            List.of(BYTES, BYTES),
            site -> {
              int fsp = Fsp.ofOrMax(site.type());
              Pattern pattern = Pattern.of(site);
              int type = name == ScalarFuncSig.StrToDateDate ? MysqlType.DATE : MysqlType.DATETIME;
              return Signature.strict(
                  TimeColumns.values((context, arguments, row) -> {
                    String text = TimeColumns.textAt(arguments[0], row);
                    long time =
                        strToDate(context, text, pattern.get(arguments, row), result == DATETIME);
                    if (time == Times.INVALID) {
                      return time;
                    }
                    long converted = Times.withFsp(Times.withType(time, type), fsp);
                    return result == DATETIME ? converted : Durations.of(converted);
                  }));
            }));
  }

  private static long strToDate(
      EvalContext context, String text, String pattern, boolean needsDay) {
    TimeReader reader = new TimeReader(text);
    boolean parsed = reader.read(pattern);
    long time = reader.time();
    if (parsed && Times.isAllowed(context, time)) {
      if (reader.hasRemaining()) {
        context.warn(EvalException.truncated());
      }
      boolean noDay = Times.hasZeroInDate(time) || Times.year(time) == 0;
      if (!needsDay || !noDay || !context.hasMode(EvalContext.NO_ZERO_DATE)) {
        return time;
      }
    }
    context.handleInvalidTime(EvalException.truncated("DATETIME", Times.toText(time)));
    return Times.INVALID;
  }

  private static Function fromUnixTime(CallSite site) {
    int fsp = Fsp.ofOrMax(site.type());
    return Signature.strict(
        TimeColumns.values(
            (context, arguments, row) -> ofUnixTime(context, arguments[0].decimalAt(row), fsp)));
  }

  private static Function formatUnixTime(CallSite site) {
    int fsp = Fsp.ofOrMax(site.type());
    Pattern pattern = Pattern.of(site);
    return Signature.strict(
        TimeColumns.texts((context, arguments, row) -> {
          long time = ofUnixTime(context, arguments[0].decimalAt(row), fsp);
          return time == Times.INVALID
              ? null
              : TimeFormat.format(time, pattern.get(arguments, row));
        }));
  }

  private static long ofUnixTime(EvalContext context, Decimal seconds, int fsp) {
    if (seconds.isNegative() || !seconds.fitsLong() || seconds.toLong() > MAX_UNIX_SECONDS) {
      return Times.INVALID;
    }
    long second = seconds.toLong();
    long nanos =
        seconds.hasFraction()
            ? seconds.toBigDecimal().remainder(BigDecimal.ONE).movePointRight(9).longValue()
            : 0;
    return TimeMath.ofUnixTime(context, second, nanos, fsp);
  }

  /** Returns 0 for a time outside MySQL's Unix time range. */
  private static long unixMicros(EvalContext context, long time) {
    long micros = TimeMath.unixMicros(context, time);
    boolean inRange =
        micros >= TimeMath.MICROS_PER_SECOND
            && micros < (MAX_UNIX_SECONDS + 1) * TimeMath.MICROS_PER_SECOND;
    return inRange ? micros : 0;
  }

  /**
   * UNIX_TIMESTAMP with an integer result. As in TiKV, it fails unless the first fractional digit
   * is 0.
   */
  private static void unixSeconds(EvalContext context, Column[] arguments, int row, Column result) {
    long micros = unixMicros(context, arguments[0].longAt(row));
    if (micros / (TimeMath.MICROS_PER_SECOND / 10) % 10 != 0) {
      throw EvalException.truncated();
    }
    result.appendLong(micros / TimeMath.MICROS_PER_SECOND);
  }

  private static Function unixTimestamp(CallSite site) {
    int fsp = site.type().decimal();
    return Signature.strict((context, arguments, row, result) -> {
      long time = arguments[0].longAt(row);
      // For a decimal result, TiDB returns 0 for a time in a daylight saving time gap.
      long micros = TimeMath.isInGap(context, time) ? 0 : unixMicros(context, time);
      result.appendDecimal(
          micros == 0
              ? Decimal.ZERO
              : Decimal.parse(BigDecimal.valueOf(micros, Times.MAX_FSP).toPlainString())
                  .round(fsp, Decimal.Rounding.DOWN));
    });
  }
}
