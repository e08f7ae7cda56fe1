package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EndpointTest {
  @Test
  void advertisesTheConfiguredHostWithTheBoundPort() {
    assertThat(Endpoint.of("127.0.0.1:0", "").advertisedAt(7)).isEqualTo("127.0.0.1:7");
    assertThat(Endpoint.of("[::1]:0", "").advertisedAt(7)).isEqualTo("[::1]:7");
    assertThat(Endpoint.of("0.0.0.0:0", "store:0").advertisedAt(7)).isEqualTo("store:7");
    assertThat(Endpoint.of("0.0.0.0:0", "store:9").advertisedAt(7)).isEqualTo("store:9");
  }

  @Test
  void aWildcardStatusAddressUsesTheStoresHost() {
    Endpoint everywhere = Endpoint.of("0.0.0.0:0", "");
    assertThat(everywhere.advertisedBeside("store:20160", 8)).isEqualTo("store:8");
    assertThat(Endpoint.of("[::]:0", "").advertisedBeside("[::1]:1", 8)).isEqualTo("[::1]:8");
    assertThat(Endpoint.of("10.0.0.1:0", "").advertisedBeside("store:1", 8))
        .isEqualTo("10.0.0.1:8");
    assertThat(Endpoint.of("0.0.0.0:0", "status:9").advertisedBeside("store:1", 8))
        .isEqualTo("status:9");
  }
}
