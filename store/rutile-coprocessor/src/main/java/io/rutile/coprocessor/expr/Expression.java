package io.rutile.coprocessor.expr;

import io.rutile.base.threshold.Threshold;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import java.util.BitSet;

/**
 * A compiled expression, evaluated over columns of many rows at once.
 *
 * <p>A call reuses its result column for the next batch, so an expression belongs to the thread
 * that runs the request, and its value is valid until it is evaluated again.
 */
public abstract sealed class Expression {
  private final FieldType type;

  private Expression(FieldType type) {
    this.type = type;
  }

  public FieldType type() {
    return type;
  }

  /**
   * Evaluates the first {@code rows} rows.
   *
   * @param input the input columns, by offset
   */
  public abstract Column evaluate(EvalContext context, Column[] input, int rows);

  /** Adds the offsets of the columns that this expression reads. */
  public abstract void collectReferences(BitSet columns);

  /** A constant. */
  public static final class Constant extends Expression {
    private final Column value;

    public Constant(FieldType type, Column value) {
      super(type);
      this.value = value;
    }

    public Column value() {
      return value;
    }

    @Override
    public void collectReferences(BitSet columns) {
      // A constant reads no columns.
    }

    @Override
    public Column evaluate(EvalContext context, Column[] input, int rows) {
      return value;
    }
  }

  /** A reference to an input column. */
  public static final class Reference extends Expression {
    private final int offset;

    public Reference(FieldType type, int offset) {
      super(type);
      this.offset = offset;
    }

    public int offset() {
      return offset;
    }

    @Override
    public void collectReferences(BitSet columns) {
      columns.set(offset);
    }

    @Override
    public Column evaluate(EvalContext context, Column[] input, int rows) {
      return input[offset];
    }
  }

  /** A function call. */
  public static final class Call extends Expression {
    private static final int LARGE_ARGUMENT_BYTES = Threshold.of(256 << 10);
    private static final int SCRATCH_COPIES = 2;
    private static final int JSON_SCRATCH_COPIES = 8;

    private final Function function;
    private final Expression[] arguments;
    private final Column[] values;
    private final Column result;

    Call(FieldType type, Function function, Expression[] arguments, Column result) {
      super(type);
      this.function = function;
      this.arguments = arguments;
      this.values = new Column[arguments.length];
      this.result = result;
    }

    @Override
    public void collectReferences(BitSet columns) {
      for (Expression argument : arguments) {
        argument.collectReferences(columns);
      }
    }

    @Override
    public Column evaluate(EvalContext context, Column[] input, int rows) {
      for (int i = 0; i < arguments.length; i++) {
        values[i] = arguments[i].evaluate(context, input, rows);
        reserveScratch(values[i]);
      }
      context.checkpoint();
      result.clear();
      function.evaluate(context, values, rows, result);
      return result;
    }

    /**
     * Reserves temporary memory for a large argument. Functions copy one value at a time, or parse
     * a JSON value into objects.
     */
    private static void reserveScratch(Column argument) {
      if (argument.valueBytes() > LARGE_ARGUMENT_BYTES) {
        long copies = argument.type() == EvalType.JSON ? JSON_SCRATCH_COPIES : SCRATCH_COPIES;
        QueryMemory.reserveScratch(copies * argument.maxValueLength());
      }
    }
  }
}
