package io.rutile.coprocessor.expr;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.coprocessor.eval.EvalContext;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.MysqlType;
import io.rutile.coprocessor.eval.TimeZones;
import io.rutile.coprocessor.function.Functions;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.Expr;
import io.rutile.proto.tipb.ExprType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExpressionCompilerTest {
  private static final int COLLATION = -46;

  /** Functions such as LOWER depend on the character set, and a scan does not specify it. */
  @Test
  void columnTakesItsCharacterSetFromTheExpression() {
    io.rutile.proto.tipb.FieldType typeWithCharset =
        io.rutile.proto.tipb.FieldType.newBuilder()
            .setTp(MysqlType.VARCHAR)
            .setCollate(COLLATION)
            .setCharset("utf8mb4")
            .build();
    Expr lower =
        Expr.newBuilder()
            .setTp(ExprType.ScalarFunc)
            .setSig(ScalarFuncSig.LowerUTF8)
            .setFieldType(typeWithCharset)
            .addChildren(
                Expr.newBuilder()
                    .setTp(ExprType.ColumnRef)
                    .setFieldType(typeWithCharset)
                    .setVal(
                        ByteString.copyFrom(new ByteWriter().writeComparableLong(0).toByteArray())))
            .build();
    FieldType scanned = new FieldType(MysqlType.VARCHAR, 0, -1, -1, COLLATION, "", List.of());
    EvalContext context = new EvalContext(0, 0, TimeZones.of("UTC", 0), 4, 64);
    Expression call =
        new ExpressionCompiler(Functions.all()).compile(context, lower, List.of(scanned));
    Column text = Column.of(EvalType.BYTES);
    text.appendBytes("ÄBc".getBytes(UTF_8));
    assertThat(call.evaluate(context, new Column[] {text}, 1).bytesAt(0))
        .asString()
        .isEqualTo("äbc");
  }
}
