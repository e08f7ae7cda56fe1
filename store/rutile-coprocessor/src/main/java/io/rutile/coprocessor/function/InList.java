package io.rutile.coprocessor.function;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.Order;
import io.rutile.coprocessor.vector.Column;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The IN operator. Returns 1 if the first argument equals another argument, else NULL if any
 * argument is NULL, else 0.
 *
 * <p>Constants of any type are put into a hash table once. Integers with equal bits are equal if
 * they are below 2^63, or else if both are signed or both unsigned. If two constants have equal
 * bits, the signedness of the first applies.
 */
final class InList implements Function {
  private static final int EMPTY = -1;

  private final Order order;
  private final boolean isInteger;

  /** Whether each argument is unsigned; all false for other types. */
  private final boolean[] unsigned;

  /** The non-NULL constants, and their argument indexes. */
  private final Column[] constants;

  private final int[] argumentIndexes;

  /** An open-addressing hash table of indexes into {@link #constants}. */
  private final int[] table;

  /** Each slot's key, for types stored as longs; otherwise empty. */
  private final long[] keys;

  private final int[] nonConstantIndexes;

  private final boolean hasNull;

  InList(Order order, CallSite site, boolean isInteger) {
    this.order = order;
    this.isInteger = isInteger;
    int count = site.arguments().size();
    unsigned = new boolean[count];
    List<Column> values = new ArrayList<>();
    int[] constantIndexes = new int[count];
    int[] nonConstants = new int[count];
    int nonConstantCount = 0;
    boolean nullSeen = false;
    unsigned[0] = isInteger && site.arguments().getFirst().isUnsigned();
    for (int i = 1; i < count; i++) {
      unsigned[i] = isInteger && site.arguments().get(i).isUnsigned();
      Column constant = site.constants().get(i);
      if (constant == null) {
        nonConstants[nonConstantCount++] = i;
      } else if (constant.isNull(0)) {
        nullSeen = true;
      } else {
        constantIndexes[values.size()] = i;
        values.add(constant);
      }
    }
    constants = values.toArray(Column[]::new);
    argumentIndexes = constantIndexes;
    nonConstantIndexes = Arrays.copyOf(nonConstants, nonConstantCount);
    hasNull = nullSeen;
    table = new int[Integer.highestOneBit(Math.max(1, constants.length)) * 4];
    Arrays.fill(table, EMPTY);
    keys = order instanceof Order.OfLongs ? new long[table.length] : new long[0];
    for (int i = 0; i < constants.length; i++) {
      int slot = find(constants[i], 0);
      if (table[slot] == EMPTY) {
        table[slot] = i;
        if (order instanceof Order.OfLongs longs) {
          keys[slot] = longs.key(constants[i].longAt(0));
        }
      }
    }
  }

  /** Returns the slot of the equal constant, or the empty slot where it would go. */
  private int find(Column column, int row) {
    if (order instanceof Order.OfLongs longs) {
      long key = longs.key(column.longAt(row));
      int slot = slot(key);
      while (table[slot] != EMPTY && keys[slot] != key) {
        slot = slot + 1 & table.length - 1;
      }
      return slot;
    }
    int slot = slot(order.hash(column, row));
    while (table[slot] != EMPTY && order.compare(constants[table[slot]], 0, column, row) != 0) {
      slot = slot + 1 & table.length - 1;
    }
    return slot;
  }

  private int slot(long hash) {
    long mixed = hash * 0x9E37_79B9_7F4A_7C15L;
    return (int) (mixed >>> 32) & table.length - 1;
  }

  @Override
  public void evaluate(EvalContext context, Column[] arguments, int rows, Column result) {
    for (int row = 0; row < rows; row++) {
      if (arguments[0].isNull(row)) {
        result.appendNull();
      } else {
        append(arguments, row, result);
      }
    }
  }

  private void append(Column[] arguments, int row, Column result) {
    Column value = arguments[0];
    int found = table[find(value, row)];
    if (found != EMPTY && hasSameSign(value, row, argumentIndexes[found])) {
      result.appendLong(1);
      return;
    }
    boolean sawNull = hasNull;
    for (int argumentIndex : nonConstantIndexes) {
      if (arguments[argumentIndex].isNull(row)) {
        sawNull = true;
      } else if (order.compare(arguments[argumentIndex], row, value, row) == 0
          && hasSameSign(value, row, argumentIndex)) {
        result.appendLong(1);
        return;
      }
    }
    if (sawNull) {
      result.appendNull();
    } else {
      result.appendLong(0);
    }
  }

  private boolean hasSameSign(Column value, int row, int argumentIndex) {
    return !isInteger || value.longAt(row) >= 0 || unsigned[0] == unsigned[argumentIndex];
  }
}
