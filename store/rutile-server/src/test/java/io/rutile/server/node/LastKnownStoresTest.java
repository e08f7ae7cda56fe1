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

  private static Store at(String address) {
    return Store.newBuilder().setId(ID).setAddress(address).build();
  }

  @Test
  void slowPdIsQueriedOnceAndItsLateResponseIsCached() {
    LastKnownStores stores = stores(Duration.ofMillis(1));
    stores.remember(at("old"));
    assertThat(stores.lookUp(ID).join()).isEqualTo(at("old"));
    assertThat(stores.lookUp(ID).join()).isEqualTo(at("old"));
    assertThat(requests).hasSize(1);

    requests.getFirst().complete(at("new"));
    assertThat(stores.lookUp(ID).join()).isEqualTo(at("new"));
  }

  @Test
  void aFailureFallsBackOnlyForAKnownStoreThatWasNotRemoved() {
    LastKnownStores stores = stores(Duration.ofHours(1));
    assertThat(failed(stores, new IllegalStateException("no PD"))).isCompletedExceptionally();
    stores.remember(at("old"));
    assertThat(failed(stores, new IllegalStateException("no PD"))).isCompletedWithValue(at("old"));
    assertThat(failed(stores, new PdException(PdException.Kind.STORE_TOMBSTONE, "removed")))
        .isCompletedExceptionally();
  }

  private CompletableFuture<Store> failed(LastKnownStores stores, RuntimeException failure) {
    CompletableFuture<Store> lookup = stores.lookUp(ID);
    requests.getLast().completeExceptionally(failure);
    return lookup;
  }
}
