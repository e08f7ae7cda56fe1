package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DURATION;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.TimeMath;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code ADDTIME}, {@code SUBTIME} and {@code TIMEDIFF}. A duration may be given as a string. An
 * invalid string makes the result NULL.
 */
public final class TimeSumFunctions {
  private TimeSumFunctions() {}

  public static void define(FunctionTable table) {
    defineTimeSum(table, ScalarFuncSig.AddDatetimeAndDuration, DURATION, MysqlType.DATETIME);
    defineTimeSum(table, ScalarFuncSig.SubDatetimeAndDuration, DURATION, MysqlType.DATETIME);
    // TiKV returns a TIMESTAMP when the duration is a string.
    defineTimeSum(table, ScalarFuncSig.AddDatetimeAndString, BYTES, MysqlType.TIMESTAMP);
    defineTimeSum(table, ScalarFuncSig.SubDatetimeAndString, BYTES, MysqlType.TIMESTAMP);
    defineTimeSum(table, ScalarFuncSig.AddDateAndString, BYTES, MysqlType.DATE);
    defineDurationSum(table, ScalarFuncSig.AddDurationAndDuration, DURATION, "DURATION");
    defineDurationSum(table, ScalarFuncSig.SubDurationAndDuration, DURATION, "Duration");
    defineDurationSum(table, ScalarFuncSig.AddDurationAndString, BYTES, "DURATION");
    defineDurationSum(table, ScalarFuncSig.SubDurationAndString, BYTES, "DURATION");
    defineStringSum(table, ScalarFuncSig.AddStringAndDuration);
    defineStringSum(table, ScalarFuncSig.SubStringAndDuration);
    defineTimeDiff(table, ScalarFuncSig.DurationDurationTimeDiff, DURATION, DURATION);
    defineTimeDiff(table, ScalarFuncSig.DurationStringTimeDiff, DURATION, BYTES);
    defineTimeDiff(table, ScalarFuncSig.StringDurationTimeDiff, BYTES, DURATION);
    defineTimeDiff(table, ScalarFuncSig.StringStringTimeDiff, BYTES, BYTES);
    defineAlwaysNull(table, ScalarFuncSig.NullTimeDiff, DURATION, List.of());
    defineAlwaysNull(
        table, ScalarFuncSig.AddTimeDateTimeNull, DATETIME, List.of(DATETIME, DATETIME));
    defineAlwaysNull(
        table, ScalarFuncSig.AddTimeDurationNull, DURATION, List.of(DATETIME, DATETIME));
    defineAlwaysNull(table, ScalarFuncSig.AddTimeStringNull, BYTES, List.of(DATETIME, DATETIME));
  }

  /** Defines a signature that always returns NULL, for argument types that cannot be combined. */
  private static void defineAlwaysNull(
      FunctionTable table, ScalarFuncSig name, EvalType result, List<EvalType> arguments) {
    table.define(
        name,
        Signature.strict(
            result, arguments, (context, columns, row, column) -> column.appendNull()));
  }

  private static boolean isAddition(ScalarFuncSig name) {
    return name.name().startsWith("Add");
  }

  private static long duration(EvalContext context, Column column, int row) {
    return column.type() == DURATION
        ? column.longAt(row)
        : Durations.parse(context, TimeColumns.textAt(column, row), Times.MAX_FSP);
  }

  /** Formats a sum or difference for an error message. */
  private static String formatExpression(String left, long right, boolean isAddition) {
    return left + (isAddition ? " + " : " - ") + Durations.toText(right);
  }

  private static long sum(EvalContext context, long time, long duration, boolean isAddition) {
    return isAddition
        ? TimeMath.add(context, time, duration)
        : TimeMath.subtract(context, time, duration);
  }

  private static long sum(long left, long right, boolean isAddition) {
    return isAddition ? Durations.add(left, right) : Durations.subtract(left, right);
  }

