package io.rutile.pd.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Store;
import org.junit.jupiter.api.Test;

class StoreBoundsTest {
  private static final int MAX_STORES = (int) StoreBounds.MAX_STORES;

  @Test
  void aNewStoreIsRejectedAtTheLimit() {
    StoreBounds.check(store(0), null, MAX_STORES - 1);
    assertThatThrownBy(() -> StoreBounds.check(store(0), null, MAX_STORES))
        .hasMessageContaining("too many stores");
  }

  @Test
  void aRegisteredStoreOverTheLimitsRestartsButCannotGrow() {
    StoreInfo existing = StoreInfo.of(store(100), 0, 0);
    StoreBounds.check(store(100), existing, MAX_STORES + 1);
    assertThatThrownBy(() -> StoreBounds.check(store(101), existing, 1))
        .hasMessageContaining("too many labels");
  }

  private static Store store(int labels) {
    Store.Builder store = Store.newBuilder().setId(1);
    for (int i = 0; i < labels; i++) {
      store.addLabelsBuilder().setKey("k" + i).setValue("v");
    }
    return store.build();
  }
}
