package io.rutile.store.testing;

import io.rutile.store.pd.PdGateway;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** The link from a simulated store to PD. While it is cut, calls fail and reports are lost. */
final class SimPdLink {
  private SimPdLink() {}

  static PdGateway wrap(PdGateway pd, BooleanSupplier isCut) {
    return (PdGateway)
        Proxy.newProxyInstance(
            PdGateway.class.getClassLoader(),
            new Class<?>[] {PdGateway.class},
            (_, method, arguments) -> {
              if (isCut.getAsBoolean() && method.getReturnType() == CompletionStage.class) {
                return CompletableFuture.failedFuture(new IllegalStateException("PD is cut off"));
              }
              if (isCut.getAsBoolean() && method.getReturnType() == void.class) {
                return null;
              }
              try {
                return method.invoke(pd, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}
