package io.rutile.coprocessor.function;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Arrays;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Logarithms, powers and trigonometry from the C library, which TiKV also uses. Java's results
 * differ in the last digit in up to a fifth of cases, which would make a query's result depend on
 * the store. Falls back to Java's functions if the library is unavailable.
 *
 * <p>The lookup is slow, so it is deferred until a query needs the library.
 */
final class SystemMath {
  private static final DoubleUnaryOperator LOG = unary("log", Math::log);
  private static final DoubleUnaryOperator LOG2 =
      unary("log2", value -> Math.log(value) / Math.log(2));
  private static final DoubleUnaryOperator LOG10 = unary("log10", Math::log10);
  private static final DoubleUnaryOperator EXP = unary("exp", Math::exp);
  private static final DoubleUnaryOperator SIN = unary("sin", Math::sin);
  private static final DoubleUnaryOperator COS = unary("cos", Math::cos);
  private static final DoubleUnaryOperator TAN = unary("tan", Math::tan);
  private static final DoubleUnaryOperator ASIN = unary("asin", Math::asin);
  private static final DoubleUnaryOperator ACOS = unary("acos", Math::acos);
  private static final DoubleUnaryOperator ATAN = unary("atan", Math::atan);
  private static final DoubleBinaryOperator ATAN2 = binary("atan2", Math::atan2);
  private static final DoubleBinaryOperator POW = binary("pow", Math::pow);

  private SystemMath() {}

  static double log(double value) {
    return LOG.applyAsDouble(value);
  }

  static double log2(double value) {
    return LOG2.applyAsDouble(value);
  }

  static double log10(double value) {
    return LOG10.applyAsDouble(value);
  }

  static double exp(double value) {
    return EXP.applyAsDouble(value);
  }

  static double sin(double value) {
    return SIN.applyAsDouble(value);
  }

  static double cos(double value) {
    return COS.applyAsDouble(value);
  }

  static double tan(double value) {
    return TAN.applyAsDouble(value);
  }

  static double asin(double value) {
    return ASIN.applyAsDouble(value);
  }

  static double acos(double value) {
    return ACOS.applyAsDouble(value);
  }

  static double atan(double value) {
    return ATAN.applyAsDouble(value);
  }

  static double atan2(double y, double x) {
    return ATAN2.applyAsDouble(y, x);
  }

  static double pow(double base, double exponent) {
    return POW.applyAsDouble(base, exponent);
  }

  private static DoubleUnaryOperator unary(String name, DoubleUnaryOperator fallback) {
    MethodHandle function = find(name, 1);
    if (function == null) {
      return fallback;
    }
    return value -> {
      try {
        return (double) function.invokeExact(value);
      } catch (Throwable e) {
        throw failed(name, e);
      }
    };
  }

  private static DoubleBinaryOperator binary(String name, DoubleBinaryOperator fallback) {
    MethodHandle function = find(name, 2);
    if (function == null) {
      return fallback;
    }
    return (left, right) -> {
      try {
        return (double) function.invokeExact(left, right);
      } catch (Throwable e) {
        throw failed(name, e);
      }
    };
  }

  private static IllegalStateException failed(String name, Throwable cause) {
    return new IllegalStateException("failed to call the C library function " + name, cause);
  }

  @SuppressWarnings("restricted") // The functions only take and return doubles.
  private static @Nullable MethodHandle find(String name, int arguments) {
    MemoryLayout[] doubles = new MemoryLayout[arguments];
    Arrays.fill(doubles, ValueLayout.JAVA_DOUBLE);
    try {
      return Linker.nativeLinker()
          .downcallHandle(
              Linker.nativeLinker().defaultLookup().findOrThrow(name),
              FunctionDescriptor.of(ValueLayout.JAVA_DOUBLE, doubles),
              Linker.Option.critical(false));
    } catch (RuntimeException e) {
      return null;
    }
  }
}
