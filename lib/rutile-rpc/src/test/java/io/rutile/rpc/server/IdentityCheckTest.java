package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.channel.WrongServerException;
import java.net.InetAddress;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
class IdentityCheckTest {
  private volatile String ip = "127.0.0.1";

  @ParameterizedTest
  @CsvSource({"7, 2, store", "8, 1, cluster"})
  void wrongServerRejectsTheCallAndTheChannelFollowsDns(long clusterId, long storeId, String kind) {
    try (OnePortServer wrong = serve("127.0.0.1", 0, clusterId, storeId);
        OnePortServer right = serve("127.0.0.2", wrong.port(), 7, 1);
        ChannelPool pool =
            new ChannelPool(ChannelOptions.DEFAULT, null, _ -> InetAddress.getAllByName(ip))) {
      String address = "db_tikv:" + right.port();
      assertThat(call(pool.channel(address)))
          .as("without headers")
          .isEqualTo(ServingStatus.SERVING);
      Channel channel = pool.channel(new ServerTarget(7, 1, address));
      assertThatThrownBy(() -> call(channel))
          .matches(WrongServerException::isCauseOf)
          .hasMessageStartingWith("UNAVAILABLE: " + kind + " ID mismatch");

      ip = "127.0.0.2";

      await()
          .ignoreExceptionsMatching(WrongServerException::isCauseOf)
          .until(() -> call(channel) == ServingStatus.SERVING);
    }
  }

  private static OnePortServer serve(String host, int port, long clusterId, long storeId) {
    return OnePortServer.builder()
        .address(host, port)
        .interceptor(new IdentityCheck(() -> clusterId, () -> storeId))
        .start();
  }

  private static ServingStatus call(Channel channel) {
    return HealthGrpc.newBlockingStub(channel)
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }
}
