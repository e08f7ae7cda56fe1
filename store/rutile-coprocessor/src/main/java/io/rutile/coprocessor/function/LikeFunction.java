package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;

import io.rutile.coprocessor.collation.Collation;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Function;
import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.memory.QueryMemory;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The LIKE operator: {@code text LIKE pattern ESCAPE character}. */
public final class LikeFunction {
  /** UTF-8, compared by code point. */
  private static final int PLAIN_COLLATION = 46;

  private LikeFunction() {}

  public static void define(FunctionTable table) {
    table.define(
        ScalarFuncSig.LikeSig,
        Signature.of(INT, List.of(BYTES, BYTES, INT), LikeFunction::prepare));
  }

  private static Function prepare(CallSite site) {
    // When its new collation framework is disabled, TiDB sends non-negative IDs and ignores the
    // collation in LIKE.
    int id = site.type().collate();
    Collation collation = Collation.of(id >= 0 ? PLAIN_COLLATION : id);
    LikePattern constant = compileIfConstant(site, collation);
    return Signature.strict((context, arguments, row, result) -> {
      Column text = arguments[0];
      LikePattern pattern =
          constant == null
              ? compile(collation, arguments[1], arguments[2], row, QueryMemory::reserveScratch)
              : constant;
      result.appendBoolean(pattern.matches(text.bytes(), text.startAt(row), text.endAt(row)));
    });
  }

  private static @Nullable LikePattern compileIfConstant(CallSite site, Collation collation) {
    Column pattern = site.constants().get(1);
    Column escape = site.constants().get(2);
    return pattern == null || escape == null || pattern.isNull(0) || escape.isNull(0)
        ? null
        : compile(collation, pattern, escape, 0, QueryMemory.current().fixed()::reserve);
  }

  private static LikePattern compile(
      Collation collation, Column pattern, Column escape, int row, LongConsumer reserve) {
    reserve.accept(
        LikePattern.sizeBytes(pattern.bytes(), pattern.startAt(row), pattern.endAt(row)));
    return new LikePattern(
        collation,
        pattern.bytes(),
        pattern.startAt(row),
        pattern.endAt(row),
        (int) escape.longAt(row));
  }
}
