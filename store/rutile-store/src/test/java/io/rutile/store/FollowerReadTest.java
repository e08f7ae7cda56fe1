package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follower reads that arrive in one loop iteration, and so share a ReadIndex request. */
class FollowerReadTest {
  private static final byte[] LOCKED = SimClient.bytes("locked");

  @TempDir Path directory;

  /** The timestamps that reads have raised max_ts to. */
  private final List<Long> maxTsUpdates = new ArrayList<>();

  private SimCluster cluster;
  private RegionHeartbeatRequest region;
  private int follower;

  /** Hooks with a memory lock on one key. */
  private final class Hooks extends NoOpTxnHooks {

    @Override
    public void raiseMaxTs(long timestamp) {
      maxTsUpdates.add(timestamp);
    }

    @Override
    public Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges) {
      return ranges.stream().anyMatch(range -> Bytes.inRange(LOCKED, range.start(), range.end()))
          ? Optional.of(LockInfo.newBuilder().setLockVersion(7).build())
          : Optional.empty();
    }
  }

  @BeforeEach
  void replicate() {
    SimCluster.UpperLayer upper =
        new SimCluster.UpperLayer() {
          @Override
          public TxnHooks hooks() {
            return new Hooks();
          }
        };
    cluster =
        new SimCluster(
            1,
            3,
            0,
            RaftstoreConfig.defaults(),
            directory,
            (index, clock) -> upper,
            clock -> new SimPd(clock));
    new SimClient(cluster).put("a", "1");
    ReplicationTest.replicate(cluster, "a");
    ReplicationTest.awaitEqualReplicas(cluster);
    region = ReplicationTest.locate(cluster, "a");
    follower = (cluster.indexOf(region.getLeader().getStoreId()) + 1) % cluster.size();
    maxTsUpdates.clear();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private CompletableFuture<RegionSnapshot> read(byte[] key, long timestamp) {
    Peer peer =
        region.getRegion().getPeersList().stream()
            .filter(candidate -> candidate.getStoreId() == cluster.storeId(follower))
            .findFirst()
            .orElseThrow();
    RegionContext context =
        RegionContext.of(
            SimClient.context(region).proto().toBuilder()
                .setPeer(peer)
                .setReplicaRead(true)
                .build());
    ReadGuard guard = new ReadGuard.Replica(timestamp, List.of(new KeyRange(key, Bytes.next(key))));
    return cluster.store(follower).snapshot(context, guard).toCompletableFuture();
  }

  private RegionSnapshot await(CompletableFuture<RegionSnapshot> read) {
    assertThat(cluster.runUntil(read::isDone, 30 * SimClient.SECOND)).isTrue();
    return read.join();
  }

  /**
   * If {@code tikv} is set, makes the leader behave like TiKV, so that followers send it one
   * ReadIndex request per read, in TiKV's format.
   */
  private void emulateTikvLeader(boolean tikv) {
    if (tikv) {
      cluster.behaveAsTikv(cluster.indexOf(region.getLeader().getStoreId()));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyTimestampExceptTheMaximumRaisesMaxTs(boolean tikv) {
    emulateTikvLeader(tikv);
    CompletableFuture<RegionSnapshot> newest = read(SimClient.bytes("a"), TimeStamp.MAX);
    CompletableFuture<RegionSnapshot> readAt50 = read(SimClient.bytes("a"), 50);
    CompletableFuture<RegionSnapshot> readAt40 = read(SimClient.bytes("a"), 40);
    await(newest).close();
    await(readAt50).close();
    await(readAt40).close();
    assertThat(maxTsUpdates).containsExactlyInAnyOrder(50L, 40L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemoryLockBlocksOnlyTheReadsThatOverlapIt(boolean tikv) {
    emulateTikvLeader(tikv);
    CompletableFuture<RegionSnapshot> blocked = read(LOCKED, 50);
    CompletableFuture<RegionSnapshot> unblocked = read(SimClient.bytes("a"), 50);
    await(unblocked).close();
    assertThatThrownBy(() -> await(blocked))
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOfSatisfying(
            TxnException.class,
            e -> assertThat(e.error()).isInstanceOf(TxnError.KeyIsLocked.class));
  }
}
