package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.DATETIME;
import static io.rutile.coprocessor.eval.EvalType.DECIMAL;
import static io.rutile.coprocessor.eval.EvalType.DURATION;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.JSON;
import static io.rutile.coprocessor.eval.EvalType.REAL;
import static io.rutile.coprocessor.eval.EvalType.VECTOR;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;

/** Control flow functions: IF, IFNULL, CASE, COALESCE and ANY_VALUE. */
final class ControlFunctions {
  private ControlFunctions() {}

  static void define(FunctionTable table) {
    defineIf(table);
    defineIfNull(table);
    defineCaseWhen(table);
    defineCoalesce(table);
    defineAnyValue(table);
  }

  private static void defineIf(FunctionTable table) {
    table.define(ScalarFuncSig.IfInt, ifFunction(INT));
    table.define(ScalarFuncSig.IfReal, ifFunction(REAL));
    table.define(ScalarFuncSig.IfDecimal, ifFunction(DECIMAL));
    table.define(ScalarFuncSig.IfString, ifFunction(BYTES));
    table.define(ScalarFuncSig.IfTime, ifFunction(DATETIME));
    table.define(ScalarFuncSig.IfDuration, ifFunction(DURATION));
    table.define(ScalarFuncSig.IfJson, ifFunction(JSON));
  }

  private static void defineIfNull(FunctionTable table) {
    table.define(ScalarFuncSig.IfNullInt, ifNull(INT));
    table.define(ScalarFuncSig.IfNullReal, ifNull(REAL));
    table.define(ScalarFuncSig.IfNullDecimal, ifNull(DECIMAL));
    table.define(ScalarFuncSig.IfNullString, ifNull(BYTES));
    table.define(ScalarFuncSig.IfNullTime, ifNull(DATETIME));
    table.define(ScalarFuncSig.IfNullDuration, ifNull(DURATION));
    table.define(ScalarFuncSig.IfNullJson, ifNull(JSON));
  }

  private static void defineCaseWhen(FunctionTable table) {
    table.define(ScalarFuncSig.CaseWhenInt, caseWhen(INT));
    table.define(ScalarFuncSig.CaseWhenReal, caseWhen(REAL));
    table.define(ScalarFuncSig.CaseWhenDecimal, caseWhen(DECIMAL));
    table.define(ScalarFuncSig.CaseWhenString, caseWhen(BYTES));
    table.define(ScalarFuncSig.CaseWhenTime, caseWhen(DATETIME));
    table.define(ScalarFuncSig.CaseWhenDuration, caseWhen(DURATION));
    table.define(ScalarFuncSig.CaseWhenJson, caseWhen(JSON));
  }

  private static void defineCoalesce(FunctionTable table) {
    table.define(ScalarFuncSig.CoalesceInt, coalesce(INT));
    table.define(ScalarFuncSig.CoalesceReal, coalesce(REAL));
    table.define(ScalarFuncSig.CoalesceDecimal, coalesce(DECIMAL));
    table.define(ScalarFuncSig.CoalesceString, coalesce(BYTES));
    table.define(ScalarFuncSig.CoalesceTime, coalesce(DATETIME));
    table.define(ScalarFuncSig.CoalesceDuration, coalesce(DURATION));
    table.define(ScalarFuncSig.CoalesceJson, coalesce(JSON));
  }

  private static void defineAnyValue(FunctionTable table) {
    table.define(ScalarFuncSig.IntAnyValue, anyValue(INT));
    table.define(ScalarFuncSig.RealAnyValue, anyValue(REAL));
    table.define(ScalarFuncSig.DecimalAnyValue, anyValue(DECIMAL));
    table.define(ScalarFuncSig.StringAnyValue, anyValue(BYTES));
    table.define(ScalarFuncSig.TimeAnyValue, anyValue(DATETIME));
    table.define(ScalarFuncSig.DurationAnyValue, anyValue(DURATION));
    table.define(ScalarFuncSig.JSONAnyValue, anyValue(JSON));
    table.define(ScalarFuncSig.VectorFloat32AnyValue, anyValue(VECTOR));
  }

  private static Signature ifFunction(EvalType type) {
    return Signature.of(
        type,
        List.of(INT, type, type),
        site ->
            (context, arguments, rows, result) -> {
              for (int row = 0; row < rows; row++) {
                Column branch = isTrue(arguments[0], row) ? arguments[1] : arguments[2];
                result.appendFrom(branch, row);
              }
            });
  }

  private static Signature ifNull(EvalType type) {
    return Signature.of(type, List.of(type, type), site -> ControlFunctions::firstNotNull);
  }

  private static Signature coalesce(EvalType type) {
    return Signature.variadic(type, type, 0, site -> ControlFunctions::firstNotNull);
  }

  private static Signature anyValue(EvalType type) {
    return Signature.variadic(
        type,
        type,
        0,
        site ->
            (context, arguments, rows, result) -> {
              for (int row = 0; row < rows; row++) {
                if (arguments.length == 0) {
                  result.appendNull();
                } else {
                  result.appendFrom(arguments[0], row);
                }
              }
            });
  }

  /** The arguments are condition-value pairs, optionally followed by the ELSE value. */
  private static Signature caseWhen(EvalType type) {
    return Signature.unchecked(
        type,
        1,
        site -> {
          int count = site.arguments().size();
          for (int i = 0; i < count; i++) {
            boolean isCondition = i % 2 == 0 && i < count - 1;
            Signature.checkType(isCondition ? INT : type, site.arguments().get(i));
          }
          return ControlFunctions::firstTrueCase;
        });
  }

  private static void firstTrueCase(
      EvalContext context, Column[] arguments, int rows, Column result) {
    int pairs = arguments.length / 2;
    for (int row = 0; row < rows; row++) {
      int pair = 0;
      while (pair < pairs && !isTrue(arguments[pair * 2], row)) {
        pair++;
      }
      if (pair < pairs) {
        result.appendFrom(arguments[pair * 2 + 1], row);
      } else if (arguments.length % 2 == 1) {
        result.appendFrom(arguments[arguments.length - 1], row);
      } else {
        result.appendNull();
      }
    }
  }

  private static void firstNotNull(
      EvalContext context, Column[] arguments, int rows, Column result) {
    for (int row = 0; row < rows; row++) {
      int i = 0;
      while (i < arguments.length && arguments[i].isNull(row)) {
        i++;
      }
      if (i < arguments.length) {
        result.appendFrom(arguments[i], row);
      } else {
        result.appendNull();
      }
    }
  }

  private static boolean isTrue(Column condition, int row) {
    return !condition.isNull(row) && condition.longAt(row) != 0;
  }
}
