package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;

/** {@code [-]HH:MM:SS[.ffffff]}, with a fraction if it is not 0. */
final class DurationValues implements CorpusValue {
  @Override
  public void append(EvalContext context, String text, FieldType type, Column column) {
    // A constant does not specify its fsp, so it has the maximum.
    int fsp = column.isConstant() ? Times.MAX_FSP : type.decimal();
    column.appendLong(Durations.parseExactly(context, text, fsp));
  }

  @Override
  public String print(Column column, int row, FieldType type) {
    return Durations.toText(Durations.withMinimalFsp(column.longAt(row)));
  }
}
