package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Selects a cast by its argument and result types rather than by its signature, as TiKV does. For
 * example, TiDB sends a string cast for a BIT column, which is an integer here.
 */
final class CastChoice {
  private static final Map<String, ScalarFuncSig> CASTS =
      Arrays.stream(ScalarFuncSig.values())
          .filter(signature -> signature.name().startsWith("Cast"))
          .collect(Collectors.toUnmodifiableMap(ScalarFuncSig::name, signature -> signature));

  private CastChoice() {}

  static ScalarFuncSig of(ScalarFuncSig signature, FieldType result, List<Expression> arguments) {
    if (!CASTS.containsKey(signature.name()) || arguments.size() != 1) {
      return signature;
    }
    String from = typeName(arguments.getFirst().type().evalType());
    String to = typeName(result.evalType());
    return CASTS.getOrDefault("Cast" + from + "As" + to, signature);
  }

  /** The type's name in cast signatures. Empty for ENUM and SET, which use the requested cast. */
  private static String typeName(EvalType type) {
    return switch (type) {
      case INT -> "Int";
      case REAL -> "Real";
      case DECIMAL -> "Decimal";
      case BYTES -> "String";
      case DATETIME -> "Time";
      case DURATION -> "Duration";
      case JSON -> "Json";
      case VECTOR -> "VectorFloat32";
      case ENUM, SET -> "";
    };
  }
}
