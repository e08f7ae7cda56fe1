package io.rutile.coprocessor.corpus;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;

/** Parses and prints one type's values in the corpus's notation. Callers handle NULL. */
interface CorpusValue {
  /**
   * Parses a value and appends it as a scan would: a TIMESTAMP is written in UTC and read in the
   * request's time zone.
   */
  void append(EvalContext context, String text, FieldType type, Column column);

  /** Formats a value for comparison: equal values have equal text. */
  String print(Column column, int row, FieldType type);

  /** Returns the part of a recorded result that is compared. */
  default String normalize(String text) {
    return text;
  }

  /** Returns the parser and printer for a type. */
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
