package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves a region of typical size to an empty store by snapshot. The duration depends on the
 * machine, so it is only printed; the goal is 10 s.
 */
class RegionMoveTest {
  private static final int MEGABYTES = 96;
  private static final int VALUE_BYTES = 8 << 10;
  private static final int BATCH = 128;

  @TempDir Path directory;

  @Test
  @Timeout(120)
  void a96MegabyteRegionMovesIntact() throws Exception {
    try (StoreGroup stores = StoreGroup.unreplicated(directory, 2, Map.of())) {
      byte[] probe = key(0);
      load(stores, probe);
      long target =
          stores.nodes().stream()
              .map(StoreNode::storeId)
              .filter(store -> store != stores.leaderStore(probe))
              .findFirst()
              .orElseThrow();
      long started = System.nanoTime();
      Region region = stores.regionOf(probe).getRegion();
      stores.addPeer(region.getId(), target);
      await()
          .atMost(Duration.ofSeconds(60))
          .pollInterval(Duration.ofMillis(20))
          .until(() -> isReplicated(stores.regionOf(probe)));
      Duration elapsed = Duration.ofNanos(System.nanoTime() - started);
      System.out.printf(
          "RESULT RegionMove megabytes=%d seconds=%.2f%n", MEGABYTES, elapsed.toMillis() / 1e3);
      stores.transferLeader(probe, target);
      var found =
          stores
              .tikv(target)
              .rawGet(
                  RawGetRequest.newBuilder()
                      .setContext(stores.leader(probe))
                      .setKey(ByteString.copyFrom(probe))
                      .build());
      assertThat(found.getValue().size()).isEqualTo(VALUE_BYTES);
    }
  }

  private static boolean isReplicated(RegionHeartbeatRequest report) {
    return report.getRegion().getPeersCount() == 2 && report.getPendingPeersCount() == 0;
  }

  private static byte[] key(int number) {
    return "key-%08d".formatted(number).getBytes(java.nio.charset.StandardCharsets.UTF_8);
  }

  private static void load(StoreGroup stores, byte[] probe) {
    Random random = new Random(96);
    byte[] value = new byte[VALUE_BYTES];
    int keys = MEGABYTES * (1 << 20) / VALUE_BYTES;
    for (int from = 0; from < keys; from += BATCH) {
      RawBatchPutRequest.Builder batch =
          RawBatchPutRequest.newBuilder().setContext(stores.leader(probe));
      for (int i = from; i < from + BATCH; i++) {
        random.nextBytes(value);
        batch.addPairs(
            KvPair.newBuilder()
                .setKey(ByteString.copyFrom(key(i)))
                .setValue(ByteString.copyFrom(value)));
      }
      var response = stores.tikv(stores.leaderStore(probe)).rawBatchPut(batch.build());
      assertThat(response.getError()).isEmpty();
      assertThat(response.hasRegionError()).as(response.toString()).isFalse();
    }
  }
}
