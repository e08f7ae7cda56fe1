package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.Times;

/** Reads a time type's fractional seconds precision (fsp). */
final class Fsp {
  private Fsp() {}

  /** Returns 0 if unspecified. Throws {@link PlanException} if it exceeds 6. */
  static int of(FieldType type) {
    if (type.decimal() < -1 || type.decimal() > Times.MAX_FSP) {
      throw new PlanException("Invalid fsp " + type.decimal());
    }
    return Math.max(type.decimal(), 0);
  }

  /** Returns the maximum, 6, if the fsp is unspecified or exceeds it. */
  static int ofOrMax(FieldType type) {
    boolean valid = type.decimal() >= 0 && type.decimal() <= Times.MAX_FSP;
    return valid ? type.decimal() : Times.MAX_FSP;
  }
}
