package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.type.Durations;
import io.rutile.coprocessor.type.Times;
import io.rutile.coprocessor.type.Vectors;
import io.rutile.coprocessor.vector.Column;

/**
 * Compares non-NULL values of one type. Shared by comparisons, IN, GREATEST, LEAST, ORDER BY and
 * GROUP BY.
 */
@FunctionalInterface
public interface Order {
  int compare(Column left, int leftRow, Column right, int rightRow);

  /** A hash that is consistent with {@link #compare}. Constant by default. */
  default long hash(Column column, int row) {
    return 0;
  }

  /** Compares a signed integer on the left with an unsigned integer on the right. */
  Order SIGNED_AND_UNSIGNED =
      (left, leftRow, right, rightRow) ->
          left.longAt(leftRow) < 0
              ? -1
              : Long.compareUnsigned(left.longAt(leftRow), right.longAt(rightRow));

  Order UNSIGNED_AND_SIGNED =
      (left, leftRow, right, rightRow) ->
          -SIGNED_AND_UNSIGNED.compare(right, rightRow, left, leftRow);

  Order JSON =
      (left, leftRow, right, rightRow) -> left.jsonAt(leftRow).compareTo(right.jsonAt(rightRow));

  Order VECTOR =
      (left, leftRow, right, rightRow) ->
          Vectors.compare(
              left.bytes(),
              left.startAt(leftRow),
              left.endAt(leftRow),
              right.bytes(),
              right.startAt(rightRow),
              right.endAt(rightRow));

  Order REAL =
      new Order() {
        @Override
        public int compare(Column left, int leftRow, Column right, int rightRow) {
          double a = left.doubleAt(leftRow);
          double b = right.doubleAt(rightRow);
          return a < b ? -1 : a > b ? 1 : 0;
        }

        @Override
        public long hash(Column column, int row) {
          // Adding 0.0 turns -0.0 into 0.0.
          return Double.doubleToLongBits(column.doubleAt(row) + 0.0);
        }
      };

  Order DECIMAL =
      new Order() {
        @Override
        public int compare(Column left, int leftRow, Column right, int rightRow) {
          return left.decimalAt(leftRow).compareTo(right.decimalAt(rightRow));
        }

        @Override
        public long hash(Column column, int row) {
          return column.decimalAt(row).hashCode();
        }
      };

  /** The order of a type's values. {@code collate} applies only to strings. */
  static Order of(EvalType type, int collate) {
    return switch (type) {
      case INT, ENUM, SET -> OfLongs.SIGNED;
      case REAL -> REAL;
      case DECIMAL -> DECIMAL;
      case DATETIME -> OfLongs.TIME;
      case DURATION -> OfLongs.DURATION;
      case JSON -> JSON;
      case VECTOR -> VECTOR;
      case BYTES -> new OfText(Collation.of(collate));
    };
  }

  /** The order of two integer types, each signed or unsigned. */
  static Order ofIntegers(FieldType left, FieldType right) {
    if (left.isUnsigned()) {
      return right.isUnsigned() ? OfLongs.UNSIGNED : UNSIGNED_AND_SIGNED;
    }
    return right.isUnsigned() ? SIGNED_AND_UNSIGNED : OfLongs.SIGNED;
  }

  /**
   * Orders values that are stored in a long, by their {@link #key}.
   *
   * @param flip the bits to invert, so that unsigned values compare as signed ones
   * @param shift the number of low bits to ignore
   */
  record OfLongs(long flip, int shift) implements Order {
    public static final OfLongs SIGNED = new OfLongs(0, 0);
    public static final OfLongs UNSIGNED = new OfLongs(Long.MIN_VALUE, 0);

    /** Like {@link Times#compare}, ignores the low four bits. */
    public static final OfLongs TIME = new OfLongs(Long.MIN_VALUE, 4);

    /** Like {@link Durations#compare}, ignores the low three bits. */
    public static final OfLongs DURATION = new OfLongs(0, 3);

    public long key(long value) {
      return (value ^ flip) >> shift;
    }

    @Override
    public int compare(Column left, int leftRow, Column right, int rightRow) {
      return Long.compare(key(left.longAt(leftRow)), key(right.longAt(rightRow)));
    }

    @Override
    public long hash(Column column, int row) {
      return key(column.longAt(row));
    }
  }

  /** Orders strings by a collation. */
  record OfText(Collation collation) implements Order {
    @Override
    public int compare(Column left, int leftRow, Column right, int rightRow) {
      return collation.compare(
          left.bytes(),
          left.startAt(leftRow),
          left.endAt(leftRow),
          right.bytes(),
          right.startAt(rightRow),
          right.endAt(rightRow));
    }

    @Override
    public long hash(Column column, int row) {
      return collation.hash(column.bytes(), column.startAt(row), column.endAt(row));
    }
  }
}
