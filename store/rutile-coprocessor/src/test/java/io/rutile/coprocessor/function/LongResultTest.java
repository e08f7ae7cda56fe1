package io.rutile.coprocessor.function;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.FieldType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** A call whose result would exhaust memory fails. */
class LongResultTest {
  @Test
  void repetitionHasALimit() {
    Column number = Column.constant(EvalType.INT);
    number.appendLong(Long.MAX_VALUE);
    assertThatThrownBy(() -> call(ScalarFuncSig.Repeat, text("ab"), number))
        .isInstanceOf(EvalException.class);
  }

  @Test
  void replacementHasALimit() {
    Column text = text("a".repeat(10_000));
    assertThatThrownBy(
            () -> call(ScalarFuncSig.Replace, text, text("a"), text("b".repeat(100_000))))
        .isInstanceOf(EvalException.class);
  }

  private static Column text(String value) {
    Column column = Column.constant(EvalType.BYTES);
    column.appendBytes(value.getBytes(UTF_8));
    return column;
  }

  private static void call(ScalarFuncSig name, Column... arguments) {
    FunctionTable table = new FunctionTable();
    StringFunctions.define(table);
    SearchFunctions.define(table);
    Signature signature = Objects.requireNonNull(table.find(name));
    io.rutile.coprocessor.eval.FieldType type =
        io.rutile.coprocessor.eval.FieldType.of(FieldType.getDefaultInstance());
    signature
        .factory()
        .prepare(new CallSite(type, List.of(), List.of(), new byte[0]))
        .evaluate(
            new EvalContext(0, 0, ZoneOffset.UTC, 4, 64), arguments, 1, Column.of(EvalType.BYTES));
  }
}
