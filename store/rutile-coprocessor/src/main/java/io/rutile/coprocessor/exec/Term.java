package io.rutile.coprocessor.exec;

import io.rutile.base.collect.Lists;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.coprocessor.vector.Column;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** An expression evaluated over batches. It decodes only the columns that it references. */
final class Term {
  private final Expression expression;
  private final int[] columns;

  Term(Expression expression) {
    this.expression = expression;
    BitSet references = new BitSet();
    expression.collectReferences(references);
    this.columns = new int[references.cardinality()];
    for (int i = 0; i < columns.length; i++) {
      columns[i] = references.nextSetBit(i == 0 ? 0 : columns[i - 1] + 1);
    }
  }

  static List<FieldType> types(Term[] terms) {
    return Lists.map(Arrays.asList(terms), Term::type);
  }

  Expression expression() {
    return expression;
  }

  FieldType type() {
    return expression.type();
  }

  /** Returns a value for each row, valid until the next batch. */
  Column evaluate(EvalContext context, Batch batch) {
    return expression.evaluate(context, batch.columns(context, columns), batch.size());
  }
}
