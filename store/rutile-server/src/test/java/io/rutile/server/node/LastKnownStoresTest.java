package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.pd.PdException;
import io.rutile.proto.metapb.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LastKnownStoresTest {
  private static final long ID = 4;

  private final List<CompletableFuture<Store>> requests = new ArrayList<>();

  private LastKnownStores stores(Duration timeout) {
    return new LastKnownStores(
        _ -> {
          requests.add(new CompletableFuture<>());
          return requests.getLast();
        },
        timeout);
  }

  private static Store storeAt(String address) {
    return Store.newBuilder().setId(ID).setAddress(address).build();
  }

  @Test
  void slowPdIsQueriedOnceAndItsLateResponseIsCached() {
    LastKnownStores stores = stores(Duration.ofMillis(1));
    stores.put(storeAt("old"));
    assertThat(stores.lookUp(ID).join()).isEqualTo(storeAt("old"));
    assertThat(stores.lookUp(ID).join()).isEqualTo(storeAt("old"));
    assertThat(requests).hasSize(1);

    requests.getFirst().complete(storeAt("new"));
    assertThat(stores.lookUp(ID).join()).isEqualTo(storeAt("new"));
  }

  @Test
  void aFailureFallsBackOnlyForAKnownStoreThatWasNotRemoved() {
    LastKnownStores stores = stores(Duration.ofHours(1));
    assertThat(failedLookup(stores, new IllegalStateException("no PD"))).isCompletedExceptionally();
    stores.put(storeAt("old"));
    assertThat(failedLookup(stores, new IllegalStateException("no PD")))
        .isCompletedWithValue(storeAt("old"));
    assertThat(failedLookup(stores, new PdException(PdException.Kind.STORE_TOMBSTONE, "removed")))
        .isCompletedExceptionally();
  }

  private CompletableFuture<Store> failedLookup(LastKnownStores stores, RuntimeException failure) {
    CompletableFuture<Store> lookup = stores.lookUp(ID);
    requests.getLast().completeExceptionally(failure);
    return lookup;
  }
}
