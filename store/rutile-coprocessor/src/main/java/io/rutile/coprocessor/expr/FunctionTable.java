package io.rutile.coprocessor.expr;

import io.rutile.proto.tipb.ScalarFuncSig;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The registry of scalar functions. Filled once, then read by any thread. */
public final class FunctionTable {
  private final Map<ScalarFuncSig, Signature> signatures = new EnumMap<>(ScalarFuncSig.class);

  /** Adds a function; each signature is defined once. */
  public FunctionTable define(ScalarFuncSig name, Signature signature) {
    if (signatures.putIfAbsent(name, signature) != null) {
      throw new IllegalStateException(name + " is defined twice");
    }
    return this;
  }

  public @Nullable Signature find(ScalarFuncSig name) {
    return signatures.get(name);
  }
}
