package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.expr.ValueOrder;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;

/** The key of a run of consecutive rows, such as a partition. Owned by its executor. */
final class RunKey {
  private final Term[] terms;
  private final ValueOrder[] orders;
  private final Column[] current;
  private final Column[] values;

  RunKey(Term[] terms) {
    this.terms = terms;
    this.orders =
        Arrays.stream(terms).map(term -> new ValueOrder(term.type())).toArray(ValueOrder[]::new);
    this.current =
        Arrays.stream(terms).map(term -> Column.of(term.type().evalType())).toArray(Column[]::new);
    this.values = new Column[terms.length];
  }

  /** Evaluates the keys of a batch, whose rows the other methods then refer to. */
  void evaluate(EvalContext context, Batch batch) {
    for (int i = 0; i < terms.length; i++) {
      values[i] = terms[i].evaluate(context, batch);
    }
  }

  /** Starts a run with the row's key. */
  void set(int row) {
    for (int i = 0; i < current.length; i++) {
      current[i].clear();
      current[i].appendFrom(values[i], row);
    }
  }

  /** Whether the row has the run's key. Before the first run, only an empty key matches. */
  boolean matches(int row) {
    for (int i = 0; i < current.length; i++) {
      if (current[i].size() == 0 || orders[i].compare(current[i], 0, values[i], row) != 0) {
        return false;
      }
    }
    return true;
  }
}
