package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.vector.Column;
import java.util.List;

/**
 * The definition of a {@code ScalarFuncSig}: its argument and result types, and a factory for its
 * calls.
 *
 * @param repeatedCount how many of the last arguments repeat as a group, any number of times; 0 for
 *     a fixed number of arguments, -1 if the factory checks them itself
 * @param minArguments the minimum number of arguments
 * @param factory prepares a call, processing constants once instead of for each row
 */
public record Signature(
    EvalType result,
    List<EvalType> arguments,
    int repeatedCount,
    int minArguments,
    Factory factory) {
  /** The average number of argument bytes that a row function processes between checkpoints. */
  private static final long CHECKPOINT_BYTES = 32 << 10;

  /** Prepares a call. Throws {@link PlanException} if it is invalid. */
  @FunctionalInterface
  public interface Factory {
    Function prepare(CallSite site);
  }

  /** Appends the result for one row, whose arguments are all non-NULL. */
  @FunctionalInterface
  public interface RowFunction {
    void evaluate(EvalContext context, Column[] arguments, int row, Column result);
  }

  /** A function with fixed arguments that is prepared for each call site. */
  public static Signature of(EvalType result, List<EvalType> arguments, Factory factory) {
    return new Signature(result, arguments, 0, arguments.size(), factory);
  }

  /** A function of at least {@code minArguments} arguments of one type. */
  public static Signature variadic(
      EvalType result, EvalType argument, int minArguments, Factory factory) {
    return new Signature(result, List.of(argument), 1, minArguments, factory);
  }

  /** A function whose factory checks the types of its arguments itself. */
  public static Signature unchecked(EvalType result, int minArguments, Factory factory) {
    return new Signature(result, List.of(), -1, minArguments, factory);
  }

  /** A function that returns NULL if any argument is NULL, and otherwise calls {@code row}. */
  public static Signature strict(EvalType result, List<EvalType> arguments, RowFunction row) {
    return of(result, arguments, site -> strict(row));
  }

  /** Wraps a row function to return NULL if any argument is NULL. For use in factories. */
  public static Function strict(RowFunction function) {
    return (context, arguments, rows, result) -> {
      int rowsPerCheckpoint = rowsPerCheckpoint(arguments, rows);
      for (int row = 0, lastCheckpointRow = 0; row < rows; row++) {
        if (row - lastCheckpointRow == rowsPerCheckpoint) {
          lastCheckpointRow = row;
          context.checkpoint();
        }
        if (anyNull(arguments, row)) {
          result.appendNull();
        } else {
          function.evaluate(context, arguments, row, result);
        }
      }
    };
  }

  private static int rowsPerCheckpoint(Column[] arguments, int rows) {
    long bytes = 1;
    for (Column argument : arguments) {
      bytes += argument.valueBytes();
    }
    return Math.clamp(rows * CHECKPOINT_BYTES / bytes, 1, Integer.MAX_VALUE);
  }

  /** Throws {@link PlanException} if a call has the wrong number or types of arguments. */
  void check(FieldType type, List<FieldType> actual) {
    checkType(result, type);
    if (repeatedCount == 0 && actual.size() != arguments.size()) {
      throw new PlanException(
          "Expect " + arguments.size() + " arguments, received " + actual.size());
    }
    if (actual.size() < minArguments) {
      throw new PlanException(
          "Expect at least " + minArguments + " arguments, received " + actual.size());
    }
    if (repeatedCount < 0) {
      return;
    }
    int fixed = arguments.size() - repeatedCount;
    for (int i = 0; i < actual.size(); i++) {
      int index = i < arguments.size() ? i : fixed + (i - fixed) % repeatedCount;
      checkType(arguments.get(index), actual.get(i));
    }
  }

  /** Throws {@link PlanException} unless values of {@code type} can be read as {@code expected}. */
  public static void checkType(EvalType expected, FieldType type) {
    EvalType received = type.evalType();
    boolean isEnumAsIntOrString =
        received == EvalType.ENUM && (expected == EvalType.INT || expected == EvalType.BYTES);
    if (received != expected && !isEnumAsIntOrString) {
      throw new PlanException("Expect `" + expected + "`, received `" + received + "`");
    }
  }

  private static boolean anyNull(Column[] arguments, int row) {
    for (Column argument : arguments) {
      if (argument.isNull(row)) {
        return true;
      }
    }
    return false;
  }
}
