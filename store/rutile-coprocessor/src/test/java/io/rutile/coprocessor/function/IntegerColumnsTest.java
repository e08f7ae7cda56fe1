package io.rutile.coprocessor.function;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.rutile.base.testing.Seeds;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.math.BigInteger;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Checks vectorized integer functions against {@link BigInteger}, for columns and constants, signed
 * and unsigned.
 */
class IntegerColumnsTest {
  private static final int ROUNDS = 100;
  private static final EvalContext CONTEXT = new EvalContext(0, 0, ZoneOffset.UTC, 4, 64);

  @Seeds(5)
  void arithmeticIsExactOrFails(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      check(random, ScalarFuncSig.PlusInt, BigInteger::add);
      check(random, ScalarFuncSig.MinusInt, BigInteger::subtract);
      check(random, ScalarFuncSig.MultiplyInt, BigInteger::multiply);
      check(random, ScalarFuncSig.LTInt, (a, b) -> bit(a.compareTo(b) < 0));
      check(random, ScalarFuncSig.GEInt, (a, b) -> bit(a.compareTo(b) >= 0));
      check(random, ScalarFuncSig.NEInt, (a, b) -> bit(!a.equals(b)));
    }
  }

  private static BigInteger bit(boolean value) {
    return value ? BigInteger.ONE : BigInteger.ZERO;
  }

  private static void check(
      SplittableRandom random, ScalarFuncSig name, BinaryOperator<BigInteger> operation) {
    Argument left = new Argument(random);
    Argument right = new Argument(random);
    boolean unsigned = left.type.isUnsigned() || right.type.isUnsigned();
    boolean isComparison = !name.name().matches("(Plus|Minus|Multiply)Int");
    Function function = function(name, List.of(left, right));
    Column result = Column.of(EvalType.INT);
    // The same constants serve batches of several sizes.
    for (int rows : new int[] {1 + random.nextInt(3), Argument.ROWS}) {
      List<@Nullable BigInteger> expected = new ArrayList<>();
      boolean fits = true;
      for (int row = 0; row < rows; row++) {
        BigInteger a = left.value(row);
        BigInteger b = right.value(row);
        BigInteger value = a == null || b == null ? null : operation.apply(a, b);
        expected.add(value);
        if (value != null && !isComparison) {
          // TiKV rejects multiplying a negative number by an unsigned one, even if the unsigned one
          // is 0.
          boolean rejected =
              name == ScalarFuncSig.MultiplyInt && unsigned && (a.signum() < 0 || b.signum() < 0);
          fits &=
              unsigned ? value.signum() >= 0 && value.bitLength() <= 64 : value.bitLength() < 64;
          fits &= !rejected;
        }
      }
      result.clear();
      Column[] columns = {left.column, right.column};
      if (!fits) {
        assertThrows(EvalException.class, () -> function.evaluate(CONTEXT, columns, rows, result));
        continue;
      }
      function.evaluate(CONTEXT, columns, rows, result);
      assertEquals(rows, result.size());
      for (int row = 0; row < rows; row++) {
        BigInteger value =
            result.isNull(row) ? null : number(result.longAt(row), unsigned && !isComparison);
        assertEquals(expected.get(row), value, name + " row " + row);
      }
    }
  }

  @Seeds(5)
  void inFindsEqualNumbers(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < ROUNDS; i++) {
      List<Argument> arguments = new ArrayList<>();
      int count = 1 + random.nextInt(12);
      for (int j = 0; j < count; j++) {
        arguments.add(new Argument(random, false));
      }
      Column result = Column.of(EvalType.INT);
      function(ScalarFuncSig.InInt, arguments)
          .evaluate(
              CONTEXT,
              arguments.stream().map(a -> a.column).toArray(Column[]::new),
              Argument.ROWS,
              result);
      for (int row = 0; row < Argument.ROWS; row++) {
        BigInteger value = arguments.getFirst().value(row);
        @Nullable Long expected = value == null ? null : 0L;
        for (Argument other : arguments.subList(1, count)) {
          BigInteger candidate = other.value(row);
          if (value != null && value.equals(candidate)) {
            expected = 1L;
          } else if (candidate == null && expected != null && expected == 0) {
            expected = null;
          }
        }
        assertEquals(expected, result.isNull(row) ? null : (Long) result.longAt(row));
      }
    }
  }

  private static Function function(ScalarFuncSig name, List<Argument> arguments) {
    List<@Nullable Column> constants = new ArrayList<>();
    arguments.forEach(a -> constants.add(a.column.isConstant() ? a.column : null));
    List<FieldType> types = arguments.stream().map(a -> a.type).toList();
    CallSite site = new CallSite(types.getFirst(), types, constants, new byte[0]);
    return Objects.requireNonNull(Functions.all().find(name)).factory().prepare(site);
  }

  private static BigInteger number(long value, boolean unsigned) {
    return unsigned ? new BigInteger(Long.toUnsignedString(value)) : BigInteger.valueOf(value);
  }

  /** A column or constant of signed or unsigned integers, from small to extreme. */
  private static final class Argument {
    static final int ROWS = 70;

    final FieldType type;
    final Column column;

    Argument(SplittableRandom random) {
      this(random, random.nextInt(3) == 0);
    }

    Argument(SplittableRandom random, boolean unsigned) {
      int flag = unsigned ? MysqlType.UNSIGNED_FLAG : 0;
      type = new FieldType(MysqlType.LONG_LONG, flag, 20, 0, 63, "binary", List.of());
      boolean constant = random.nextInt(3) == 0;
      boolean small = random.nextInt(4) > 0;
      column = constant ? Column.constant(EvalType.INT) : Column.of(EvalType.INT);
      // Stale values in NULL rows must not matter.
      for (int row = 0; !constant && row < ROWS; row++) {
        column.appendLong(Long.MAX_VALUE);
      }
      column.clear();
      for (int row = 0; row < (constant ? 1 : ROWS); row++) {
        if (random.nextInt(8) == 0) {
          column.appendNull();
        } else {
          long value = random.nextLong() >> (small ? 60 : random.nextInt(64));
          column.appendLong(unsigned && small ? Math.abs(value) : value);
        }
      }
    }

    @Nullable BigInteger value(int row) {
      return column.isNull(row) ? null : number(column.longAt(row), type.isUnsigned());
    }
  }
}
