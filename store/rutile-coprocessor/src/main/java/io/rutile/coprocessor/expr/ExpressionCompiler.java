package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compiles a request's expressions: resolves functions, checks argument types and decodes
 * constants. Throws {@link PlanException} for an invalid expression.
 */
public final class ExpressionCompiler {
  /** The approximate memory of an expression node, including its result column's initial arrays. */
  private static final int NODE_BYTES = 384;

  private final FunctionTable functions;

  public ExpressionCompiler(FunctionTable functions) {
    this.functions = functions;
  }

  /**
   * @param context the context for evaluating constants: a TIMESTAMP is read in the request's time
   *     zone
   * @param schema types of the columns that the expression may refer to
   */
  public Expression compile(EvalContext context, Expr tree, List<FieldType> schema) {
    QueryMemory.current().fixed().reserve(NODE_BYTES + (long) tree.getVal().size());
    FieldType type = FieldType.of(tree.getFieldType());
    return switch (tree.getTp()) {
      case ColumnRef -> reference(tree, schema);
      case ScalarFunc -> {
        List<Expression> arguments = new ArrayList<>(tree.getChildrenCount());
        for (Expr child : tree.getChildrenList()) {
          arguments.add(compile(context, child, schema));
        }
        yield call(tree.getSig(), type, arguments, tree.getVal().toByteArray());
      }
      default -> new Expression.Constant(type, Constants.decode(context, tree, type));
    };
  }

  private static Expression reference(Expr tree, List<FieldType> schema) {
    byte[] value = tree.getVal().toByteArray();
    if (value.length < Long.BYTES) {
      throw new PlanException("Unable to decode column reference offset from the request");
    }
    long offset = Constants.comparableLong(value);
    if (offset < 0 || offset >= schema.size()) {
      throw new PlanException(
          "Invalid column offset (schema has "
              + schema.size()
              + " columns, access index "
              + offset
              + ")");
    }
    // The request names the character set in column references, not in the scan.
    String charset = tree.getFieldType().getCharset();
    return new Expression.Reference(schema.get((int) offset).withCharset(charset), (int) offset);
  }

  /** Compiles a function call, checking the number and types of its arguments. */
  public Expression.Call call(
      ScalarFuncSig requested, FieldType type, List<Expression> arguments, byte[] metadata) {
    ScalarFuncSig name = CastChoice.of(requested, type, arguments);
    Signature signature = functions.find(name);
    if (signature == null) {
      throw new PlanException("ScalarFunction " + name + " is not supported in batch mode");
    }
    List<FieldType> types = new ArrayList<>(arguments.size());
    List<@Nullable Column> constants = new ArrayList<>(arguments.size());
    for (Expression argument : arguments) {
      types.add(argument.type());
      constants.add(argument instanceof Expression.Constant constant ? constant.value() : null);
    }
    try {
      signature.check(type, types);
    } catch (PlanException e) {
      throw new PlanException("Invalid " + name + " signature: " + e.getMessage());
    }
    Function function = signature.factory().prepare(new CallSite(type, types, constants, metadata));
    return new Expression.Call(
        type, function, arguments.toArray(Expression[]::new), Column.of(signature.result()));
  }
}
