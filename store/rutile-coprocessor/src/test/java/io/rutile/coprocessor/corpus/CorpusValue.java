package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;

/** How the recorded calls write the values of a type; NULL is seen to elsewhere. */
interface CorpusValue {
  /**
   * Appends the value that {@code text} names, as a scan would: a TIMESTAMP is written in UTC and
   * read in the request's time zone.
   */
  void append(EvalContext context, String text, FieldType type, Column column);

  /** The value as it is compared: equal values have equal text. */
  String print(Column column, int row, FieldType type);

  /** The part of a recorded result that counts. */
  default String normal(String text) {
    return text;
  }

  /** The form for a type's values. */
  static CorpusValue of(FieldType type) {
    return switch (type.evalType()) {
      case INT -> new PlainValues.Int();
      case REAL -> new PlainValues.Real();
      case BYTES -> new PlainValues.Bytes();
      case ENUM -> new PlainValues.Enum();
      case SET -> throw new UnsupportedOperationException("no recorded call has a SET");
      case JSON -> new PlainValues.Json();
      case VECTOR -> new PlainValues.Vector();
      case DECIMAL -> new DecimalValues();
      case DATETIME -> new DatetimeValues();
      case DURATION -> new DurationValues();
    };
  }
}
