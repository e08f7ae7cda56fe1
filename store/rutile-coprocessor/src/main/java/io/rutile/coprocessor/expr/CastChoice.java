package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.EvalType;
import io.rutile.coprocessor.eval.FieldType;
import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Which cast a request means. As in TiKV the types decide and not the name: TiDB casts a BIT
 * column, which is a number here, by the name of a cast from a string.
 */
final class CastChoice {
  private static final Map<String, ScalarFuncSig> CASTS =
      Arrays.stream(ScalarFuncSig.values())
          .filter(name -> name.name().startsWith("Cast"))
          .collect(Collectors.toUnmodifiableMap(ScalarFuncSig::name, name -> name));

  private CastChoice() {}

  static ScalarFuncSig of(ScalarFuncSig name, FieldType result, List<Expression> arguments) {
    if (!CASTS.containsKey(name.name()) || arguments.size() != 1) {
      return name;
    }
    String from = word(arguments.getFirst().type().evalType());
    String to = word(result.evalType());
    return CASTS.getOrDefault("Cast" + from + "As" + to, name);
  }

  /** How names of casts call the type; the casts themselves see to elements of ENUM and SET. */
  private static String word(EvalType type) {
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
