package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.REAL;

import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Reals;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;
import java.util.zip.CRC32;

/** Logarithms, powers, trigonometry, random numbers and checksums. */
public final class MathFunctions {
  private MathFunctions() {}

  public static void define(FunctionTable table) {
    table.define(
        ScalarFuncSig.PI,
        Signature.strict(
            REAL, List.of(), (context, arguments, row, result) -> result.appendDouble(Math.PI)));
    table.define(ScalarFuncSig.Log1Arg, finite(SystemMath::log));
    table.define(ScalarFuncSig.Log2, finite(SystemMath::log2));
    table.define(ScalarFuncSig.Log10, finite(SystemMath::log10));
    table.define(
        ScalarFuncSig.Log2Args,
        binary((base, value) -> {
          boolean defined = base > 0 && base != 1 && value > 0;
          double log = defined ? SystemMath.log(value) / SystemMath.log(base) : Double.NaN;
          return Double.isFinite(log) ? log : Double.NaN;
        }));
    table.define(ScalarFuncSig.Exp, checked("exp", SystemMath::exp));
    table.define(ScalarFuncSig.Pow, binary(MathFunctions::power));
    table.define(ScalarFuncSig.Sqrt, unary(Math::sqrt));
    table.define(ScalarFuncSig.Sin, unary(SystemMath::sin));
    table.define(ScalarFuncSig.Cos, unary(SystemMath::cos));
    table.define(ScalarFuncSig.Tan, unary(SystemMath::tan));
    table.define(ScalarFuncSig.Cot, checked("cot", value -> 1 / SystemMath.tan(value)));
    table.define(ScalarFuncSig.Asin, unary(SystemMath::asin));
    table.define(ScalarFuncSig.Acos, unary(SystemMath::acos));
    table.define(ScalarFuncSig.Atan1Arg, unary(SystemMath::atan));
    table.define(ScalarFuncSig.Atan2Args, binary(SystemMath::atan2));
    table.define(ScalarFuncSig.Radians, unary(value -> value * (Math.PI / 180)));
    table.define(ScalarFuncSig.Degrees, checked("degrees", value -> value * (180 / Math.PI)));
    table.define(
        ScalarFuncSig.Sign,
        Signature.strict(
            INT,
            List.of(REAL),
            (context, arguments, row, result) ->
                result.appendLong((long) Math.signum(arguments[0].doubleAt(row)))));
    table.define(
        ScalarFuncSig.CRC32,
        Signature.strict(
            INT,
            List.of(BYTES),
            (context, arguments, row, result) -> {
              CRC32 crc = new CRC32();
              int start = arguments[0].startAt(row);
              crc.update(arguments[0].bytes(), start, arguments[0].endAt(row) - start);
              result.appendLong(crc.getValue());
            }));
    table.define(
        ScalarFuncSig.Conv,
        Signature.strict(BYTES, List.of(BYTES, INT, INT), BaseConversion::evaluate));
    table.define(
        ScalarFuncSig.Rand,
        Signature.of(
            REAL,
            List.of(),
            site -> {
              MysqlRandom random = new MysqlRandom(Clock.system().monotonicNanos());
              return Signature.strict((context, arguments, row, result) -> {
                context.markNondeterministic();
                result.appendDouble(random.next());
              });
            }));
    table.define(
        ScalarFuncSig.RandWithSeedFirstGen,
        Signature.of(
            REAL,
            List.of(INT),
            site ->
                (context, arguments, rows, result) -> {
                  for (int row = 0; row < rows; row++) {
                    long seed = arguments[0].isNull(row) ? 0 : arguments[0].longAt(row);
                    result.appendDouble(new MysqlRandom(seed).next());
                  }
                }));
  }

  /** A function that returns NULL instead of NaN. */
  private static Signature unary(DoubleUnaryOperator function) {
    return Signature.strict(
        REAL,
        List.of(REAL),
        (context, arguments, row, result) -> {
          double value = function.applyAsDouble(arguments[0].doubleAt(row));
          if (Double.isNaN(value)) {
            result.appendNull();
          } else {
            result.appendDouble(value);
          }
        });
  }

  /** A function that returns NULL instead of NaN or infinity. */
  private static Signature finite(DoubleUnaryOperator function) {
    return unary(value -> {
      double result = function.applyAsDouble(value);
      return Double.isFinite(result) ? result : Double.NaN;
    });
  }

  /** A function that throws if its result is infinite. */
  private static Signature checked(String name, DoubleUnaryOperator function) {
    return unary(value -> {
      double result = function.applyAsDouble(value);
      if (Double.isInfinite(result)) {
        throw EvalException.outOfRange("DOUBLE", name + "(" + Reals.toText(value) + ")");
      }
      return result;
    });
  }

  private static Signature binary(DoubleBinaryOperator function) {
    return Signature.strict(
        REAL,
        List.of(REAL, REAL),
        (context, arguments, row, result) -> {
          double value =
              function.applyAsDouble(arguments[0].doubleAt(row), arguments[1].doubleAt(row));
          if (Double.isNaN(value)) {
            result.appendNull();
          } else {
            result.appendDouble(value);
          }
        });
  }

  private static double power(double base, double exponent) {
    // Java returns NaN here, but C and MySQL return 1.
    if (base == 1 || (base == -1 && Double.isInfinite(exponent))) {
      return 1;
    }
    double power = SystemMath.pow(base, exponent);
    if (Double.isInfinite(power)) {
      throw EvalException.outOfRange(
          "DOUBLE", "pow(" + Reals.toText(base) + ", " + Reals.toText(exponent) + ")");
    }
    return power;
  }

  /** MySQL's random number generator. */
  private static final class MysqlRandom {
    private static final long MAX_VALUE = 0x3FFFFFFF;

    private long seed1;
    private long seed2;

    MysqlRandom(long seed) {
      seed1 = (seed * 0x10001 + 55555555 & 0xFFFFFFFFL) % MAX_VALUE;
      seed2 = (seed * 0x10000001 & 0xFFFFFFFFL) % MAX_VALUE;
    }

    double next() {
      seed1 = (seed1 * 3 + seed2) % MAX_VALUE;
      seed2 = (seed1 + seed2 + 33) % MAX_VALUE;
      return (double) seed1 / MAX_VALUE;
    }
  }
}
