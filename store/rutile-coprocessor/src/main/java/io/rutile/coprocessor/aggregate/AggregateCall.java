package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.coprocessor.expr.ExpressionCompiler;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;

/**
 * A compiled aggregate function. Its argument is cast to a type that the function accepts: decimal
 * or real for SUM, integer for BIT_AND.
 *
 * @param results the types of its output columns; AVG outputs a count and a sum
 * @param states the function's per-group state
 */
public record AggregateCall(Expression argument, List<FieldType> results, Aggregate states) {
  private static final int BINARY_COLLATION = 63;
  private static final int MAX_DECIMAL_DIGITS = 65;
  private static final int REAL_WIDTH = 23;

  private static final FieldType COUNT =
      numericType(MysqlType.LONG_LONG, MysqlType.UNSIGNED_FLAG, 0, 0);
  private static final FieldType INTEGER = numericType(MysqlType.LONG_LONG, 0, 0, 0);
  private static final FieldType REAL = numericType(MysqlType.DOUBLE, 0, REAL_WIDTH, -1);
  private static final FieldType DECIMAL =
      numericType(MysqlType.NEW_DECIMAL, 0, MAX_DECIMAL_DIGITS, 0);

  private static FieldType numericType(int tp, int flag, int flen, int decimal) {
    return new FieldType(tp, flag, flen, decimal, BINARY_COLLATION, "", List.of());
  }

  /** Throws {@link PlanException} if the function is not a supported aggregate. */
  public static AggregateCall compile(
      ExpressionCompiler compiler, EvalContext context, Expr call, List<FieldType> schema) {
    ExprType function = call.getTp();
    if (!isSupported(function)) {
      throw new PlanException("Aggregation function meet blacklist aggr function " + function);
    }
    if (call.getChildrenCount() != 1) {
      throw new PlanException("Expect 1 parameter, but got " + call.getChildrenCount());
    }
    Expression argument = compiler.compile(context, call.getChildren(0), schema);
    FieldType type = FieldType.of(call.getFieldType());
    return switch (function) {
      case Count -> new AggregateCall(argument, List.of(COUNT), new Count());
      case Sum, Avg -> sum(compiler, argument, type, function == ExprType.Avg);
      case SumInt -> integerSum(argument, type);
      case VarPop, Variance, VarSamp ->
          variance(compiler, argument, type, function == ExprType.VarSamp);
      case Agg_BitAnd ->
          bitwise(compiler, argument, type, new BitwiseAggregate(-1, (a, b) -> a & b));
      case Agg_BitOr -> bitwise(compiler, argument, type, new BitwiseAggregate(0, (a, b) -> a | b));
      case Agg_BitXor ->
          bitwise(compiler, argument, type, new BitwiseAggregate(0, (a, b) -> a ^ b));
      case Min -> minOrMax(argument, type, -1);
      case Max -> minOrMax(argument, type, 1);
      default -> first(argument, type);
    };
  }

  private static boolean isSupported(ExprType function) {
    return switch (function) {
      case Count,
          Sum,
          Avg,
          SumInt,
          VarPop,
          Variance,
          VarSamp,
          Agg_BitAnd,
          Agg_BitOr,
          Agg_BitXor,
          Min,
          Max,
          First ->
          true;
      default -> false;
    };
  }

  private static AggregateCall sum(
      ExpressionCompiler compiler, Expression argument, FieldType type, boolean average) {
    Expression number = castToSummable(compiler, argument);
    checkResultType(type, number.type().evalType());
    return new AggregateCall(
        number,
        average ? List.of(COUNT, type) : List.of(type),
        type.evalType() == EvalType.REAL ? new RealSum(average) : new DecimalSum(average));
  }

  private static AggregateCall variance(
      ExpressionCompiler compiler, Expression argument, FieldType type, boolean sample) {
    Expression number = castToSummable(compiler, argument);
    checkResultType(type, number.type().evalType());
    return new AggregateCall(
        number,
        List.of(COUNT, type, type),
        type.evalType() == EvalType.REAL ? new Variance(sample) : new DecimalVariance(sample));
  }

