package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Decimal;
import org.jspecify.annotations.Nullable;

/** Checks decimal arithmetic for aggregates, which fail rather than lose digits. */
final class Decimals {
  private Decimals() {}

  static Decimal requireExact(@Nullable Decimal result) {
    if (result == null) {
      throw new EvalException(EvalException.DIVISION_BY_ZERO, "Division by 0");
    }
    return switch (result.outcome()) {
      case EXACT -> result;
      case TRUNCATED -> throw EvalException.truncated();
      case OVERFLOWED -> throw EvalException.outOfRange("", "");
    };
  }
}
