package io.rutile.verify.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.Connections;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The swarm must remove every abandoned lock before it waits for a feed to catch up. */
class AbandonedLocksTest {
  private static final int ROWS = 1_500;

  @ParameterizedTest
  @EnumSource(names = {"V1", "V2"})
  void allLocksOfALargeTransactionAreResolvedInEveryRegion(Api api, @TempDir Path directory) {
    try (OneNode node = OneNode.start(directory, api.settings);
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        Connections connections =
            new Connections(
                List.of(node.endpoint()), ChannelOptions.DEFAULT, api.clientOptions())) {
      node.splitAt(key(api, "m").toStringUtf8());
      Router router =
          new Router(new Cluster(channels, node.pdClient(), Clock.system()), api.keyspace(false));
      long startTs = connections.db().timestamp();
      List<String> prefixes = List.of("b", "n");
      for (String prefix : prefixes) {
        PrewriteRequest.Builder prewrite =
            PrewriteRequest.newBuilder()
                .setStartVersion(startTs)
                .setPrimaryLock(key(api, "b0"))
                .setLockTtl(1);
        for (int row = 0; row < ROWS; row++) {
          prewrite.addMutations(
              Mutation.newBuilder().setKey(key(api, prefix + row)).setValue(key(api, "value")));
        }
        PrewriteResponse response =
            router
                .send(
                    key(api, prefix).toByteArray(),
                    Rpc.PREWRITE,
                    context -> prewrite.setContext(context).build(),
                    router.backoff(OneNode.LONG_TIMEOUT))
                .join();
        assertThat(response.getErrorsList()).isEmpty();
        assertThat(countLocks(router, api, prefix, startTs)).isEqualTo(ROWS);
      }

      await()
          .until(() ->
              connections.resolveLocks(api.keyspace(false), KeyRange.withPrefix(new byte[] {'b'})));
      assertThat(prefixes)
          .map(prefix -> countLocks(router, api, prefix, startTs))
          .containsExactly(0, ROWS);

      await().until(() -> connections.resolveLocks(api.keyspace(false), KeyRange.ALL));
      assertThat(prefixes).map(prefix -> countLocks(router, api, prefix, startTs)).containsOnly(0);
    }
  }

  private static int countLocks(Router router, Api api, String prefix, long startTs) {
    ScanLockRequest.Builder request =
        ScanLockRequest.newBuilder()
            .setStartKey(key(api, prefix))
            .setEndKey(key(api, prefix + "~"))
            .setMaxVersion(startTs);
    return router
        .send(
            request.getStartKey().toByteArray(),
            Rpc.SCAN_LOCK,
            context -> request.setContext(context).build(),
            router.backoff(OneNode.LONG_TIMEOUT))
        .join()
        .getLocksCount();
  }

  private static ByteString key(Api api, String key) {
    return api.requestKey(false, Bytes.of(key));
  }
}
