package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.type.Decimal.Outcome;

/** What becomes of decimal results that lost digits: an error, a warning or nothing. */
final class Decimals {
  private Decimals() {}

  /** Fails if anything was lost. */
  static Decimal exact(Decimal value) {
    if (value.outcome() == Outcome.TRUNCATED) {
      throw EvalException.truncated();
    }
    return inRange(value);
  }

  /** Fails if integer digits were lost; those of the fraction may be. */
  static Decimal inRange(Decimal value) {
    if (value.outcome() == Outcome.OVERFLOWED) {
      throw EvalException.outOfRange("", "");
    }
    return value;
  }

  /** Lets the request's flags decide; {@code what} names the value for a message. */
  static Decimal settle(EvalContext context, Decimal value, String what) {
    return settle(context, value, EvalException.outOfRange("DECIMAL", what));
  }

  /** The same with another error for a value that is out of range. */
  static Decimal settle(EvalContext context, Decimal value, EvalException outOfRange) {
    switch (value.outcome()) {
      case EXACT -> {}
      case TRUNCATED -> context.truncated(EvalException.truncated());
      case OVERFLOWED -> context.overflowed(outOfRange);
    }
    return value;
  }
}
