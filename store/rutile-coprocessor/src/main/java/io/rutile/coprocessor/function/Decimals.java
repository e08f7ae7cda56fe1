package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Decimal.Outcome;

/** Handles decimal results that were truncated or overflowed. */
final class Decimals {
  private Decimals() {}

  /** Throws if any digits were lost. */
  static Decimal requireExact(Decimal value) {
    if (value.outcome() == Outcome.TRUNCATED) {
      throw EvalException.truncated();
    }
    return requireInRange(value);
  }

  /** Throws on overflow, but allows truncation of the fraction. */
  static Decimal requireInRange(Decimal value) {
    if (value.outcome() == Outcome.OVERFLOWED) {
      throw EvalException.outOfRange("", "");
    }
    return value;
  }

  /**
   * Handles a truncated or overflowed value: ignores it, warns or throws, depending on the
   * request's flags. An overflow error quotes {@code expression}.
   */
  static Decimal handleOutcome(EvalContext context, Decimal value, String expression) {
    return handleOutcome(context, value, EvalException.outOfRange("DECIMAL", expression));
  }

  /** Handles a truncated or overflowed value, using the given error for an overflow. */
  static Decimal handleOutcome(EvalContext context, Decimal value, EvalException outOfRange) {
    switch (value.outcome()) {
      case EXACT -> {}
      case TRUNCATED -> context.handleTruncation(EvalException.truncated());
      case OVERFLOWED -> context.handleOverflow(outOfRange);
    }
    return value;
  }
}
