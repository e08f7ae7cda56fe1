package io.rutile.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;

@ExtendWith(RutileExtension.class)
class RutileClusterTest {
  @Test
  void theOfficialClientReadsWhatItWrote(RutileCluster cluster) throws Exception {
    TiConfiguration configuration = TiConfiguration.createRawDefault(cluster.pdEndpoint());
    configuration.setRawKVReadTimeoutInMS(60_000);
    configuration.setRawKVWriteTimeoutInMS(60_000);
    try (TiSession session = TiSession.create(configuration)) {
      RawKVClient client = session.createRawClient();
      ByteString key = ByteString.copyFromUtf8("k");
      client.put(key, key);
      assertThat(client.get(key)).contains(key);
      client.close();
    }
  }

  @Test
  void addsAndStopsStores(RutileCluster cluster) {
    String address = cluster.addStore();
    assertThat(cluster.storeAddresses()).hasSize(2).contains(address);
    cluster.stopStore(address);
    assertThat(cluster.storeAddresses()).hasSize(1).doesNotContain(address);
    assertThatThrownBy(() -> cluster.stopStore(address))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(address);
  }

  @Test
  void invalidSettingIsRejectedWithItsName() {
    assertThatThrownBy(() -> RutileCluster.start(1, Map.of("storage.api-version", "7")))
        .hasMessageContaining("api-version");
    assertThatThrownBy(() -> RutileCluster.start(0)).isInstanceOf(IllegalArgumentException.class);
  }
}
