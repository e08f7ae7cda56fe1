package io.rutile.client.pd;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PdClientTest {
  @Test
  void defaultKeyspaceGcSafePointUsesOlderMethods() {
    InvocationHandler oldClient =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "getGcSafePoint" -> completedFuture(10L);
              case "keyspaceGcSafePoints" -> completedFuture(Map.of(1, 20L));
              default -> InvocationHandler.invokeDefault(proxy, method, arguments);
            };
    PdClient pd =
        (PdClient)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {PdClient.class}, oldClient);

    assertThat(pd.keyspaceGcSafePoint(1)).isCompletedWithValue(20L);
    assertThat(pd.keyspaceGcSafePoint(2)).isCompletedWithValue(10L);
  }
}
