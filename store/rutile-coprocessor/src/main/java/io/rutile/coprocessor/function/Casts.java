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

/** Helpers shared by the numeric casts. */
final class Casts {
  private static final int BINARY_COLLATION = 63;
  private static final int ASCII_BINARY_COLLATION = 47;

  private Casts() {}

  static Signature signature(
      EvalType to, EvalType from, Function<CallSite, Signature.RowFunction> factory) {
    return Signature.of(to, List.of(from), site -> Signature.strict(factory.apply(site)));
  }

  /** Whether the cast unifies the column types of a UNION. */
  static boolean inUnion(CallSite site) {
    try {
      return InUnionMetadata.parseFrom(site.metadata()).getInUnion();
    } catch (InvalidProtocolBufferException e) {
      throw new PlanException("Decode metadata failed: " + e.getMessage());
    }
  }

  /** Whether the argument is an ENUM, which a numeric cast converts to its element number. */
  static boolean isEnum(CallSite site) {
    return site.arguments().getFirst().evalType() == EvalType.ENUM;
  }

  /**
   * Whether the argument is a binary literal such as {@code x'0102'}, which is read as a number.
   */
  static boolean isBinaryLiteral(CallSite site) {
    FieldType type = site.arguments().getFirst();
    return site.constants().getFirst() != null
        && type.evalType() == EvalType.BYTES
        && (Math.abs(type.collate()) == BINARY_COLLATION
            || type.collate() == ASCII_BINARY_COLLATION);
  }

  /** Converts an unsigned long to a double. */
  static double toDouble(long unsigned) {
    if (unsigned >= 0) {
      return unsigned;
    }
    // Halve it, keeping the lowest bit so that it rounds correctly.
    return 2 * (double) (unsigned >>> 1 | unsigned & 1);
  }

  /** Converts a non-negative integral double to an unsigned long, saturating on overflow. */
  static long toUnsigned(double value) {
    if (value < 0x1p63) {
      return (long) value;
    }
    return value < 0x1p64 ? (long) (value - 0x1p63) ^ Long.MIN_VALUE : -1;
  }

  static EvalException overflowError(String value, String type) {
    return new EvalException(
        EvalException.DATA_OUT_OF_RANGE, "constant " + value + " overflows " + type);
  }
}
