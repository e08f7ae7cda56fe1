package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;
import static io.rutile.coprocessor.eval.EvalType.REAL;

import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Json;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;

/** Casts from all types to JSON. */
public final class JsonCasts {
  /** The maximum padded length of a BINARY(n) value: MySQL's usual limit on a value's size. */
  private static final int MAX_BINARY_BYTES = 64 << 20;

  private JsonCasts() {}

  /** Converts a row's value to JSON. */
  @FunctionalInterface
  private interface Conversion {
    Json convert(Column column, int row);
  }

  public static void define(FunctionTable table) {
    table.define(ScalarFuncSig.CastIntAsJson, cast(INT, JsonCasts::ofInteger));
    table.define(
        ScalarFuncSig.CastRealAsJson,
        cast(REAL, _ -> (column, row) -> Json.of(column.doubleAt(row))));
    table.define(
        ScalarFuncSig.CastDecimalAsJson,
        cast(DECIMAL, _ -> (column, row) -> Json.of(column.decimalAt(row).toDouble())));
    table.define(ScalarFuncSig.CastStringAsJson, cast(BYTES, JsonCasts::ofText));
    table.define(
        ScalarFuncSig.CastTimeAsJson,
        cast(DATETIME, _ -> (column, row) -> ofTime(column.longAt(row))));
    table.define(
        ScalarFuncSig.CastDurationAsJson,
        cast(DURATION, _ -> (column, row) -> ofDuration(column.longAt(row))));
    table.define(
        ScalarFuncSig.CastJsonAsJson,
        Signature.strict(
            JSON,
            List.of(JSON),
            (context, arguments, row, result) -> result.appendFrom(arguments[0], row)));
  }

  /** Prepares the conversion for a call site. */
  @FunctionalInterface
  private interface Factory {
    Conversion prepare(CallSite site);
  }

  private static Signature cast(EvalType from, Factory factory) {
    return Signature.of(JSON, List.of(from), site -> function(factory.prepare(site)));
  }

  private static Function function(Conversion conversion) {
    return Signature.strict((context, arguments, row, result) ->
        result.appendBytes(conversion.convert(arguments[0], row).toBytes()));
  }

  private static Conversion ofInteger(CallSite site) {
    FieldType type = site.arguments().getFirst();
    if (type.evalType() == EvalType.ENUM) {
      return ofText(site);
    }
    if ((type.flag() & MysqlType.IS_BOOLEAN_FLAG) != 0) {
      return (column, row) -> Json.of(column.longAt(row) != 0);
    }
    return type.isUnsigned()
        ? (column, row) -> Json.ofUnsigned(column.longAt(row))
        : (column, row) -> Json.of(column.longAt(row));
  }

  /**
   * A binary string becomes an opaque value, padded to n bytes for BINARY(n). Other strings are
   * parsed as JSON if the result type asks for it, and otherwise become JSON strings.
   */
  private static Conversion ofText(CallSite site) {
    FieldType type = site.arguments().getFirst();
    if (type.evalType() == BYTES && isBinary(type.collate())) {
      boolean padded = type.tp() == MysqlType.STRING && type.flen() > 0;
      if (padded && type.flen() > MAX_BINARY_BYTES) {
        throw new PlanException("A binary string of " + type.flen() + " bytes is too long");
      }
      return (column, row) -> {
        byte[] bytes = column.bytesAt(row);
        return Json.ofOpaque(type.tp(), padded ? Arrays.copyOf(bytes, type.flen()) : bytes);
      };
    }
    if ((site.type().flag() & MysqlType.PARSE_TO_JSON_FLAG) != 0) {
      return (column, row) -> Json.parse(column.bytesAt(row));
    }
    return (column, row) -> Json.ofString(column.bytes(), column.startAt(row), column.endAt(row));
  }

  private static boolean isBinary(int collation) {
    return Math.abs(collation) == 63 || collation == 47;
  }

  private static Json ofTime(long time) {
    Json.Type type =
        Times.isDate(time)
            ? Json.Type.DATE
            : Times.isTimestamp(time) ? Json.Type.TIMESTAMP : Json.Type.DATETIME;
    return Json.ofTime(type, time);
  }

  private static Json ofDuration(long duration) {
    return Json.ofDuration(Durations.nanos(duration), Durations.fsp(duration));
  }
}