  private static Expression castToSummable(ExpressionCompiler compiler, Expression argument) {
    return switch (argument.type().evalType()) {
      case DECIMAL, REAL -> argument;
      case INT ->
          argument.type().tp() == MysqlType.BIT
              ? cast(compiler, ScalarFuncSig.CastIntAsReal, REAL, argument)
              : cast(compiler, ScalarFuncSig.CastIntAsDecimal, DECIMAL, argument);
      case BYTES, ENUM -> cast(compiler, ScalarFuncSig.CastStringAsReal, REAL, argument);
      case DATETIME -> cast(compiler, ScalarFuncSig.CastTimeAsReal, REAL, argument);
      case DURATION -> cast(compiler, ScalarFuncSig.CastDurationAsReal, REAL, argument);
      case JSON -> cast(compiler, ScalarFuncSig.CastJsonAsReal, REAL, argument);
      case VECTOR, SET -> throw unsupportedCast(argument);
    };
  }

  private static AggregateCall bitwise(
      ExpressionCompiler compiler, Expression argument, FieldType type, Aggregate states) {
    Expression integer =
        switch (argument.type().evalType()) {
          case INT -> argument;
          case REAL -> cast(compiler, ScalarFuncSig.CastRealAsInt, INTEGER, argument);
          case DECIMAL -> cast(compiler, ScalarFuncSig.CastDecimalAsInt, INTEGER, argument);
          case BYTES, ENUM -> cast(compiler, ScalarFuncSig.CastStringAsInt, INTEGER, argument);
          case DATETIME -> cast(compiler, ScalarFuncSig.CastTimeAsInt, INTEGER, argument);
          case DURATION -> cast(compiler, ScalarFuncSig.CastDurationAsInt, INTEGER, argument);
          case JSON -> cast(compiler, ScalarFuncSig.CastJsonAsInt, INTEGER, argument);
          case VECTOR, SET -> throw unsupportedCast(argument);
        };
    checkResultType(type, EvalType.INT);
    return new AggregateCall(integer, List.of(type), states);
  }

  private static Expression cast(
      ExpressionCompiler compiler, ScalarFuncSig function, FieldType type, Expression argument) {
    return compiler.call(function, type, List.of(argument), new byte[0]);
  }

  private static PlanException unsupportedCast(Expression argument) {
    return new PlanException("Unsupported cast from " + argument.type().evalType());
  }

  private static void checkResultType(FieldType type, EvalType expected) {
    if (type.evalType() != expected) {
      throw new PlanException("Unexpected return field type " + MysqlType.name(type.tp()));
    }
  }

  private static AggregateCall integerSum(Expression argument, FieldType type) {
    if (type.tp() != MysqlType.LONG_LONG) {
      throw new PlanException(
          "Unexpected return field type " + MysqlType.name(type.tp()) + " for SUM_INT");
    }
    int tp = argument.type().tp();
    if (argument.type().evalType() != EvalType.INT || tp == MysqlType.BIT || tp == MysqlType.YEAR) {
      throw new PlanException(
          "SUM_INT only accepts integer arguments, but got " + MysqlType.name(tp));
    }
    if (type.isUnsigned() != argument.type().isUnsigned()) {
      throw new PlanException("Unexpected unsigned flag for SUM_INT");
    }
    return new AggregateCall(argument, List.of(type), new IntegerSum(type.isUnsigned()));
  }

  /** Compiles MIN or MAX. Strings are compared in the result's collation, and ENUMs by name. */
  private static AggregateCall minOrMax(Expression argument, FieldType type, int sign) {
    EvalType evalType = argument.type().evalType();
    checkResultType(type, evalType);
    SelectedValue.Selector selector;
    if (evalType == EvalType.ENUM) {
      selector =
          (values, row, selected, selectedRow) ->
              sign
                      * Arrays.compareUnsigned(
                          values.bytes(),
                          values.startAt(row),
                          values.endAt(row),
                          selected.bytes(),
                          selected.startAt(selectedRow),
                          selected.endAt(selectedRow))
                  > 0;
    } else {
      ValueOrder order = new ValueOrder(evalType == EvalType.BYTES ? type : argument.type());
      selector =
          (values, row, selected, selectedRow) ->
              sign * order.compare(values, row, selected, selectedRow) > 0;
    }
    return new AggregateCall(argument, List.of(type), new SelectedValue(evalType, false, selector));
  }

  private static AggregateCall first(Expression argument, FieldType type) {
    EvalType evalType = argument.type().evalType();
    checkResultType(type, evalType);
    return new AggregateCall(
        argument,
        List.of(type),
        new SelectedValue(evalType, true, (values, row, selected, selectedRow) -> false));
  }
}
