package io.rutile.pd.gc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.keyspace.Keyspaces;
import io.rutile.pd.meta.MetaPaths;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Neither the legacy nor the current GC API advances a safe point past a barrier. */
class GcStatesTest {
  private static final long UNIFIED = GcScope.UNIFIED;
  private static final long FOREVER = Long.MAX_VALUE;
  private static final Map<String, String> KEYSPACE_LEVEL_GC =
      Map.of("gc_management_type", "keyspace_level");

  private final ManualClock clock = new ManualClock(1_700_000_000_000L);
  private final MetaKv meta = new MetaKv(new MemoryMetaStore(clock));
  private final MetaPaths paths = new MetaPaths(7);
  private final Keyspaces keyspaces = new Keyspaces(clock, meta, paths);
  private final GcStates gc = new GcStates(clock, meta, paths, keyspaces);

  @BeforeEach
  void bootstrap() {
    keyspaces.bootstrap();
  }

  @Test
  void theLegacyUpdateStopsAtBarriersAndServiceSafePoints() {
    gc.setBarrier(UNIFIED, "cdc-1", 1000, 3600);

    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(1000);
    assertThat(gc.txnSafePoint(GcScope.of(UNIFIED))).isEqualTo(1000);
    assertThat(gc.updateGcSafePoint(UNIFIED, 500)).as("never decreases").isEqualTo(1000);

    gc.deleteBarrier(UNIFIED, "cdc-1");
    gc.updateService(UNIFIED, "br", 3600, 1500);
    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(1500);
    gc.updateService(UNIFIED, "br", 0, 0);
    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(2000);
  }

  @Test
  void aKeyspaceWithUnifiedGcCannotAdvanceTheSafePoint() {
    assertThatThrownBy(() -> gc.updateGcSafePoint(0, 5000))
        .isInstanceOf(GcException.class)
        .hasMessageContaining("keyspace level GC is not enabled");
    assertThat(gc.gcSafePoint(GcScope.of(UNIFIED))).isZero();

    long keyspaceId =
        keyspaces.create("own", Map.of("gc_management_type", "keyspace_level")).getId();
    assertThat(gc.updateGcSafePoint(keyspaceId, 5000)).isEqualTo(5000);
    assertThat(gc.gcSafePoint(GcScope.of(UNIFIED))).isZero();
  }

  @Test
  void switchingToKeyspaceLevelGcCopiesSafePointsAndBarriers() {
    GcScope shop = GcScope.of(keyspaces.create("shop", Map.of()).getId());
    gc.setBarrier(shop.keyspaceId(), "cdc-1", 1500, 3600);
    gc.updateGcSafePoint(UNIFIED, 1000);

    gc.changeKeyspaceConfig("shop", KEYSPACE_LEVEL_GC, Map.of());

    assertThat(gc.gcSafePoint(shop)).isEqualTo(1000);
    assertThat(gc.txnSafePoint(shop)).isEqualTo(1000);
    assertThat(gc.updateGcSafePoint(shop.keyspaceId(), 2000)).isEqualTo(1500);
  }

  @Test
  void switchToUnifiedGcRequiresCompatibleSafePointAndBarriers() {
    long shop = keyspaces.create("shop", KEYSPACE_LEVEL_GC).getId();
    Map<String, String> unified = Map.of("gc_management_type", "unified");
    gc.updateGcSafePoint(shop, 1000);
    assertThatThrownBy(() -> gc.changeKeyspaceConfig("shop", unified, Map.of()))
        .hasMessageContaining("ahead of the cluster's");

    gc.setBarrier(shop, "cdc-1", 1500, 3600);
    gc.updateGcSafePoint(UNIFIED, 2000);
    assertThatThrownBy(() -> gc.changeKeyspaceConfig("shop", unified, Map.of()))
        .hasMessageContaining("cdc-1");
    assertThat(keyspaces.load("shop").getConfigMap()).isEqualTo(KEYSPACE_LEVEL_GC);

    gc.setBarrier(shop, "cdc-1", 2500, 3600);
    gc.changeKeyspaceConfig("shop", unified, Map.of());
    assertThat(gc.updateGcSafePoint(UNIFIED, 3000)).isEqualTo(2500);
  }

  @Test
  void clockJumpDoesNotExpireBarriers() {
    gc.setBarrier(UNIFIED, "cdc-1", 1000, 3600);

    clock.jumpWallMillis(86_400_000);
    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(1000);

    clock.advanceMillis(3_601_000);
    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(2000);
  }

  @Test
  void aServiceSafePointExpires() {
    gc.updateService(UNIFIED, "br", 300, 1000);
    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(1000);
    clock.advanceMillis(301_000);
    assertThat(gc.updateGcSafePoint(UNIFIED, 2000)).isEqualTo(2000);
  }

  @Test
  void zeroMinStartTsDoesNotBlockSafePoint() {
    meta.put("/tidb/server/minstartts/a", "0");
    assertThat(gc.advanceTxnSafePoint(UNIFIED, 2000).newSafePoint()).isEqualTo(2000);
    meta.put("/tidb/server/minstartts/b", "2500");
    assertThat(gc.advanceTxnSafePoint(UNIFIED, 3000).newSafePoint()).isEqualTo(2500);
  }

  @Test
  void theLegacyServiceUpdateReturnsTheBlocker() {
    gc.updateService(UNIFIED, "br-1", 3600, 1000);
    GcStates.ServiceSafePoint blocker =
        gc.updateService(UNIFIED, GcStates.GC_WORKER, FOREVER, 2000);
    assertThat(blocker.serviceId()).isEqualTo("br-1");
    assertThat(blocker.minSafePoint()).isEqualTo(1000);
  }

  @Test
  void aClusterBackupGetsTheHighestSafePointOfAnyKeyspace() {
    long keyspaceId =
        keyspaces.create("own", Map.of("gc_management_type", "keyspace_level")).getId();
    gc.advanceTxnSafePoint(keyspaceId, 3000);

    assertThat(gc.updateService(UNIFIED, "native_br", 3600, 2000).minSafePoint()).isEqualTo(3000);
    assertThat(gc.advanceTxnSafePoint(UNIFIED, 4000).newSafePoint())
        .as("the rejected backup does not block GC")
        .isEqualTo(4000);

    assertThat(gc.updateService(UNIFIED, "native_br", 3600, 5000).minSafePoint()).isEqualTo(4000);
    assertThat(gc.advanceTxnSafePoint(keyspaceId, 6000).newSafePoint()).isEqualTo(5000);
  }
}
