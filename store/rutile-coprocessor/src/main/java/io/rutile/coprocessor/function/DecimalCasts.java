package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;
import static io.rutile.coprocessor.eval.EvalType.REAL;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.text.Texts;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Decimal.Outcome;
import io.rutile.coprocessor.type.Decimal.Rounding;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Reals;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import org.jspecify.annotations.Nullable;

/** Casts from all types to the result's {@code decimal(M, D)}. */
public final class DecimalCasts {
  /** The maximum length of a value quoted in a message. Escaping can quadruple a value's length. */
  private static final int MAX_QUOTED_CHARS = 16 << 10;

  private static final int M_BIGGER_THAN_D = 1427;
  private static final int ER_UNKNOWN_ERROR = 1105;

  private DecimalCasts() {}

  /** Converts a row's value to a decimal, before it is fitted to the result type. */
  @FunctionalInterface
  private interface ToDecimal {
    Decimal convert(EvalContext context, Column column, int row);
  }

  @FunctionalInterface
  private interface Factory {
    ToDecimal prepare(CallSite site);
  }

  public static void define(FunctionTable table) {
    define(table, ScalarFuncSig.CastIntAsDecimal, INT, DecimalCasts::ofInt);
    define(
        table,
        ScalarFuncSig.CastRealAsDecimal,
        REAL,
        site -> {
          boolean clampNegative = Casts.inUnion(site);
          return (context, column, row) -> {
            double value = column.doubleAt(row);
            return clampNegative && value < 0 ? Decimal.ZERO : ofReal(value);
          };
        });
    define(
        table,
        ScalarFuncSig.CastDecimalAsDecimal,
        DECIMAL,
        site -> clampNegativeInUnion(site, (context, column, row) -> column.decimalAt(row)));
    define(
        table,
        ScalarFuncSig.CastStringAsDecimal,
        BYTES,
        site ->
            Casts.isEnum(site)
                ? (context, column, row) -> Decimal.of(column.longAt(row))
                : clampNegativeInUnion(site, DecimalCasts::ofText));
    define(
        table,
        ScalarFuncSig.CastTimeAsDecimal,
        DATETIME,
        site ->
            (context, column, row) -> {
              long time = column.longAt(row);
              return Times.isZero(time) ? Decimal.of(0) : Decimal.parse(Times.toNumericText(time));
            });
    define(
        table,
        ScalarFuncSig.CastDurationAsDecimal,
        DURATION,
        site ->
            (context, column, row) -> Decimal.parse(Durations.toNumericText(column.longAt(row))));
    define(
        table,
        ScalarFuncSig.CastJsonAsDecimal,
        JSON,
        site -> (context, column, row) -> ofJson(context, column.jsonAt(row)));
  }

  private static void define(
      FunctionTable table, ScalarFuncSig name, EvalType from, Factory factory) {
    table.define(
        name,
        Casts.signature(
            DECIMAL,
            from,
            site -> {
              ToDecimal conversion = factory.prepare(site);
              FieldType type = site.type();
              return (context, arguments, row, result) ->
                  result.appendDecimal(
                      fit(context, conversion.convert(context, arguments[0], row), type));
            }));
  }

  /** In a UNION with an unsigned result, a negative number becomes 0. */
  private static ToDecimal clampNegativeInUnion(CallSite site, ToDecimal conversion) {
    if (!site.type().isUnsigned() || !Casts.inUnion(site)) {
      return conversion;
    }
    return (context, column, row) -> {
      Decimal value = conversion.convert(context, column, row);
      return value.isNegative() ? Decimal.ZERO : value;
    };
  }

  private static ToDecimal ofInt(CallSite site) {
    boolean unsigned = site.arguments().getFirst().isUnsigned();
    if (!unsigned && !site.type().isUnsigned()) {
      return (context, column, row) -> Decimal.of(column.longAt(row));
    }
    boolean clampNegative = !unsigned && Casts.inUnion(site);
    return (context, column, row) -> {
      long value = column.longAt(row);
      return clampNegative && value < 0 ? Decimal.ZERO : Decimal.ofUnsigned(value);
    };
  }

