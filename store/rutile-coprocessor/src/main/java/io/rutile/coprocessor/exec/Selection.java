package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.List;

/**
 * The WHERE and HAVING executor, which keeps the rows that satisfy all conditions. Each condition
 * is evaluated only on the rows that passed the earlier ones.
 */
final class Selection extends Executor {
  private final Executor source;
  private final Term[] conditions;
  private final ExecutorWarnings warnings = new ExecutorWarnings();
  private int[] selectedRows = {};

  Selection(Execution execution, Executor source, List<Expr> conditions) {
    super(execution, source.schema());
    this.source = source;
    this.conditions = execution.compileTerms(conditions, source.schema());
  }

  @Override
  Batch produce(int rows) {
    Batch batch = source.next(rows);
    EvalContext context = execution().context();
    if (selectedRows.length < batch.size()) {
      selectedRows = new int[batch.size()];
    }
    warnings.begin(context);
    for (Term condition : conditions) {
      if (batch.size() == 0) {
        break;
      }
      Column value = condition.evaluate(context, batch);
      batch.retainRows(
          selectedRows, Truth.select(context, condition.type(), value, batch.size(), selectedRows));
    }
    warnings.end(context);
    return batch;
  }
}
