package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.vector.Column;
import java.util.List;

/**
 * What the table of functions knows of a {@code ScalarFuncSig}: the types that it takes and gives,
 * and how a call of it is made ready.
 *
 * @param result the type of its values
 * @param arguments the types of its arguments in order
 * @param repeated how many of the last arguments repeat, in a group, any number of times; 0 for a
 *     fixed number of arguments, -1 if the factory checks them itself
 * @param minimum least number of arguments
 * @param factory makes a call ready; looks at constants once instead of at each row
 */
public record Signature(
    EvalType result, List<EvalType> arguments, int repeated, int minimum, Factory factory) {

  /** Makes calls ready. Fails with {@link PlanException} where the request cannot be meant so. */
  @FunctionalInterface
  public interface Factory {
    Function prepare(CallSite site);
  }

  /** Appends the value of one row, of whose arguments none is NULL. */
  @FunctionalInterface
  public interface RowFunction {
    void evaluate(EvalContext context, Column[] arguments, int row, Column result);
  }

  /** A function of fixed arguments that looks at its call. */
  public static Signature of(EvalType result, List<EvalType> arguments, Factory factory) {
    return new Signature(result, arguments, 0, arguments.size(), factory);
  }

  /** A function of at least {@code minimum} arguments of one type. */
  public static Signature many(EvalType result, EvalType argument, int minimum, Factory factory) {
    return new Signature(result, List.of(argument), 1, minimum, factory);
  }

  /** A function whose factory checks the types of its arguments itself. */
  public static Signature unchecked(EvalType result, int minimum, Factory factory) {
    return new Signature(result, List.of(), -1, minimum, factory);
  }

  /** A function whose result is NULL as soon as one argument is; {@code row} sees the others. */
  public static Signature strict(EvalType result, List<EvalType> arguments, RowFunction row) {
    return of(result, arguments, site -> strict(row));
  }

  /** The same for factories that need the call site. */
  public static Function strict(RowFunction function) {
    return (context, arguments, rows, result) -> {
      for (int row = 0; row < rows; row++) {
        if (anyNull(arguments, row)) {
          result.appendNull();
        } else {
          function.evaluate(context, arguments, row, result);
        }
      }
    };
  }

  /** Fails with {@link PlanException} if a call has other types, or too few or many arguments. */
  void check(FieldType type, List<FieldType> given) {
    checkType(result, type);
    if (repeated == 0 && given.size() != arguments.size()) {
      throw new PlanException(
          "Expect " + arguments.size() + " arguments, received " + given.size());
    }
    if (given.size() < minimum) {
      throw new PlanException(
          "Expect at least " + minimum + " arguments, received " + given.size());
    }
    if (repeated < 0) {
      return;
    }
    int fixed = arguments.size() - repeated;
    for (int i = 0; i < given.size(); i++) {
      int place = i < arguments.size() ? i : fixed + (i - fixed) % repeated;
      checkType(arguments.get(place), given.get(i));
    }
  }

  /** Fails with {@link PlanException} unless values of {@code type} can be read as expected. */
  public static void checkType(EvalType expected, FieldType type) {
    EvalType received = type.evalType();
    boolean named =
        received == EvalType.ENUM && (expected == EvalType.INT || expected == EvalType.BYTES);
    if (received != expected && !named) {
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
