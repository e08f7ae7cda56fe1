package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/**
 * The order and equality of values in ORDER BY and GROUP BY: strings by collation, ENUMs by number,
 * and NULL first. Immutable.
 */
public final class ValueOrder {
  private static final long HASH_MULTIPLIER = 0x9E37_79B9_7F4A_7C15L;

  private final EvalType type;
  private final Order order;
  private final Collation collation;

  public ValueOrder(FieldType field) {
    this.type = field.evalType();
    this.order =
        switch (type) {
          case INT -> Order.ofIntegers(field, field);
          case ENUM, SET -> Order.OfLongs.UNSIGNED;
          default -> Order.of(type, field.collate());
        };
    this.collation = Collation.of(type == EvalType.BYTES ? field.collate() : 0);
  }

  /** Throws if the value is a string that is invalid in its collation. */
  public void validate(Column column, int row) {
    if (type == EvalType.BYTES && !column.isNull(row)) {
      collation.validate(column.bytes(), column.startAt(row), column.endAt(row));
    }
  }

  public int compare(Column left, int leftRow, Column right, int rightRow) {
    boolean leftNull = left.isNull(leftRow);
    if (leftNull || right.isNull(rightRow)) {
      return Boolean.compare(right.isNull(rightRow), leftNull);
    }
    return order.compare(left, leftRow, right, rightRow);
  }

  /** Whether both values belong to one group. NULL equals NULL. */
  public boolean isSameGroup(Column left, int leftRow, Column right, int rightRow) {
    if (type != EvalType.JSON || left.isNull(leftRow) || right.isNull(rightRow)) {
      return compare(left, leftRow, right, rightRow) == 0;
    }
    return Arrays.equals(
        left.bytes(),
        left.startAt(leftRow),
        left.endAt(leftRow),
        right.bytes(),
        right.startAt(rightRow),
        right.endAt(rightRow));
  }

  /**
   * Mixes the values of the first {@code rows} rows into their hashes, consistently with {@link
   * #isSameGroup}.
   */
  public void hash(Column column, int rows, int[] hashes) {
    for (int row = 0; row < rows; row++) {
      long value = column.isNull(row) ? 1 : hash(column, row);
      long mixed = (hashes[row] ^ value) * HASH_MULTIPLIER;
      hashes[row] = (int) (mixed ^ mixed >>> 32);
    }
  }

  private long hash(Column column, int row) {
    return type == EvalType.JSON || type == EvalType.VECTOR
        ? Arrays.hashCode(column.bytesAt(row))
        : order.hash(column, row);
  }
}
