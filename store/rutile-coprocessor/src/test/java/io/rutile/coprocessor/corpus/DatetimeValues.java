package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;

/** {@code 2020-01-02 03:04:05.678}, with the value's number of fractional digits. */
final class DatetimeValues implements CorpusValue {
  @Override
  public void append(EvalContext context, String text, FieldType type, Column column) {
    String[] parts = (text + " 0").split("[-: .]");
    long packed = Long.parseLong(parts[0]) * 13 + Long.parseLong(parts[1]);
    packed = packed << 5 | Long.parseLong(parts[2]);
    if (text.length() > 10) {
      packed = packed << 5 | Long.parseLong(parts[3]);
      packed = packed << 6 | Long.parseLong(parts[4]);
      packed = packed << 6 | Long.parseLong(parts[5]);
    } else {
      packed <<= 17;
    }
    int point = text.indexOf('.');
    String fraction = point < 0 ? "" : text.substring(point + 1);
    packed = packed << 24 | Long.parseLong((fraction + "000000").substring(0, 6));
    long time = Times.fromPacked(context, packed, type.tp(), type.decimal());
    if (time == Times.INVALID) {
      throw column.isConstant()
          ? new PlanException("Unable to decode date time from the request")
          : new EvalException(EvalException.UNKNOWN, "Failed to decode datum payload as datetime");
    }
    column.appendLong(time);
  }

  @Override
  public String print(Column column, int row, FieldType type) {
    return Times.toText(column.longAt(row));
  }
}
