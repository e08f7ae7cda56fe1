package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;

/**
 * The per-group state of an aggregate function. Groups are numbered from 0 and initialized in that
 * order.
 *
 * <p>Owned by: the thread that runs the request.
 */
public interface Aggregate {
  /** Initializes an empty group. */
  void initGroup(int group);

  /**
   * Accumulates the values of the first {@code rows} rows.
   *
   * @param groups the group of each row
   */
  void update(EvalContext context, int[] groups, int rows, Column values);

  /** Moves the state of group {@code from} to the earlier group {@code to}. */
  void moveGroup(int from, int to);

  /** Appends the group's results, one per column, starting at {@code firstColumn}. */
  void write(int group, Column[] columns, int firstColumn);
}
