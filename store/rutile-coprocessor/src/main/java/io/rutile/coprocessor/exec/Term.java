package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.coprocessor.vector.Column;
import java.util.BitSet;

/** An expression over the columns of batches, which are decoded as far as it needs them. */
final class Term {
  private final Expression expression;
  private final int[] columns;

  Term(Expression expression) {
    this.expression = expression;
    BitSet references = new BitSet();
    expression.references(references);
    this.columns = references.stream().toArray();
  }

  Expression expression() {
    return expression;
  }

  FieldType type() {
    return expression.type();
  }

  /** A value for each row; good until the next batch. */
  Column evaluate(EvalContext context, Batch batch) {
    return expression.evaluate(context, batch.columns(context, columns), batch.size());
  }
}
