package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EndpointTest {
  @Test
  void advertisesTheConfiguredHostWithTheBoundPort() {
    assertThat(Endpoint.of("127.0.0.1:0", "").advertisedAddress(7)).isEqualTo("127.0.0.1:7");
    assertThat(Endpoint.of("[::1]:0", "").advertisedAddress(7)).isEqualTo("[::1]:7");
    assertThat(Endpoint.of("0.0.0.0:0", "store:0").advertisedAddress(7)).isEqualTo("store:7");
    assertThat(Endpoint.of("0.0.0.0:0", "store:9").advertisedAddress(7)).isEqualTo("store:9");
  }

  @Test
  void aWildcardStatusAddressUsesTheStoresHost() {
    Endpoint wildcard = Endpoint.of("0.0.0.0:0", "");
    assertThat(wildcard.advertisedAddressOrHostOf("store:20160", 8)).isEqualTo("store:8");
    assertThat(Endpoint.of("[::]:0", "").advertisedAddressOrHostOf("[::1]:1", 8))
        .isEqualTo("[::1]:8");
    assertThat(Endpoint.of("10.0.0.1:0", "").advertisedAddressOrHostOf("store:1", 8))
        .isEqualTo("10.0.0.1:8");
    assertThat(Endpoint.of("0.0.0.0:0", "status:9").advertisedAddressOrHostOf("store:1", 8))
        .isEqualTo("status:9");
  }
}
