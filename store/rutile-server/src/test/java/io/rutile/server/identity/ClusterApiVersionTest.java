package io.rutile.server.identity;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.proto.kvrpcpb.APIVersion;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClusterApiVersionTest {
  private final MemoryKeys pd = new MemoryKeys();

  @Test
  void onlyANewStoreWithAnotherVersionIsRejected() {
    ClusterApiVersion.check(pd, APIVersion.V1, false, Optional::empty);
    ClusterApiVersion.check(pd, APIVersion.V1, false, Optional::empty);
    ClusterApiVersion.check(pd, APIVersion.V1TTL, true, Optional::empty);

    assertThatThrownBy(() -> ClusterApiVersion.check(pd, APIVersion.V1TTL, false, Optional::empty))
        .hasMessageContaining("cluster has storage.api-version = 1 and storage.enable-ttl = false");
  }

  @Test
  void newStoreCannotOverrideTheApiVersionOfOlderStores() {
    assertThatThrownBy(() ->
            ClusterApiVersion.check(pd, APIVersion.V1, false, () -> Optional.of(APIVersion.V2)))
        .hasMessageContaining("cluster has storage.api-version = 2");
    ClusterApiVersion.check(pd, APIVersion.V2, false, Optional::empty);
  }
}
