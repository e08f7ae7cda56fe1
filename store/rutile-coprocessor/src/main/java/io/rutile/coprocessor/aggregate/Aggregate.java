package io.rutile.coprocessor.aggregate;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;

/**
 * What an aggregate function knows of each group. Groups are numbered from 0 on and are opened in
 * this order. Owned by the thread that runs the request.
 */
public interface Aggregate {
  /** Begins a group that has no rows yet. */
  void open(int group);

  /**
   * Takes in the values of the first {@code rows} rows.
   *
   * @param groups to which group each row belongs
   */
  void update(EvalContext context, int[] groups, int rows, Column values);

  /** Makes the group {@code to} what {@code from} is, which comes after it. */
  void move(int from, int to);

  /** Appends the group's result to as many columns as the function has results. */
  void write(int group, Column[] columns, int first);
}
