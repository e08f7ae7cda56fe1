package io.rutile.pd.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.ManualClock;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.NoRegionStorage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.heartbeat.HeartbeatStreams;
import io.rutile.pd.sync.RegionReplica;
import io.rutile.proto.metapb.Store;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MinResolvedTsTest {
  @ParameterizedTest
  @CsvSource({"1s, 15", "10s, 11", "0s, 0"})
  void theMinimumAdvancesOncePerInterval(String interval, long expected) {
    ManualClock clock = new ManualClock(0);
    PdConfig config =
        PdConfig.DEFAULT.with(Map.of("min-resolved-ts-persistence-interval", interval));
    ClusterLoop loop =
        new ClusterLoop(
            clock, config, new HeartbeatStreams(1), new RegionReplica(new NoRegionStorage()));
    loop.load(StoreInfo.of(Store.newBuilder().setId(1).build(), 0, 0));
    loop.runOnce();
    MinResolvedTs resolved = new MinResolvedTs(new MetaKv(new MemoryMetaStore(clock)), "min");

    for (long second = 1; second <= 15; second++) {
      resolved.report(1, second);
      resolved.persist(loop.image(), clock.monotonicNanos());
      clock.advanceMillis(1000);
    }

    assertThat(resolved.clusterMinimum()).isEqualTo(expected);
  }
}
