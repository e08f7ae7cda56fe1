package io.rutile.coprocessor.function;

import static io.rutile.coprocessor.eval.EvalType.BYTES;
import static io.rutile.coprocessor.eval.EvalType.INT;
import static io.rutile.coprocessor.eval.EvalType.REAL;
import static io.rutile.coprocessor.eval.EvalType.VECTOR;

import io.rutile.coprocessor.expr.FunctionTable;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.coprocessor.type.Vectors;
import io.rutile.coprocessor.vector.Column;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.List;

/** Functions over float vectors. A NaN distance becomes NULL. */
public final class VectorFunctions {
  private VectorFunctions() {}

  public static void define(FunctionTable table) {
    Signature text =
        Signature.strict(
            BYTES,
            List.of(VECTOR),
            (context, arguments, row, result) -> {
              Column vector = arguments[0];
              result.appendBytes(
                  Vectors.text(vector.bytes(), vector.startAt(row), vector.endAt(row)));
            });
    table.define(ScalarFuncSig.VecAsTextSig, text);
    table.define(ScalarFuncSig.CastVectorFloat32AsString, text);
    table.define(
        ScalarFuncSig.CastVectorFloat32AsVectorFloat32,
        Signature.strict(
            VECTOR,
            List.of(VECTOR),
            (context, arguments, row, result) -> result.appendFrom(arguments[0], row)));
    table.define(
        ScalarFuncSig.VecDimsSig,
        Signature.strict(
            INT,
            List.of(VECTOR),
            (context, arguments, row, result) -> {
              Column vector = arguments[0];
              result.appendLong(
                  Vectors.dimensions(vector.bytes(), vector.startAt(row), vector.endAt(row)));
            }));
    table.define(
        ScalarFuncSig.VecL2NormSig,
        Signature.strict(
            REAL,
            List.of(VECTOR),
            (context, arguments, row, result) -> {
              Column vector = arguments[0];
              appendNumber(
                  result, Vectors.l2Norm(vector.bytes(), vector.startAt(row), vector.endAt(row)));
            }));
    table.define(ScalarFuncSig.VecL1DistanceSig, distance(Vectors::l1Distance));
    table.define(ScalarFuncSig.VecL2DistanceSig, distance(Vectors::l2Distance));
    table.define(ScalarFuncSig.VecCosineDistanceSig, distance(Vectors::cosineDistance));
    table.define(
        ScalarFuncSig.VecNegativeInnerProductSig,
        distance((a, aStart, aEnd, b, bStart, bEnd) ->
            -Vectors.innerProduct(a, aStart, aEnd, b, bStart, bEnd)));
  }

  /** A distance between two encoded vectors. */
  @FunctionalInterface
  private interface Distance {
    double between(byte[] a, int aStart, int aEnd, byte[] b, int bStart, int bEnd);
  }

  private static Signature distance(Distance distance) {
    return Signature.strict(
        REAL,
        List.of(VECTOR, VECTOR),
        (context, arguments, row, result) -> {
          Column a = arguments[0];
          Column b = arguments[1];
          appendNumber(
              result,
              distance.between(
                  a.bytes(),
                  a.startAt(row),
                  a.endAt(row),
                  b.bytes(),
                  b.startAt(row),
                  b.endAt(row)));
        });
  }

  private static void appendNumber(Column result, double value) {
    if (Double.isNaN(value)) {
      result.appendNull();
    } else {
      result.appendDouble(value);
    }
  }
}
