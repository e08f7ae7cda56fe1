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
  private static final int REMOVED_STORE = 1;
  private static final int OTHER_STORE = 2;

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
      case CRASH -> cluster.crash(OTHER_STORE);
      case PARTITION -> ReplicationTest.isolate(cluster, OTHER_STORE);
      case HUNG_DISK -> cluster.latency(OTHER_STORE).freeze();
      case FULL_DISK -> cluster.disk(OTHER_STORE).setUsage(Usage.ALMOST_FULL);
    }

    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    sendAndWait(change(ConfChangeType.AddLearnerNode, REMOVED_STORE));

    assertThat(region()).isEqualTo(before);
    client.put("a", "2");
    assertThat(client.get("a")).isEqualTo("2");
  }

  @Test
  void aHibernatedRegionRemovesADeadVoterButNotALiveOne() {
    cluster.runNanos(60 * SECOND);
    cluster.crash(OTHER_STORE);

    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    assertThat(region().getPeersCount()).isEqualTo(3);

    cluster.runNanos(60 * SECOND);
    sendAndWait(change(ConfChangeType.RemoveNode, OTHER_STORE));
    assertThat(region().getPeersList()).containsExactly(peer(0), peer(REMOVED_STORE));
  }

  @Test
  void aDeadVoterIsRemovedEvenIfAnotherIsShortOfSpace() {
    cluster.runNanos(60 * SECOND);
    cluster.disk(OTHER_STORE).setUsage(Usage.ALMOST_FULL);
    cluster.crash(REMOVED_STORE);

    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));

    assertThat(cluster.runUntil(() -> region().getPeersCount() == 2, 5 * SECOND)).isTrue();
  }

  @Test
  void slowVoterIsNotRemovedIfAnotherIsShortOfSpace() {
    cluster.disk(OTHER_STORE).setUsage(Usage.ALMOST_FULL);
    cluster.pause(REMOVED_STORE);

    send(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    cluster.runNanos(SECOND);
    cluster.resume(REMOVED_STORE);

    assertThat(cluster.runUntil(() -> region().getPeersCount() == 2, 10 * SECOND)).isFalse();
  }

  @Test
  void lateReplyDoesNotTriggerAnExpiredConfChange() {
    cluster.crash(OTHER_STORE);
    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    cluster.runNanos(5 * SECOND);
    cluster.start(OTHER_STORE);
    cluster.runNanos(10 * SECOND);
    assertThat(region().getPeersCount()).isEqualTo(3);

    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    assertThat(region().getPeersCount()).isEqualTo(2);
  }

  @Test
  void aDemotedVoterKeepsItsDataWhileTheOthersLackAQuorum() {
    sendAndWait(change(ConfChangeType.AddLearnerNode, REMOVED_STORE));
    assertThat(peer(REMOVED_STORE).getRole()).isEqualTo(PeerRole.Learner);
    cluster.crash(OTHER_STORE);

    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    cluster.runNanos(30 * SECOND);

    assertThat(ReplicationTest.dump(cluster, REMOVED_STORE)).containsEntry("za", "1");
  }

  @Test
  void aDeadLearnerDoesNotReplaceALiveVoter() {
    int spare = addLearner();
    Region before = region();
    cluster.crash(spare);

    sendAndWait(
        change(ConfChangeType.AddNode, spare),
        change(ConfChangeType.AddLearnerNode, REMOVED_STORE));
    sendAndWait(change(ConfChangeType.AddNode, spare));

    assertThat(region()).isEqualTo(before);
  }

  @Test
  void aLiveLearnerReplacesADeadVoter() {
    int spare = addLearner();
    cluster.crash(REMOVED_STORE);

    sendAndWait(
        change(ConfChangeType.AddNode, spare),
        change(ConfChangeType.AddLearnerNode, REMOVED_STORE));
    assertThat(peer(spare).getRole()).isEqualTo(PeerRole.IncomingVoter);
    sendAndWait();
    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));

    assertThat(region().getPeersList())
        .containsExactly(peer(0), peer(OTHER_STORE), peer(spare))
        .allMatch(peer -> peer.getRole() == PeerRole.Voter);
  }

  @Test
  void aPromotionSurvivesAPowerCutOfAllStores() {
    sendAndWait(change(ConfChangeType.AddLearnerNode, OTHER_STORE));
    sendAndWait(change(ConfChangeType.AddNode, OTHER_STORE));
    assertThat(peer(OTHER_STORE).getRole()).isEqualTo(PeerRole.Voter);

    List.of(0, REMOVED_STORE, OTHER_STORE).forEach(this::cutPower);
    cluster.start(0);
    cluster.start(OTHER_STORE);

    client.put("a", "2");
    assertThat(client.get("a")).isEqualTo("2");
  }

  @Test
  void theLastVoterDoesNotWaitForARemovedOneAfterAPowerCut() {
    long regionId = region().getId();
    sendAndWait(change(ConfChangeType.RemoveNode, REMOVED_STORE));
    sendAndWait(change(ConfChangeType.RemoveNode, OTHER_STORE));
    assertThat(cluster.hasPeer(OTHER_STORE, regionId)).isFalse();

    cutPower(0);
    cluster.start(0);

    client.put("a", "2");
    assertThat(client.get("a")).isEqualTo("2");
  }

  @Test
  void followerThatCrashesWhileCatchingUpIsNotElectedByTheOldConfiguration() {
    long regionId = region().getId();
    ReplicationTest.isolate(cluster, OTHER_STORE);
    int spare = addLearner();
    sendAndWait(
        change(ConfChangeType.AddNode, spare),
        change(ConfChangeType.AddLearnerNode, REMOVED_STORE));
    sendAndWait();
    long last = cluster.log(0).lastIndex(regionId);

    cluster.network().heal();
    assertThat(
            cluster.runUntil(
                () -> cluster.log(OTHER_STORE).lastIndex(regionId) >= last, 30 * SECOND))
        .isTrue();
    cutPower(OTHER_STORE);
    for (int current : List.of(0, spare)) {
      cluster.network().cutBoth(cluster.storeId(current), cluster.storeId(REMOVED_STORE));
      cluster.network().cutBoth(cluster.storeId(current), cluster.storeId(OTHER_STORE));
    }
    cluster.start(OTHER_STORE);
    client.put("b", "2");

    assertThat(
            cluster.runUntil(
                () -> cluster.store(OTHER_STORE).region(regionId).orElseThrow().isLeader(),
                60 * SECOND))
        .as("a second leader")
        .isFalse();
    cluster.network().heal();
    assertThat(
            cluster.runUntil(
                () -> ReplicationTest.dump(cluster, OTHER_STORE).containsKey("zb"), 30 * SECOND))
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
    ReplicationTest.changePeer(cluster, region().getId(), ConfChangeType.AddLearnerNode, learner);
    cluster.runNanos(10 * SECOND);
    assertThat(ReplicationTest.dump(cluster, store)).containsKey("za");
    return store;
  }

  private ChangePeer change(ConfChangeType type, int store) {
    return ChangePeer.newBuilder().setChangeType(type).setPeer(peer(store)).build();
  }

  private void sendAndWait(ChangePeer... changes) {
    send(changes);
    cluster.runNanos(2 * SECOND);
  }

  private void send(ChangePeer... changes) {
    ChangePeerV2.Builder command = ChangePeerV2.newBuilder().addAllChanges(List.of(changes));
    cluster
        .pd()
        .sendOperator(
            region().getId(), RegionHeartbeatResponse.newBuilder().setChangePeerV2(command));
  }

  private Peer peer(int store) {
    return region().getPeersList().stream()
        .filter(peer -> peer.getStoreId() == cluster.storeId(store))
        .findFirst()
        .orElseThrow();
  }

  private Region region() {
    return ReplicationTest.locate(cluster, "a").getRegion();
  }
}
