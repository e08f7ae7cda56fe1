package io.rutile.pd.cluster;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.metapb.Store;
import org.junit.jupiter.api.Test;

class StoreBoundsTest {
  private static final int FULL = (int) StoreBounds.MAX_STORES;

  @Test
  void aNewStoreIsRefusedAtTheLimit() {
    StoreBounds.check(store(0), null, FULL - 1);
    assertThatThrownBy(() -> StoreBounds.check(store(0), null, FULL))
        .hasMessageContaining("too many stores");
  }

  @Test
  void aRegisteredStoreOverTheLimitsRestartsButCannotGrow() {
    StoreInfo known = StoreInfo.of(store(100), 0, 0);
    StoreBounds.check(store(100), known, FULL + 1);
    assertThatThrownBy(() -> StoreBounds.check(store(101), known, 1))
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
