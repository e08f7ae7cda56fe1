package io.rutile.store;

import static io.rutile.store.ReplicationTest.locate;
import static io.rutile.store.SimClient.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.storage.TxnStorage;
import io.rutile.txn.testing.QueuePool;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In-memory pessimistic locks survive leader transfers, splits and merges. */
class LockHandoverTest {
  private static final long OWNER_TS = 10;
  private static final long CONTENDER_TS = 20;
  private static final List<String> KEYS = List.of("a", "z");

  @TempDir Path directory;

  private final TxnStorage[] storages = new TxnStorage[3];
  private SimCluster cluster;

  private final class TxnLayer extends NoOpTxnHooks implements SimCluster.UpperLayer {
    private final int index;

    TxnLayer(int index) {
      this.index = index;
    }

    @Override
    public TxnHooks hooks() {
      return this;
    }

    @Override
    public CompletionStage<?> replicatePessimisticLocks(long regionId) {
      return storages[index].replicatePessimisticLocks(regionId);
    }

    @Override
    public void onOpened(Store store, KvEngine engine) {
      ManualTimers timers = new ManualTimers(0);
      storages[index] =
          TxnStorage.start(
              new StorageOptions(
                  StorageOptions.Settings.defaults(APIVersion.V1, 2),
                  store,
                  engine,
                  count -> CompletableFuture.completedFuture(CONTENDER_TS),
                  DeadlockTransport.NONE,
                  timers,
                  timers,
                  (name, threads, maxTasks) -> new QueuePool(),
                  new MetricRegistry()));
    }
  }

  @BeforeEach
  void start() {
    cluster =
        new SimCluster(
            1, 3, 0, RaftstoreConfig.defaults(), directory, (i, _) -> new TxnLayer(i), SimPd::new);
    new SimClient(cluster).put("b", "1");
    ReplicationTest.replicate(cluster, "b");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void leaderTransfer() {
    lockInMemory();
    moveLeader("a");
    assertStillLocked();
  }

  @Test
  void splitBetweenTheKeys() {
    lockInMemory();
    split();
    assertStillLocked();
  }

  @Test
  void mergeOfRegionsWithDifferentLeaders() {
    split();
    moveLeader("a");
    lockInMemory();
    MergeTest.merge(cluster, "a", "z");
    assertStillLocked();
  }

  /** Splits, and waits until the new region has a leader and all its replicas have caught up. */
  private void split() {
    MergeTest.split(cluster, "a", "m");
    cluster.runNanos(10 * SECOND);
  }

  private void lockInMemory() {
    for (String key : KEYS) {
      assertThat(lock(key, OWNER_TS).getErrorsList()).isEmpty();
      RegionHeartbeatRequest region = locate(cluster, key);
      byte[] encoded = KeyCodec.encode(SimClient.bytes(key));
      assertThat(leader(region).lockTables().locks(region.getRegion().getId()).get(encoded))
          .isNotNull();
    }
  }

  private void assertStillLocked() {
    for (String key : KEYS) {
      assertThat(lock(key, CONTENDER_TS).getErrorsList())
          .as(key)
          .extracting(error -> error.getLocked().getLockVersion())
          .containsExactly(OWNER_TS);
    }
  }

  private void moveLeader(String key) {
    RegionHeartbeatRequest region = locate(cluster, key);
    Peer target =
        region.getRegion().getPeersList().stream()
            .filter(peer -> !peer.equals(region.getLeader()))
            .findFirst()
            .orElseThrow();
    ReplicationTest.transferLeader(cluster, region.getRegion().getId(), target);
    assertThat(cluster.runUntil(() -> locate(cluster, key).getLeader().equals(target), 10 * SECOND))
        .isTrue();
  }

  private PessimisticLockResponse lock(String key, long startTs) {
    RegionHeartbeatRequest region = locate(cluster, key);
    ByteString raw = ByteString.copyFromUtf8(key);
    PessimisticLockRequest request =
        PessimisticLockRequest.newBuilder()
            .setContext(SimClient.context(region).proto())
            .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(raw))
            .setPrimaryLock(raw)
            .setStartVersion(startTs)
            .setForUpdateTs(startTs)
            .setWaitTimeout(-1)
            .build();
    var reply = leader(region).txn().pessimisticLock(request).toCompletableFuture();
    assertThat(cluster.runUntil(reply::isDone, 10 * SECOND)).isTrue();
    assertThat(reply.join().hasRegionError()).isFalse();
    return reply.join();
  }

  private TxnStorage leader(RegionHeartbeatRequest region) {
    return storages[cluster.indexOf(region.getLeader().getStoreId())];
  }
}
