package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Region buckets, from the split check to the report to PD. */
class BucketsTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int KEYS = 100;
  private static final String VALUE = "v".repeat(90);
  @TempDir Path directory;

  private SimCluster cluster(boolean enabled) {
    return new SimCluster(97, 1, config(enabled), directory);
  }

  private static RaftstoreConfig config(boolean enabled) {
    return RaftstoreConfig.defaults()
        .with("coprocessor.enable-region-bucket", enabled)
        .with("coprocessor.region-bucket-size", 2_000)
        .with("raftstore.report-region-buckets-tick-interval", "2s");
  }

  private static SimClient writeKeys(SimCluster cluster) {
    SimClient client = new SimClient(cluster);
    for (int i = 0; i < KEYS; i++) {
      client.put(key(i), VALUE);
    }
    return client;
  }

  private static String key(int i) {
    return "key-%03d".formatted(i);
  }

  private static Buckets awaitBuckets(SimCluster cluster, String key, long afterVersion) {
    long region = locate(cluster, key).getRegion().getId();
    boolean reported =
        cluster.runUntil(
            () -> {
              Buckets buckets = cluster.pd().buckets(region);
              return buckets != null
                  && buckets.getKeysCount() > 2
                  && buckets.getVersion() > afterVersion;
            },
            120 * SECOND);
    assertThat(reported).as("buckets of region %d are reported", region).isTrue();
    Buckets buckets = cluster.pd().buckets(region);
    assertThat(buckets).isNotNull();
    return buckets;
  }

  private static void assertCoversRegion(Buckets buckets, Region region) {
    List<ByteString> bounds = buckets.getKeysList();
    assertThat(bounds.getFirst()).isEqualTo(region.getStartKey());
    assertThat(bounds.getLast()).isEqualTo(region.getEndKey());
    assertThat(bounds.subList(0, bounds.size() - 1))
        .isSortedAccordingTo(ByteString.unsignedLexicographicalComparator())
        .doesNotHaveDuplicates();
    assertThat(buckets.getStats().getWriteBytesCount()).isEqualTo(bounds.size() - 1);
  }

  @Test
  void bucketsFollowSplitsAndCountReadsAndWrites() {
    try (SimCluster cluster = cluster(true)) {
      SimClient client = writeKeys(cluster);
      Buckets first = awaitBuckets(cluster, key(0), 0);
      assertCoversRegion(first, locate(cluster, key(0)).getRegion());
      assertThat(first.getKeysCount()).isBetween(4, 8);

      client.put(key(KEYS - 1), VALUE);
      assertThat(client.get(key(0))).isEqualTo(VALUE);
      long region = locate(cluster, key(0)).getRegion().getId();
      boolean counted =
          cluster.runUntil(
              () -> {
                Buckets buckets = cluster.pd().buckets(region);
                return buckets != null
                    && buckets.getStats().getWriteKeys(buckets.getKeysCount() - 2) == 1
                    && buckets.getStats().getWriteKeys(0) == 0
                    && buckets.getStats().getReadKeys(0) == 1;
              },
              20 * SECOND);
      assertThat(counted).isTrue();

      CompletableFuture<List<Region>> split =
          cluster
              .store(0)
              .splitRegion(
                  region,
                  locate(cluster, key(0)).getRegion().getRegionEpoch(),
                  List.of(SimClient.bytes(key(KEYS / 2))))
              .toCompletableFuture();
      cluster.runUntil(split::isDone, 10 * SECOND);
      assertThat(split).isCompleted();
      cluster.runNanos(SECOND);
      Buckets right = awaitBuckets(cluster, key(KEYS - 1), first.getVersion());
      assertCoversRegion(right, locate(cluster, key(KEYS - 1)).getRegion());
      Buckets left = awaitBuckets(cluster, key(0), 0);
      assertCoversRegion(left, locate(cluster, key(0)).getRegion());
      assertThat(cluster.store(0).region(right.getRegionId()).orElseThrow().bucketBounds())
          .hasSize(right.getKeysCount());
    }
  }

  @Test
  void bucketsAreDroppedWhenDisabledOnline() {
    try (SimCluster cluster = cluster(true)) {
      writeKeys(cluster);
      long region = awaitBuckets(cluster, key(0), 0).getRegionId();
      cluster.store(0).configure(config(false));
      cluster.runNanos(60 * SECOND);
      assertThat(cluster.store(0).region(region).orElseThrow().bucketBounds()).isEmpty();
    }
  }

  @Test
  void noBucketsAreReportedWhenDisabled() {
    try (SimCluster cluster = cluster(false)) {
      writeKeys(cluster);
      cluster.runNanos(60 * SECOND);
      Region region = locate(cluster, key(0)).getRegion();
      assertThat(cluster.pd().buckets(region.getId())).isNull();
      assertThat(cluster.store(0).region(region.getId()).orElseThrow().bucketBounds()).isEmpty();
    }
  }
}
