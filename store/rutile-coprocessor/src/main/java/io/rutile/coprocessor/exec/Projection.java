package io.rutile.coprocessor.exec;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.proto.tipb.Expr;
import java.util.BitSet;
import java.util.List;

/** The projection executor, which evaluates a list of expressions over its source. */
final class Projection extends Executor {
  private final Executor source;
  private final Term[] terms;
  private final Batch output;

  private final ExecutorWarnings warnings = new ExecutorWarnings();

  /** The source column offsets if all expressions are distinct column references; else empty. */
  private final int[] columns;

  private Projection(Execution execution, Executor source, Term[] terms, List<FieldType> schema) {
    super(execution, schema);
    this.source = source;
    this.terms = terms;
    this.output = new Batch(schema);
    this.columns = referencedColumns(terms);
  }

  private static int[] referencedColumns(Term[] terms) {
    int[] columns = new int[terms.length];
    BitSet seen = new BitSet();
    for (int i = 0; i < terms.length; i++) {
      if (!(terms[i].expression() instanceof Expression.Reference column)
          || seen.get(column.offset())) {
        return new int[0];
      }
      columns[i] = column.offset();
      seen.set(columns[i]);
    }
    return columns;
  }

  static Projection of(Execution execution, Executor source, List<Expr> expressions) {
    Term[] terms = execution.compileTerms(expressions, source.schema());
    return new Projection(execution, source, terms, Term.types(terms));
  }

  @Override
  Batch produce(int rows) {
    Batch batch = source.next(rows);
    if (columns.length > 0) {
      output.reset(batch, columns);
      return output;
    }
    output.reset(batch.size(), batch.end());
    output.setFailure(batch.failure());
    EvalContext context = execution().context();
    warnings.begin(context);
    for (int i = 0; i < terms.length; i++) {
      output.setColumn(i, terms[i].evaluate(context, batch));
    }
    warnings.end(context);
    return output;
  }
}
