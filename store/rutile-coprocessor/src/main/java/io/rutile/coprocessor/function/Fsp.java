package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.Times;

/** How many digits of the fraction the times of a type have. */
final class Fsp {
  private Fsp() {}

  /** 0 if the type doesn't say. Fails with {@link PlanException} for more than 6. */
  static int of(FieldType type) {
    if (type.decimal() < -1 || type.decimal() > Times.MAX_FSP) {
      throw new PlanException("Invalid fsp " + type.decimal());
    }
    return Math.max(type.decimal(), 0);
  }

  /** 6 if the type doesn't say, or says more. */
  static int ofAtMost(FieldType type) {
    boolean known = type.decimal() >= 0 && type.decimal() <= Times.MAX_FSP;
    return known ? type.decimal() : Times.MAX_FSP;
  }
}
