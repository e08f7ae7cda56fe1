package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimPd;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store on RocksDB and the segmented log, with its real threads. */
@Timeout(60)
class RealEngineTest {
  private static final int WRITERS = 8;
  private static final int WRITES = 400;
  @TempDir Path directory;

  private Store open(KvEngine engine, RaftLog log, PdGateway pd, APIVersion version) {
    return open(RaftstoreConfig.defaults(), engine, log, pd, version);
  }

  private Store open(
      RaftstoreConfig config, KvEngine engine, RaftLog log, PdGateway pd, APIVersion version) {
    return RealStore.open(
        directory,
        config,
        new RealStore.Data(engine, log),
        pd,
        version,
        (reason, cause) -> {
          throw new AssertionError(reason, cause);
        });
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void concurrentWritesSurviveAReopen(int logWriters) throws Exception {
    RaftstoreConfig config =
        RaftstoreConfig.defaults().with("raftstore.store-io-pool-size", logWriters);
    SimPd pd = new SimPd(Clock.system());
    Path data = directory.resolve("db");
    Path raft = directory.resolve("raft");
    try (KvEngine engine = RocksKvEngine.open(data, RocksConfig.small());
        RaftLog log = SegmentRaftLog.open(raft, RaftLogConfig.small());
        Store store = open(config, engine, log, pd.gateway(), APIVersion.V1)) {
      RegionContext context = RealStore.context(pd);
      List<Thread> threads = new ArrayList<>();
      for (int t = 0; t < WRITERS; t++) {
        int writer = t;
        threads.add(
            Thread.ofPlatform()
                .start(() -> {
                  List<CompletableFuture<?>> writes = new ArrayList<>();
                  for (int i = 0; i < WRITES; i++) {
                    byte[] key = SimClient.bytes("key-" + writer + "-" + i);
                    writes.add(
                        store
                            .propose(
                                context,
                                WriteBatchData.of(List.of(new Modify.Put(Cf.DEFAULT, key, key))))
                            .toCompletableFuture());
                  }
                  writes.forEach(CompletableFuture::join);
                }));
      }
      for (Thread thread : threads) {
        thread.join();
      }
      assertThat(store.failure()).isEmpty();
    }
    try (KvEngine engine = RocksKvEngine.open(data, RocksConfig.small());
        RaftLog log = SegmentRaftLog.open(raft, RaftLogConfig.small());
        Store store = open(config, engine, log, pd.gateway(), APIVersion.V1)) {
      RegionSnapshot snapshot = RealStore.awaitSnapshot(store, RealStore.context(pd));
      try (snapshot) {
        for (int t = 0; t < WRITERS; t++) {
          for (int i = 0; i < WRITES; i++) {
            byte[] key = SimClient.bytes("key-" + t + "-" + i);
            assertThat(snapshot.get(Cf.DEFAULT, key)).isEqualTo(key);
          }
        }
      }
    }
  }

  @Test
  void rejectsDataOfAnotherClusterOrApiVersion() {
    SimPd pd = new SimPd(Clock.system());
    try (KvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small());
        RaftLog log = SegmentRaftLog.open(directory.resolve("raft"), RaftLogConfig.small())) {
      open(engine, log, pd.gateway(), APIVersion.V1).close();
      PdGateway real = pd.gateway();
      PdGateway other =
          (PdGateway)
              Proxy.newProxyInstance(
                  PdGateway.class.getClassLoader(),
                  new Class<?>[] {PdGateway.class},
                  (self, method, args) ->
                      method.getName().equals("clusterId") ? 8L : method.invoke(real, args));
      assertThatThrownBy(() -> open(engine, log, other, APIVersion.V1))
          .isInstanceOf(StoreIdentityException.class)
          .hasMessageContaining("cluster 7")
          .hasMessageContaining("cluster 8");
      assertThatThrownBy(() -> open(engine, log, pd.gateway(), APIVersion.V2))
          .isInstanceOf(StoreIdentityException.class)
          .hasMessageContaining("API version");
    }
  }
}
