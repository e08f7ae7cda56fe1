package io.rutile.store.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.OnePortServer;
import org.junit.jupiter.api.Test;

class ClusterIdHeaderTest {
  @Test
  void onlyCallsThatNameAnotherClusterAreRefused() {
    try (OnePortServer server =
            OnePortServer.builder()
                .address("127.0.0.1", 0)
                .interceptor(new ClusterIdHeader(() -> 7))
                .start();
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Channel plain = channels.channel("127.0.0.1:" + server.port());

      assertThat(call(plain)).isEqualTo(ServingStatus.SERVING);
      assertThat(call(ClusterIdHeader.attach(plain, 7))).isEqualTo(ServingStatus.SERVING);
      assertThatThrownBy(() -> call(ClusterIdHeader.attach(plain, 8)))
          .hasMessageContaining("belongs to cluster 7");
    }
  }

  private static ServingStatus call(Channel channel) {
    return HealthGrpc.newBlockingStub(channel)
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }
}
