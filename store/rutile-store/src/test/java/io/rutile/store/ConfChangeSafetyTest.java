package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.FirstSeed;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.ChangePeerV2;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The leader rejects conf changes that would make its region unavailable. The test acts as a PD
 * with outdated information.
 */
class ConfChangeSafetyTest {
  private static final long SECOND = SimClient.SECOND;
  private static final int LEAVING = 1;
  private static final int STAYING = 2;

  enum Fault {
    CRASH,
    PARTITION,
    HUNG_DISK,
    FULL_DISK
  }

  @TempDir Path directory;
  private SimCluster cluster;
  private SimClient client;

  @BeforeEach
  void start() {
    cluster = new SimCluster(FirstSeed.get(), 3, RaftstoreConfig.defaults(), directory);
    client = new SimClient(cluster);
    client.put("a", "1");
    ReplicationTest.replicate(cluster, "a");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void voterIsNotRemovedIfAnotherHasJustFailed(Fault fault) {
    Region before = region();
    switch (fault) {
      case CRASH -> cluster.crash(STAYING);
      case PARTITION -> ReplicationTest.isolate(cluster, STAYING);
      case HUNG_DISK -> cluster.latency(STAYING).freeze();
      case FULL_DISK -> cluster.disk(STAYING).fill(Usage.ALMOST_FULL);
    }

    order(change(ConfChangeType.RemoveNode, LEAVING));
    order(change(ConfChangeType.AddLearnerNode, LEAVING));

    assertThat(region()).isEqualTo(before);
    client.put("a", "2");
    assertThat(client.get("a")).isEqualTo("2");
  }

  @Test
  void aHibernatedRegionRemovesADeadVoterButNotALiveOne() {
    cluster.runNanos(60 * SECOND);
    cluster.crash(STAYING);

    order(change(ConfChangeType.RemoveNode, LEAVING));
    assertThat(region().getPeersCount()).isEqualTo(3);

    cluster.runNanos(60 * SECOND);
    order(change(ConfChangeType.RemoveNode, STAYING));
    assertThat(region().getPeersList()).containsExactly(peer(0), peer(LEAVING));
  }

  @Test
  void aDeadVoterIsRemovedEvenIfAnotherIsShortOfSpace() {
    cluster.runNanos(60 * SECOND);
    cluster.disk(STAYING).fill(Usage.ALMOST_FULL);
    cluster.crash(LEAVING);

    order(change(ConfChangeType.RemoveNode, LEAVING));

    assertThat(cluster.runUntil(() -> region().getPeersCount() == 2, 5 * SECOND)).isTrue();
  }

  @Test
  void slowVoterIsNotRemovedIfAnotherIsShortOfSpace() {
    cluster.disk(STAYING).fill(Usage.ALMOST_FULL);
    cluster.pause(LEAVING);

    send(change(ConfChangeType.RemoveNode, LEAVING));
    cluster.runNanos(SECOND);
    cluster.resume(LEAVING);

    assertThat(cluster.runUntil(() -> region().getPeersCount() == 2, 10 * SECOND)).isFalse();
  }

  @Test
  void lateReplyDoesNotTriggerAnExpiredConfChange() {
    cluster.crash(STAYING);
    order(change(ConfChangeType.RemoveNode, LEAVING));
    cluster.runNanos(5 * SECOND);
    cluster.start(STAYING);
    cluster.runNanos(10 * SECOND);
    assertThat(region().getPeersCount()).isEqualTo(3);

    order(change(ConfChangeType.RemoveNode, LEAVING));
    assertThat(region().getPeersCount()).isEqualTo(2);
  }

  @Test
  void aDemotedVoterKeepsItsDataWhileTheOthersLackAQuorum() {
    order(change(ConfChangeType.AddLearnerNode, LEAVING));
    assertThat(peer(LEAVING).getRole()).isEqualTo(PeerRole.Learner);
    cluster.crash(STAYING);

    order(change(ConfChangeType.RemoveNode, LEAVING));
    cluster.runNanos(30 * SECOND);

    assertThat(ReplicationTest.dump(cluster, LEAVING)).containsEntry("za", "1");
  }

  @Test
  void aDeadLearnerDoesNotReplaceALiveVoter() {
    int spare = addLearner();
    Region before = region();
    cluster.crash(spare);

    order(change(ConfChangeType.AddNode, spare), change(ConfChangeType.AddLearnerNode, LEAVING));
    order(change(ConfChangeType.AddNode, spare));

    assertThat(region()).isEqualTo(before);
  }

  @Test
  void aLiveLearnerReplacesADeadVoter() {
    int spare = addLearner();
    cluster.crash(LEAVING);

    order(change(ConfChangeType.AddNode, spare), change(ConfChangeType.AddLearnerNode, LEAVING));
    assertThat(peer(spare).getRole()).isEqualTo(PeerRole.IncomingVoter);
    order();
    order(change(ConfChangeType.RemoveNode, LEAVING));

    assertThat(region().getPeersList())
        .containsExactly(peer(0), peer(STAYING), peer(spare))
        .allMatch(peer -> peer.getRole() == PeerRole.Voter);
  }

  @Test
  void aPromotionSurvivesAPowerCutOfAllStores() {
    order(change(ConfChangeType.AddLearnerNode, STAYING));
    order(change(ConfChangeType.AddNode, STAYING));
    assertThat(peer(STAYING).getRole()).isEqualTo(PeerRole.Voter);

    List.of(0, LEAVING, STAYING).forEach(this::cutPower);
    cluster.start(0);
    cluster.start(STAYING);

    client.put("a", "2");
    assertThat(client.get("a")).isEqualTo("2");
  }

  @Test
  void theLastVoterDoesNotWaitForARemovedOneAfterAPowerCut() {
    long regionId = region().getId();
    order(change(ConfChangeType.RemoveNode, LEAVING));
    order(change(ConfChangeType.RemoveNode, STAYING));
    assertThat(cluster.hasPeer(STAYING, regionId)).isFalse();

    cutPower(0);
    cluster.start(0);

    client.put("a", "2");
    assertThat(client.get("a")).isEqualTo("2");
  }

  @Test
  void followerThatCrashesWhileCatchingUpIsNotElectedByTheOldConfiguration() {
    long regionId = region().getId();
    ReplicationTest.isolate(cluster, STAYING);
    int spare = addLearner();
    order(change(ConfChangeType.AddNode, spare), change(ConfChangeType.AddLearnerNode, LEAVING));
    order();
    long last = cluster.log(0).lastIndex(regionId);

    cluster.network().heal();
    assertThat(
            cluster.runUntil(() -> cluster.log(STAYING).lastIndex(regionId) >= last, 30 * SECOND))
        .isTrue();
    cutPower(STAYING);
    for (int current : List.of(0, spare)) {
      cluster.network().cutBoth(cluster.storeId(current), cluster.storeId(LEAVING));
      cluster.network().cutBoth(cluster.storeId(current), cluster.storeId(STAYING));
    }
    cluster.start(STAYING);
    client.put("b", "2");

    assertThat(
            cluster.runUntil(
                () -> cluster.store(STAYING).region(regionId).orElseThrow().isLeader(),
                60 * SECOND))
        .as("a second leader")
        .isFalse();
    cluster.network().heal();
    assertThat(
            cluster.runUntil(
                () -> ReplicationTest.dump(cluster, STAYING).containsKey("zb"), 30 * SECOND))
        .isTrue();
  }

  /** Crashes the store, discarding every unsynced write. */
  private void cutPower(int store) {
    cluster.crash(store, () -> 0, () -> 0);
  }

  private int addLearner() {
    int store = cluster.add(RaftstoreConfig.defaults());
    cluster.start(store);
    Peer learner =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(store))
            .setRole(PeerRole.Learner)
            .build();
    ReplicationTest.change(cluster, region().getId(), ConfChangeType.AddLearnerNode, learner);
    cluster.runNanos(10 * SECOND);
    assertThat(ReplicationTest.dump(cluster, store)).containsKey("za");
    return store;
  }

  private ChangePeer change(ConfChangeType type, int store) {
    return ChangePeer.newBuilder().setChangeType(type).setPeer(peer(store)).build();
  }

  private void order(ChangePeer... changes) {
    send(changes);
    cluster.runNanos(2 * SECOND);
  }

  private void send(ChangePeer... changes) {
    ChangePeerV2.Builder order = ChangePeerV2.newBuilder().addAllChanges(List.of(changes));
    cluster
        .pd()
        .order(region().getId(), RegionHeartbeatResponse.newBuilder().setChangePeerV2(order));
  }

  private Peer peer(int store) {
    return region().getPeersList().stream()
        .filter(peer -> peer.getStoreId() == cluster.storeId(store))
        .findFirst()
        .orElseThrow();
  }

  private Region region() {
    return ReplicationTest.where(cluster, "a").getRegion();
  }
}