  private static Decimal ofReal(double value) {
    Decimal decimal = Decimal.of(value);
    if (decimal == null) {
      throw new EvalException(
          EvalException.UNKNOWN, Reals.toText(value) + " can't be convert to decimal'");
    }
    return requireExact(decimal, Reals.toText(value));
  }

  private static Decimal requireExact(Decimal value, String text) {
    if (value.outcome() != Outcome.EXACT) {
      throw new EvalException(EvalException.UNKNOWN, inexactMessage(value, text));
    }
    return value;
  }

  private static String inexactMessage(Decimal value, String text) {
    String outcome = value.outcome() == Outcome.OVERFLOWED ? "overflow" : "truncated";
    return "parsing " + text + " will " + outcome;
  }

  private static Decimal ofText(EvalContext context, Column column, int row) {
    Decimal value = Decimal.parse(column.bytes(), column.startAt(row), column.endAt(row));
    return value == null ? Decimal.ZERO : Decimals.handleOutcome(context, value, "");
  }

  private static Decimal ofJson(EvalContext context, Json json) {
    if (json.type() != Json.Type.STRING) {
      return ofReal(RealCasts.ofJson(context, json));
    }
    byte[] text = json.stringBytes();
    @Nullable Decimal value = Decimal.parse(text, 0, text.length);
    if (value != null && value.outcome() == Outcome.EXACT) {
      return value;
    }
    String message =
        value == null ? invalidNumberMessage(text) : inexactMessage(value, new String(text, UTF_8));
    if (context.hasFlag(EvalContext.IGNORE_TRUNCATE)) {
      return Decimal.ZERO;
    }
    if (!context.hasFlag(EvalContext.TRUNCATE_AS_WARNING)) {
      throw new EvalException(EvalException.UNKNOWN, message);
    }
    context.warn(ER_UNKNOWN_ERROR, message);
    return Decimal.ZERO;
  }

  private static String invalidNumberMessage(byte[] text) {
    StringBuilder quoted = new StringBuilder("\"");
    boolean empty = true;
    for (byte b : text) {
      empty &= b == ' ' || (b >= '\t' && b <= '\r' && b != 0x0B);
      if (quoted.length() >= MAX_QUOTED_CHARS) {
        continue;
      }
      if (b == '"' || b == '\\') {
        quoted.append('\\').append((char) b);
      } else if (b >= ' ' && b < 0x7F) {
        quoted.append((char) b);
      } else {
        quoted.append(Texts.format("\\%03o", b & 0xFF));
      }
    }
    return quoted.append(empty ? "\" is empty" : "\" is invalid number").toString();
  }

  /** Rounds the value to the type's scale, and clamps it to the type's range. */
  static Decimal fit(EvalContext context, Decimal value, FieldType type) {
    Decimal fitted =
        type.flen() >= 0 && type.decimal() >= 0
            ? fit(context, value, type.flen(), type.decimal())
            : value;
    return type.isUnsigned() && fitted.isNegative() ? Decimal.ZERO : fitted;
  }

  private static Decimal fit(EvalContext context, Decimal value, int precision, int fraction) {
    if (precision < fraction) {
      throw new EvalException(
          M_BIGGER_THAN_D,
          "For float(M,D), double(M,D) or decimal(M,D), M must be >= D (column ').");
    }
    int digits = value.fractionDigits();
    if (!value.isZero() && value.precision() - digits > precision - fraction) {
      context.handleOverflow(outOfRange(precision, fraction));
      return Decimal.limit(value.isNegative(), precision, fraction);
    }
    if (digits == fraction) {
      return value;
    }
    Decimal rounded =
        Decimals.handleOutcome(
            context, value.round(fraction, Rounding.HALF_UP), outOfRange(precision, fraction));
    if (digits > fraction && !rounded.isZero() && !rounded.equals(value)) {
      if (context.hasFlag(EvalContext.IN_INSERT | EvalContext.IN_UPDATE_OR_DELETE)) {
        context.warn(EvalException.truncated());
      } else {
        context.handleTruncation(EvalException.truncated());
      }
    }
    return rounded;
  }

  private static EvalException outOfRange(int precision, int fraction) {
    return EvalException.outOfRange("Decimal", "(" + precision + ", " + fraction + ")");
  }
}
