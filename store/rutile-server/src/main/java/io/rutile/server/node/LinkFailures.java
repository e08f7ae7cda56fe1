package io.rutile.server.node;

import io.rutile.store.Store;
import io.rutile.store.transport.GrpcRaftTransport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Forwards transport failures to the store once it is serving. Thread-safe. */
record LinkFailures(Supplier<@Nullable Store> serving) implements GrpcRaftTransport.Listener {
  @Override
  public void onUnreachable(long storeId) {
    Store store = serving.get();
    if (store != null) {
      store.onStoreUnreachable(storeId);
    }
  }

  @Override
  public void onHeartbeatsUnsupported(long storeId) {
    Store store = serving.get();
    if (store != null) {
      store.liveness().onUnsupported(storeId);
    }
  }
}
