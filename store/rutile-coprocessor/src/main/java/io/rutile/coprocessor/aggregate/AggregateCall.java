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
  private static final int BINARY = 63;
  private static final int DECIMAL_DIGITS_MAX = 65;
  private static final int REAL_WIDTH = 23;

  private static final FieldType COUNT = number(MysqlType.LONG_LONG, MysqlType.UNSIGNED_FLAG, 0, 0);
  private static final FieldType INTEGER = number(MysqlType.LONG_LONG, 0, 0, 0);
  private static final FieldType REAL = number(MysqlType.DOUBLE, 0, REAL_WIDTH, -1);
  private static final FieldType DECIMAL = number(MysqlType.NEW_DECIMAL, 0, DECIMAL_DIGITS_MAX, 0);

  private static FieldType number(int tp, int flag, int flen, int decimal) {
    return new FieldType(tp, flag, flen, decimal, BINARY, "", List.of());
  }

  /** Throws {@link PlanException} if the function is not a supported aggregate. */
  public static AggregateCall compile(
      ExpressionCompiler compiler, EvalContext context, Expr call, List<FieldType> schema) {
    ExprType function = call.getTp();
    if (!isKnown(function)) {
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
      case Agg_BitAnd -> bits(compiler, argument, type, new Bits(-1, (a, b) -> a & b));
      case Agg_BitOr -> bits(compiler, argument, type, new Bits(0, (a, b) -> a | b));
      case Agg_BitXor -> bits(compiler, argument, type, new Bits(0, (a, b) -> a ^ b));
      case Min -> extreme(argument, type, -1);
      case Max -> extreme(argument, type, 1);
      default -> first(argument, type);
    };
  }

  private static boolean isKnown(ExprType function) {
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
    Expression number = summable(compiler, argument);
    checkResult(type, number.type().evalType());
    return new AggregateCall(
        number,
        average ? List.of(COUNT, type) : List.of(type),
        type.evalType() == EvalType.REAL ? new RealSum(average) : new DecimalSum(average));
  }

  private static AggregateCall variance(
      ExpressionCompiler compiler, Expression argument, FieldType type, boolean sample) {
    Expression number = summable(compiler, argument);
    checkResult(type, number.type().evalType());
    return new AggregateCall(
        number,
        List.of(COUNT, type, type),
        type.evalType() == EvalType.REAL ? new Variance(sample) : new DecimalVariance(sample));
  }

  private static Expression summable(ExpressionCompiler compiler, Expression argument) {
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
      case VECTOR, SET -> throw noCast(argument);
    };
  }

  private static AggregateCall bits(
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
          case VECTOR, SET -> throw noCast(argument);
        };
    checkResult(type, EvalType.INT);
    return new AggregateCall(integer, List.of(type), states);
  }

  private static Expression cast(
      ExpressionCompiler compiler, ScalarFuncSig function, FieldType type, Expression argument) {
    return compiler.call(function, type, List.of(argument), new byte[0]);
  }

  private static PlanException noCast(Expression argument) {
    return new PlanException("Unsupported cast from " + argument.type().evalType());
  }

  private static void checkResult(FieldType type, EvalType expected) {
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
  private static AggregateCall extreme(Expression argument, FieldType type, int sign) {
    EvalType evalType = argument.type().evalType();
    checkResult(type, evalType);
    SelectedValue.Choice choice;
    if (evalType == EvalType.ENUM) {
      choice =
          (values, row, chosen, place) ->
              sign
                      * Arrays.compareUnsigned(
                          values.bytes(),
                          values.startAt(row),
                          values.endAt(row),
                          chosen.bytes(),
                          chosen.startAt(place),
                          chosen.endAt(place))
                  > 0;
    } else {
      ValueOrder order = new ValueOrder(evalType == EvalType.BYTES ? type : argument.type());
      choice = (values, row, chosen, place) -> sign * order.compare(values, row, chosen, place) > 0;
    }
    return new AggregateCall(argument, List.of(type), new SelectedValue(evalType, false, choice));
  }

  private static AggregateCall first(Expression argument, FieldType type) {
    EvalType evalType = argument.type().evalType();
    checkResult(type, evalType);
    return new AggregateCall(
        argument,
        List.of(type),
        new SelectedValue(evalType, true, (values, row, chosen, place) -> false));
  }
}
