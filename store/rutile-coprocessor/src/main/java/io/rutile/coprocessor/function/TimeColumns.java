package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.expr.Signature.RowFunction;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.vector.Column;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Helpers for the time functions, to read arguments and append results. */
final class TimeColumns {
  private TimeColumns() {}

  /**
   * Returns a time or a duration. {@link Times#INVALID} and {@link Durations#INVALID} mean NULL.
   */
  interface Value {
    long of(EvalContext context, Column[] arguments, int row);
  }

  static RowFunction values(Value value) {
    return (context, arguments, row, result) -> append(result, value.of(context, arguments, row));
  }

  /** Returns a string, or null if the result is SQL NULL. */
  interface Text {
    @Nullable String of(EvalContext context, Column[] arguments, int row);
  }

  static RowFunction texts(Text text) {
    return (context, arguments, row, result) -> append(result, text.of(context, arguments, row));
  }

  private static void append(Column result, long value) {
    if (value == Times.INVALID) {
      result.appendNull();
    } else {
      result.appendLong(value);
    }
  }

  private static void append(Column result, @Nullable String text) {
    if (text == null) {
      result.appendNull();
    } else {
      result.appendBytes(text.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Throws if the bytes are not valid UTF-8. */
  static String textAt(Column column, int row) {
    int start = column.startAt(row);
    ByteBuffer bytes = ByteBuffer.wrap(column.bytes(), start, column.endAt(row) - start);
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
    } catch (CharacterCodingException e) {
      throw new EvalException(EvalException.UNKNOWN, "encoding failed");
    }
  }

  /** Invalid UTF-8 becomes replacement characters, which no valid time contains. */
  static String lossyTextAt(Column column, int row) {
    int start = column.startAt(row);
    return new String(column.bytes(), start, column.endAt(row) - start, StandardCharsets.UTF_8);
  }
}