  /** Defines the sum or difference of a time and a duration, with a result of this type. */
  private static void defineTimeSum(
      FunctionTable table, ScalarFuncSig name, EvalType duration, int type) {
    boolean isAddition = isAddition(name);
    String typeName = type == MysqlType.DATE ? "DATE" : "DATETIME";
    table.define(
        name,
        Signature.strict(
            DATETIME,
            List.of(DATETIME, duration),
            TimeColumns.values((context, arguments, row) -> {
              long left = arguments[0].longAt(row);
              long right = duration(context, arguments[1], row);
              if (right == Durations.INVALID) {
                return Times.INVALID;
              }
              long sum = sum(context, left, right, isAddition);
              if (sum == Times.INVALID) {
                String expression =
                    "(" + formatExpression(Times.toText(left), right, isAddition) + ")";
                context.handleInvalidTime(EvalException.outOfRange(typeName, expression));
                return Times.INVALID;
              }
              return Times.withType(sum, type);
            })));
  }

  private static void defineDurationSum(
      FunctionTable table, ScalarFuncSig name, EvalType duration, String typeName) {
    boolean isAddition = isAddition(name);
    table.define(
        name,
        Signature.strict(
            DURATION,
            List.of(DURATION, duration),
            TimeColumns.values((context, arguments, row) -> {
              long left = arguments[0].longAt(row);
              long right = duration(context, arguments[1], row);
              if (right == Durations.INVALID) {
                return Durations.INVALID;
              }
              long sum = sum(left, right, isAddition);
              if (sum == Durations.INVALID) {
                String expression =
                    "(" + formatExpression(Durations.toText(left), right, isAddition) + ")";
                context.handleInvalidTime(EvalException.outOfRange(typeName, expression));
              }
              return sum;
            })));
  }

  /**
   * Defines the sum or difference of a string and a duration. The string is parsed as a duration,
   * or failing that as a time.
   */
  private static void defineStringSum(FunctionTable table, ScalarFuncSig name) {
    boolean isAddition = isAddition(name);
    table.define(
        name,
        Signature.strict(
            BYTES,
            List.of(BYTES, DURATION),
            TimeColumns.texts((context, arguments, row) ->
                sum(
                    context,
                    TimeColumns.textAt(arguments[0], row),
                    arguments[1].longAt(row),
                    isAddition))));
  }

  private static @Nullable String sum(
      EvalContext context, String text, long right, boolean isAddition) {
    long duration = Durations.parseExactly(context, text, Times.MAX_FSP);
    if (duration != Durations.INVALID) {
      long sum = sum(duration, right, isAddition);
      if (sum != Durations.INVALID) {
        return Durations.toText(Durations.withMinimalFsp(sum));
      }
      String expression = formatExpression(Durations.toText(duration), right, isAddition);
      context.handleOverflow(EvalException.outOfRange("DURATION", expression));
      return null;
    }
    long time = Times.parse(context, text, MysqlType.DATETIME, Times.MAX_FSP);
    if (time == Times.INVALID) {
      context.handleInvalidTime(EvalException.incorrectTime(text));
      return null;
    }
    long sum = sum(context, time, right, isAddition);
    if (sum != Times.INVALID) {
      return Times.toText(Times.withMinimalFsp(sum));
    }
    String expression = formatExpression(Times.toText(time), right, isAddition);
    context.handleOverflow(EvalException.outOfRange("DATETIME", expression));
    return null;
  }

  /** A difference that overflows is clamped to the maximum duration. */
  private static void defineTimeDiff(
      FunctionTable table, ScalarFuncSig name, EvalType left, EvalType right) {
    table.define(
        name,
        Signature.strict(
            DURATION,
            List.of(left, right),
            TimeColumns.values((context, arguments, row) -> {
              long to = duration(context, arguments[0], row);
              long from = to == Durations.INVALID ? to : duration(context, arguments[1], row);
              if (from == Durations.INVALID) {
                return from;
              }
              long difference = Durations.subtract(to, from);
              int fsp = Math.max(Durations.fsp(to), Durations.fsp(from));
              return difference == Durations.INVALID
                  ? Durations.maxValue(Durations.isNegative(to), fsp)
                  : difference;
            })));
  }
}
