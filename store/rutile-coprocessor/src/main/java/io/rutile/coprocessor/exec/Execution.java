package io.rutile.coprocessor.exec;

import io.rutile.base.clock.Clock;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.expr.Expression;
import io.rutile.coprocessor.expr.ExpressionCompiler;
import io.rutile.coprocessor.function.Functions;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.proto.tipb.Expr;
import java.util.ArrayList;
import java.util.List;

/**
 * The state shared by the executors of one request. Owned by the thread that runs the request.
 *
 * @param context the context for evaluating expressions
 * @param clock the clock that times the executors
 * @param pageRows the approximate maximum number of rows in the response; 0 for no limit
 * @param paged whether the client requests the remainder of a response that ends early
 * @param keyLimit the number of keys after which the scan ends the page; 0 for no limit
 */
public record Execution(
    EvalContext context, Clock clock, long pageRows, boolean paged, long keyLimit) {
  private static final ExpressionCompiler COMPILER = new ExpressionCompiler(Functions.all());

  /** Initializes the compiler and the function table ahead of the first query. */
  public static void loadFunctions() {
    compiler();
  }

  static ExpressionCompiler compiler() {
    return COMPILER;
  }

  QueryMemory memory() {
    return QueryMemory.current();
  }

  Expression compile(Expr tree, List<FieldType> schema) {
    return COMPILER.compile(context, tree, schema);
  }

  Term compileTerm(Expr tree, List<FieldType> schema) {
    return new Term(compile(tree, schema));
  }

  Term[] compileTerms(List<Expr> trees, List<FieldType> schema) {
    List<Term> terms = new ArrayList<>(trees.size());
    for (Expr tree : trees) {
      terms.add(compileTerm(tree, schema));
    }
    return terms.toArray(Term[]::new);
  }
}
