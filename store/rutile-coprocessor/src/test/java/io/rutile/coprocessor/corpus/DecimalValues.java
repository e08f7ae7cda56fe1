package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.type.Decimal;
import io.rutile.coprocessor.vector.Column;

/** {@code 0.33333333(4)}: all stored digits, and the displayed scale if that differs. */
final class DecimalValues implements CorpusValue {
  @Override
  public void append(EvalContext context, String text, FieldType type, Column column) {
    column.appendDecimal(Decimal.parse(text));
  }

  @Override
  public String print(Column column, int row, FieldType type) {
    Decimal value = column.decimalAt(row);
    int displayScale = value.resultFraction();
    return value.toPlainString()
        + (displayScale == value.fractionDigits() ? "" : "(" + displayScale + ")");
  }
}
