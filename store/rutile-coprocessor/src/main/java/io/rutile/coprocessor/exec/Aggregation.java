package io.rutile.coprocessor.exec;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.aggregate.AggregateCall;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The base of hash and stream aggregation. The output has the aggregate functions' columns,
 * followed by the GROUP BY columns.
 */
abstract class Aggregation extends Executor {
  /** The average size of a function's state per group, including spare array capacity. */
  private static final int STATE_BYTES = 48;

  final Executor source;
  final Term[] keys;
  private final AggregateCall[] calls;
  private final Term[] arguments;
  private final Batch output;
  private final Column[] results;
  private final MemoryAccount memory;
  private int reservedGroups;
  int[] groups = {};

  /**
   * The compiled keys and functions, and the output schema. They are built before the constructor
   * runs, because it needs the schema.
   */
  record CompiledExprs(Term[] keys, AggregateCall[] calls, List<FieldType> schema) {
    static CompiledExprs of(
        Execution execution, Executor source, List<Expr> groupBy, List<Expr> functions) {
      Term[] keys = execution.compileTerms(groupBy, source.schema());
      List<AggregateCall> calls = new ArrayList<>();
      List<FieldType> schema = new ArrayList<>();
      for (Expr function : functions) {
        AggregateCall call =
            AggregateCall.compile(
                Execution.compiler(), execution.context(), function, source.schema());
        calls.add(call);
        schema.addAll(call.results());
      }
      for (Term key : keys) {
        schema.add(key.type());
      }
      return new CompiledExprs(keys, calls.toArray(AggregateCall[]::new), List.copyOf(schema));
    }
  }

  Aggregation(Execution execution, Executor source, CompiledExprs exprs) {
    super(execution, exprs.schema());
    this.source = source;
    this.memory = execution.memory().retained();
    this.keys = exprs.keys();
    this.calls = exprs.calls();
    this.arguments = new Term[calls.length];
    for (int i = 0; i < calls.length; i++) {
      arguments[i] = new Term(calls[i].argument());
    }
    this.output = new Batch(schema());
    this.results = new Column[schema().size()];
    Arrays.setAll(results, i -> Column.of(schema().get(i).evalType()));
  }

  /** Grows {@link #groups} to hold this many rows. */
  final void ensureRowCapacity(int rows) {
    if (groups.length < rows) {
      groups = new int[rows];
    }
  }

  final Column[] evaluateKeys(Batch batch) {
    Column[] values = new Column[keys.length];
    for (int i = 0; i < keys.length; i++) {
      values[i] = keys[i].evaluate(execution().context(), batch);
    }
    return values;
  }

  final void initGroup(int group) {
    if (group == reservedGroups) {
      memory.reserve((long) STATE_BYTES * calls.length);
      reservedGroups++;
    }
    for (AggregateCall call : calls) {
      call.states().initGroup(group);
    }
  }

  final void moveGroup(int from, int to) {
    for (AggregateCall call : calls) {
      call.states().moveGroup(from, to);
    }
  }

  /** Adds the batch's rows to their {@link #groups}. */
  final void update(Batch batch) {
    EvalContext context = execution().context();
    for (int i = 0; i < calls.length; i++) {
      Column values = arguments[i].evaluate(context, batch);
      calls[i].states().update(context, groups, batch.size(), values);
    }
  }

  /** Outputs the results of the first {@code count} groups. The batch shares the key columns. */
  final Batch write(int count, Column[] keyColumns, Batch.End end) {
    output.reset(count, end);
    for (int i = 0; i < results.length; i++) {
      results[i].clear();
      output.setColumn(i, results[i]);
    }
    int first = 0;
    for (AggregateCall call : calls) {
      for (int group = 0; group < count; group++) {
        call.states().write(group, results, first);
      }
      first += call.results().size();
    }
    for (int i = 0; count > 0 && i < keyColumns.length; i++) {
      output.setColumn(first + i, keyColumns[i]);
    }
    return output;
  }
}
