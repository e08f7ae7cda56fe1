package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Decimal.Outcome;

/** Handles decimal results that were truncated or overflowed. */
final class Decimals {
  private Decimals() {}

  /** Throws if any digits were lost. */
  static Decimal exact(Decimal value) {
    if (value.outcome() == Outcome.TRUNCATED) {
      throw EvalException.truncated();
    }
    return inRange(value);
  }

  /** Throws on overflow, but allows truncation of the fraction. */
  static Decimal inRange(Decimal value) {
    if (value.outcome() == Outcome.OVERFLOWED) {
      throw EvalException.outOfRange("", "");
    }
    return value;
  }

  /**
   * Handles a truncated or overflowed value: ignores it, warns or throws, depending on the
   * request's flags. An overflow error quotes {@code what}.
   */
  static Decimal settle(EvalContext context, Decimal value, String what) {
    return settle(context, value, EvalException.outOfRange("DECIMAL", what));
  }

  /** Handles a truncated or overflowed value, using the given error for an overflow. */
  static Decimal settle(EvalContext context, Decimal value, EvalException outOfRange) {
    switch (value.outcome()) {
      case EXACT -> {}
      case TRUNCATED -> context.truncated(EvalException.truncated());
      case OVERFLOWED -> context.overflowed(outOfRange);
    }
    return value;
  }
}
