package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;

import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import java.util.List;

/** Helpers shared by the string functions. */
final class Texts {
  /**
   * The maximum length in bytes of the result of LPAD, RPAD and SPACE, and of TO_BASE64's input.
   */
  static final int MAX_BLOB_WIDTH = 16_777_216;

  /** Caps the results that TiKV does not limit, so that no call can exhaust memory. */
  private static final long MAX_RESULT_BYTES = 1L << 28;

  private Texts() {}

  /** Reserves memory for a result that is about to be built; fails if it is too long. */
  static int reserveLength(long length) {
    checkLength(length);
    QueryMemory.reserveScratch(length);
    return (int) length;
  }

  /** Throws if the result is too long, regardless of the memory quota. */
  static void checkLength(long length) {
    if (length > MAX_RESULT_BYTES) {
      throw new EvalException(
          EvalException.UNKNOWN,
          "Result of " + length + " bytes is longer than " + MAX_RESULT_BYTES);
    }
  }

  /** Appends the result for a string. */
  @FunctionalInterface
  interface TextFunction {
    void append(byte[] text, int from, int to, Column result);
  }

  /** Appends the result for a string and an integer. */
  @FunctionalInterface
  interface TextAndIntFunction {
    void append(byte[] text, int from, int to, long number, Column result);
  }

  /** Appends the result for two strings. */
  @FunctionalInterface
  interface BinaryTextFunction {
    void append(
        byte[] left,
        int leftFrom,
        int leftTo,
        byte[] right,
        int rightFrom,
        int rightTo,
        Column result);
  }

  /** A function of one string that returns NULL for NULL. */
  static Signature ofText(EvalType type, TextFunction function) {
    return Signature.strict(
        type,
        List.of(BYTES),
        (context, arguments, row, result) -> apply(function, arguments[0], row, result));
  }

  static void apply(TextFunction function, Column text, int row, Column result) {
    function.append(text.bytes(), text.startAt(row), text.endAt(row), result);
  }

  static Signature ofTextAndNumber(EvalType type, TextAndIntFunction function) {
    return Signature.strict(
        type,
        List.of(BYTES, INT),
        (context, arguments, row, result) -> {
          Column text = arguments[0];
          function.append(
              text.bytes(), text.startAt(row), text.endAt(row), arguments[1].longAt(row), result);
        });
  }

  static Signature ofTwoTexts(EvalType type, BinaryTextFunction function) {
    return Signature.strict(type, List.of(BYTES, BYTES), rowFunction(function));
  }

  static Signature.RowFunction rowFunction(BinaryTextFunction function) {
    return (context, arguments, row, result) ->
        apply(function, arguments[0], arguments[1], row, result);
  }

  static void apply(
      BinaryTextFunction function, Column left, Column right, int row, Column result) {
    function.append(
        left.bytes(),
        left.startAt(row),
        left.endAt(row),
        right.bytes(),
        right.startAt(row),
        right.endAt(row),
        result);
  }
}
