package io.rutile.pd.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.rutile.base.clock.ManualClock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.PdHarness;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.NoRegionStorage;
import io.rutile.pd.heartbeat.HeartbeatSink;
import io.rutile.pd.id.IdAllocator;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.StoreStats;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a new PD leader does not act on an incomplete region map. The leader inherits no
 * regions from its predecessor, and the clock is manual.
 */
class ClusterTakeoverTest {
  private static final long CLUSTER_ID = 7;
  private static final MetaPaths PATHS = new MetaPaths(CLUSTER_ID);
  private static final LeaderThreads INLINE =
      new LeaderThreads() {
        @Override
        public void start(ClusterLoop loop) {}

        @Override
        public void runInBackground(String name, Runnable work) {
          work.run();
        }
      };

  @TempDir private Path directory;

  private final ManualClock clock = new ManualClock(1_700_000_000_000L);
  private final MetaKv meta = new MetaKv(new MemoryMetaStore(clock));
  private Cluster cluster;

  @BeforeEach
  void bootstrap() {
    Cluster.bootstrap(
        clock,
        meta,
        PATHS,
        CLUSTER_ID,
        PdConfig.DEFAULT,
        store(1),
        PdHarness.region(2, "", "", 1, 1));
    takeOver();
    for (long id = 2; id <= 4; id++) {
      cluster.putStore(store(id));
    }
    cluster.loop().runOnce();
  }

  private static Store store(long id) {
    return Store.newBuilder().setId(id).setAddress("store-" + id).setVersion("8.5.0").build();
  }

  /** Simulates a PD leader change. */
  private void takeOver() {
    IdAllocator ids = new IdAllocator(meta, PATHS.allocId());
    ids.rebase(0);
    cluster =
        Cluster.load(
            new LeaderEnvironment(
                clock,
                new LocalRecords(
                    NoRegionStorage::new,
                    new HotHistory(directory),
                    new OperatorJournal(new MetricRegistry()),
                    new TsoMetrics(new MetricRegistry(), clock)),
                new SplittableRandom(1),
                INLINE),
            meta,
            PATHS,
            PdConfig.DEFAULT,
            CLUSTER_ID,
            ids,
            clock::wallMillis);
  }

  private void reportStore(long id, int regions) {
    cluster.handleStoreHeartbeat(
        StoreStats.newBuilder()
            .setStoreId(id)
            .setCapacity(1L << 40)
            .setAvailable(1L << 40)
            .setRegionCount(regions)
            .build());
    cluster.loop().runOnce();
  }

  private void reportRegion(Region region) {
    HeartbeatSink sink = command -> true;
    cluster
        .loop()
        .offer(new ClusterCommand.RegionReport(PdHarness.healthy(region).build(), sink, () -> {}));
    cluster.loop().runOnce();
  }

  private StoreState stateAfterHousekeeping(long store) {
    cluster.loop().runOnce();
    cluster.runMaintenance();
    cluster.loop().runOnce();
    return Objects.requireNonNull(cluster.image().store(store)).meta().getState();
  }

  private int operators() {
    clock.advanceMillis(100);
    cluster.loop().runOnce();
    return cluster.schedule(scheduling -> scheduling.operators().all().size());
  }

