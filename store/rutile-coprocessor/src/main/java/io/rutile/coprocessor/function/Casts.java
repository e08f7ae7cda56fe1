package io.rutile.coprocessor.function;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.coprocessor.eval.EvalException;
import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.eval.PlanException;
import io.rutile.coprocessor.expr.CallSite;
import io.rutile.coprocessor.expr.Signature;
import io.rutile.proto.tipb.InUnionMetadata;
import java.util.List;
import java.util.function.Function;

/** What the casts to numbers have in common. */
final class Casts {
  private static final int BINARY_COLLATION = 63;
  private static final int ASCII_BINARY_COLLATION = 47;

  private Casts() {}

  static Signature signature(
      EvalType to, EvalType from, Function<CallSite, Signature.RowFunction> factory) {
    return Signature.of(to, List.of(from), site -> Signature.strict(factory.apply(site)));
  }

  /** Whether the cast makes the columns of a UNION alike. */
  static boolean inUnion(CallSite site) {
    try {
      return InUnionMetadata.parseFrom(site.metadata()).getInUnion();
    } catch (InvalidProtocolBufferException e) {
      throw new PlanException("Decode metadata failed: " + e.getMessage());
    }
  }

  /** Whether the argument is an element of an ENUM, of which casts to numbers take the number. */
  static boolean isEnum(CallSite site) {
    return site.arguments().getFirst().evalType() == EvalType.ENUM;
  }

  /** Whether the argument is like {@code x'0102'}, whose bytes are the digits of a number. */
  static boolean isBinaryLiteral(CallSite site) {
    FieldType type = site.arguments().getFirst();
    return site.constants().getFirst() != null
        && type.evalType() == EvalType.BYTES
        && (Math.abs(type.collate()) == BINARY_COLLATION
            || type.collate() == ASCII_BINARY_COLLATION);
  }

  /** An unsigned integer as a double. */
  static double toDouble(long unsigned) {
    if (unsigned >= 0) {
      return unsigned;
    }
    // Half of it, with the lost bit kept for the rounding.
    return 2 * (double) (unsigned >>> 1 | unsigned & 1);
  }

  /** The unsigned integer nearest to a whole number that is not below 0. */
  static long toUnsigned(double value) {
    if (value < 0x1p63) {
      return (long) value;
    }
    return value < 0x1p64 ? (long) (value - 0x1p63) ^ Long.MIN_VALUE : -1;
  }

  static EvalException overflows(String value, String type) {
    return new EvalException(
        EvalException.DATA_OUT_OF_RANGE, "constant " + value + " overflows " + type);
  }
}
