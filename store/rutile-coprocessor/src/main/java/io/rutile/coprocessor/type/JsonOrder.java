package io.rutile.coprocessor.type;

import io.rutile.coprocessor.type.Json.Type;
import java.util.Arrays;

/** Compares JSON values, first by type and then by value. */
final class JsonOrder {
  /** Numbers that differ by less than this are equal. */
  private static final double EPSILON = Math.ulp(1.0);

  private JsonOrder() {}

  static int compare(Json a, Json b) {
    int rank = rank(a);
    int otherRank = rank(b);
    if (rank != otherRank) {
      return Integer.compare(rank, otherRank);
    }
    return switch (a.type()) {
      case LITERAL -> a.isNull() ? 0 : Boolean.compare(a.booleanValue(), b.booleanValue());
      case INTEGER, UNSIGNED, DOUBLE -> compareNumbers(a, b);
      case OBJECT -> compareBytes(a, a.position(), b, b.position());
      case ARRAY -> compareElements(a, b);
      case STRING, OPAQUE -> compareBytes(a, a.stringStart(), b, b.stringStart());
      case DATE, DATETIME, TIMESTAMP ->
          Long.compareUnsigned(
              a.longValue() >>> JsonPrinter.TIME_TYPE_BITS,
              b.longValue() >>> JsonPrinter.TIME_TYPE_BITS);
      case TIME -> Long.compare(a.durationNanos(), b.durationNanos());
    };
  }

  private static int rank(Json json) {
    return switch (json.type()) {
      case LITERAL -> json.isNull() ? 0 : 5;
      case INTEGER, UNSIGNED, DOUBLE -> 1;
      case STRING -> 2;
      case OBJECT -> 3;
      case ARRAY -> 4;
      case DATE -> 6;
      case TIME -> 7;
      case DATETIME, TIMESTAMP -> 8;
      case OPAQUE -> 9;
    };
  }

  /** Compares the values' bytes from the given offsets to their ends. */
  private static int compareBytes(Json a, int aStart, Json b, int bStart) {
    return Arrays.compareUnsigned(a.data(), aStart, a.end(), b.data(), bStart, b.end());
  }

  private static int compareNumbers(Json left, Json right) {
    if (left.type() == Type.DOUBLE || right.type() == Type.DOUBLE) {
      double a = toDouble(left);
      double b = toDouble(right);
      return Math.abs(a - b) < EPSILON || a == b ? 0 : Double.compare(a, b);
    }
    long a = left.longValue();
    long b = right.longValue();
    if (left.type() == right.type()) {
      return left.type() == Type.INTEGER ? Long.compare(a, b) : Long.compareUnsigned(a, b);
    }
    if (left.type() == Type.INTEGER) {
      return a < 0 ? -1 : Long.compareUnsigned(a, b);
    }
    return b < 0 ? 1 : Long.compareUnsigned(a, b);
  }

  private static double toDouble(Json number) {
    return switch (number.type()) {
      case DOUBLE -> number.doubleValue();
      case UNSIGNED -> JsonParser.unsignedToDouble(number.longValue());
      default -> number.longValue();
    };
  }

  private static int compareElements(Json a, Json b) {
    Json.Members left = a.members();
    Json.Members right = b.members();
    while (true) {
      boolean leftHasNext = left.next();
      boolean rightHasNext = right.next();
      if (!leftHasNext || !rightHasNext) {
        return Boolean.compare(leftHasNext, rightHasNext);
      }
      int order = compare(left.value(), right.value());
      if (order != 0) {
        return order;
      }
    }
  }
}