  @Test
  void anOfflineStoreBecomesATombstoneOnlyWhenItReportsNoRegions() {
    cluster.stores().remove(3, false);
    takeOver();

    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Offline);
    reportStore(3, 1);
    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Offline);
    reportStore(3, 0);
    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Tombstone);
  }

  /** Tombstone stores need no manual cleanup. They stay listed for a month and are then deleted. */
  @Test
  void aRemovedStoreIsDeletedAfterAMonth() {
    cluster.stores().remove(3, false);
    reportStore(3, 0);
    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Tombstone);
    clock.advanceMillis(Duration.ofDays(29).toMillis());
    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Tombstone);

    clock.advanceMillis(Duration.ofDays(1).toMillis());
    cluster.loop().runOnce();
    cluster.runMaintenance();
    cluster.loop().runOnce();

    assertThat(cluster.image().store(3)).isNull();
    assertThat(cluster.image().store(4))
        .as("a store that is only disconnected is kept")
        .isNotNull();
    takeOver();
    assertThat(cluster.image().store(3)).isNull();
  }

  @Test
  void disconnectedOfflineStoreBecomesATombstoneOnlyWhenTheRegionMapIsComplete() {
    cluster.stores().remove(3, true);
    takeOver();
    clock.advanceMillis(60_000);

    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Offline);
    reportRegion(PdHarness.region(2, "", "m", 2, 1, 2, 4));
    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Offline);
    reportRegion(PdHarness.region(5, "m", "", 2, 1, 2, 4));
    assertThat(stateAfterHousekeeping(3)).isEqualTo(StoreState.Tombstone);
  }

  @Test
  void obsoleteBootstrapRegionIsNotReloaded() {
    reportRegion(PdHarness.region(2, "", "m", 2, 1));
    cluster.runMaintenance();
    takeOver();
    assertThat(cluster.image().regions().size()).as("the map was not complete").isEqualTo(1);

    reportRegion(PdHarness.region(2, "", "m", 2, 1));
    assertThat(cluster.image().regions().find(new byte[] {'x'})).isNull();
    reportRegion(PdHarness.region(5, "m", "", 2, 1));
    cluster.runMaintenance();
    takeOver();

    assertThat(cluster.image().regions().size()).isZero();
  }

  @Test
  void theResolvedTimestampWaitsForStoresWhoseRegionsAreNotKnownYet() {
    takeOver();
    for (long id = 1; id <= 4; id++) {
      reportStore(id, 1);
    }
    reportRegion(PdHarness.region(2, "", "m", 1, 1));
    cluster.minResolvedTs().report(1, 500);
    clock.advanceMillis(1000);
    cluster.runMaintenance();
    assertThat(cluster.minResolvedTs().clusterMinimum()).isZero();

    for (long id = 2; id <= 4; id++) {
      cluster.minResolvedTs().report(id, 300 + id);
    }
    clock.advanceMillis(1000);
    cluster.runMaintenance();
    assertThat(cluster.minResolvedTs().clusterMinimum()).isEqualTo(302);

    reportRegion(PdHarness.region(5, "m", "", 1, 1));
    clock.advanceMillis(1000);
    cluster.runMaintenance();
    assertThat(cluster.minResolvedTs().clusterMinimum()).as("only store 1 leads").isEqualTo(500);
    assertThat(cluster.minResolvedTs().ofStores(List.of(1L, 2L), cluster.image()))
        .containsExactly(entry(1L, 500L), entry(2L, MinResolvedTs.UNBOUNDED));
  }

  @Test
  void nothingIsScheduledUntilMostRegionsOfEachStoreAreKnown() {
    takeOver();
    reportRegion(PdHarness.region(2, "", "m", 2, 1));
    assertThat(operators()).as("stores have not reported").isZero();
    for (long id = 1; id <= 4; id++) {
      reportStore(id, id == 1 ? 2 : 0);
    }
    reportRegion(PdHarness.region(2, "", "m", 2, 1));
    assertThat(operators()).as("store 1 has one more region").isZero();

    reportRegion(PdHarness.region(5, "m", "", 2, 1));
    assertThat(operators()).as("both lack replicas").isPositive();
  }

  @Test
  void aForcedRemovalIgnoresTheStoreCountAndCannotBeUndone() {
    cluster.stores().remove(4, true);
    reportStore(3, 1); // This also runs the loop, which applies the removal.
    assertThatThrownBy(() -> cluster.stores().remove(3, false)).hasMessageContaining("can not");
    cluster.stores().remove(3, true);
    cluster.loop().runOnce();

    assertThatThrownBy(() -> cluster.stores().remove(3, false))
        .hasMessageContaining("physically destroyed");
    assertThatThrownBy(() -> cluster.stores().cancelRemoval(3))
        .hasMessageContaining("physically destroyed");
    Store replacement = store(9).toBuilder().setAddress("store-3").build();
    cluster.putStore(replacement);
    cluster.loop().runOnce();
    assertThat(cluster.image().store(9)).isNotNull();
  }
}
