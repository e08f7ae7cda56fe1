package io.rutile.client.debug;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.GetStoreInfoRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.IdentityCheck;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DebugClientTest {
  @ParameterizedTest
  @CsvSource({"7, 1, store ID mismatch", "8, 2, cluster ID mismatch", "7, 2, Debug/GetStoreInfo"})
  void callIsCheckedAgainstClusterAndStoreId(long clusterId, long storeId, String error)
      throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new DebugGrpc.DebugImplBase() {})
            .intercept(new IdentityCheck(() -> 7, () -> 2))
            .build()
            .start();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Store store =
          Store.newBuilder().setId(storeId).setAddress("127.0.0.1:" + server.getPort()).build();
      DebugClient client = new DebugClient(channels, clusterId, store);
      var request = GetStoreInfoRequest.getDefaultInstance();
      assertThatThrownBy(() -> client.debug(debug -> debug.getStoreInfo(request)))
          .hasMessageContaining(error);
    } finally {
      server.shutdownNow();
    }
  }
}
