package io.rutile.server.resolvedts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.raft.core.LeaderLease;
import io.rutile.store.read.ReadProgress;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.SafeTs;
import io.rutile.txn.resolvedts.RegionResolver;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * The resolved ts advances only if a quorum confirms the leader. A joint state needs a quorum of
 * both configurations.
 */
class AdvanceRoundTest {
  private static final long OWN_STORE = 1;
  private static final long TERM = 7;
  private static final long TIMESTAMP = 1000;

  private record Sent(long store, CheckLeaderRequest request) {}

  private final RegionDirectory directory = new RegionDirectory();
  private final ReadProgress progress = new ReadProgress(directory);
  private final List<Sent> sent = new ArrayList<>();
  private final Set<Long> confirmingStores = new HashSet<>();
  private final Set<Long> frozen = new HashSet<>();
  private boolean rangeChanging;
  private boolean observed = true;

  @Test
  void withoutAQuorumNothingIsResolvedOrPublished() {
    assertThat(run(region(PeerRole.Voter, PeerRole.Voter, PeerRole.Voter))).isZero();
    assertThat(sent).extracting(Sent::store).containsExactlyInAnyOrder(2L, 3L);
  }

  @Test
  void withAQuorumFollowersGetTheSafeTsAndAppliedIndex() {
    confirmingStores.add(3L);
    assertThat(run(region(PeerRole.Voter, PeerRole.Voter, PeerRole.Voter))).isEqualTo(TIMESTAMP);
    assertThat(sent)
        .filteredOn(call -> call.request().getRegions(0).hasReadState())
        .extracting(Sent::store)
        .containsExactlyInAnyOrder(2L, 3L);
    assertThat(sent.getLast().request().getRegions(0).getReadState().getSafeTs())
        .isEqualTo(TIMESTAMP);
    assertThat(sent.getLast().request().getRegions(0).getReadState().getAppliedIndex())
        .isEqualTo(42);
  }

  @Test
  void learnersDoNotCountAndASingleVoterIsAQuorum() {
    confirmingStores.add(2L);
    assertThat(run(region(PeerRole.Voter, PeerRole.Learner, PeerRole.Voter))).isZero();
    assertThat(run(region(PeerRole.Voter, PeerRole.Learner))).isEqualTo(TIMESTAMP);
  }

  @Test
  void aJointStateNeedsBothMajorities() {
    Region joint =
        region(
            PeerRole.Voter,
            PeerRole.DemotingVoter,
            PeerRole.DemotingVoter,
            PeerRole.IncomingVoter,
            PeerRole.IncomingVoter);
    confirmingStores.addAll(List.of(2L, 3L));
    assertThat(run(joint)).as("the old side only").isZero();
    confirmingStores.clear();
    confirmingStores.addAll(List.of(4L, 5L));
    assertThat(run(joint)).as("the new side only").isZero();
    confirmingStores.add(2L);
    assertThat(run(joint)).isEqualTo(TIMESTAMP);
  }

  /** Another leader that has applied more entries may already be writing to the region's keys. */
  @Test
  void aSplittingOrMergingRegionDoesNotAdvance() {
    confirmingStores.addAll(List.of(2L, 3L));
    rangeChanging = true;
    assertThat(run(region(PeerRole.Voter, PeerRole.Voter, PeerRole.Voter))).isZero();
  }

  @Test
  void nothingIsResolvedUntilObserversReachTheLockScansIndex() {
    observed = false;
    assertThat(run(region(PeerRole.Voter))).isZero();
  }

  @Test
  void frozenStoreDoesNotDelayARoundThatHasAQuorum() {
    confirmingStores.add(3L);
    frozen.add(2L);
    assertThat(run(region(PeerRole.Voter, PeerRole.Voter, PeerRole.Voter))).isEqualTo(TIMESTAMP);
    assertThat(sent.getLast().request().getRegions(0).hasReadState()).isTrue();
    assertThat(run(region(PeerRole.Voter, PeerRole.Learner))).isEqualTo(TIMESTAMP);
  }

  @Test
  void aRoundForWatchesNeitherWaitsForAFrozenStoreNorNotifiesFollowers() {
    confirmingStores.add(3L);
    frozen.add(2L);
    Region region = region(PeerRole.Voter, PeerRole.Voter, PeerRole.Voter);
    assertThat(run(region, AdvanceRound::startForWatches)).isEqualTo(TIMESTAMP);
    assertThat(sent).hasSize(2);
  }

  private long run(Region region) {
    return run(region, AdvanceRound::start);
  }

  /** Runs a round and returns the region's safe ts. */
  private long run(Region region, Consumer<AdvanceRound> start) {
    RegionHandle handle = new RegionHandle(region.getId(), 1, 0);
    RegionImage image = new RegionImage(region, region.getPeers(0));
    SafeTs safeTs = new SafeTs(handle::appliedIndex);
    handle.publishApplied(42, 42);
    if (observed) {
      handle.publishObserved();
    }
    handle.publish(
        new ReadView(
            image,
            true,
            rangeChanging,
            TERM,
            1,
            TERM,
            true,
            0,
            new LeaderLease(0, 1),
            safeTs,
            () -> false));
    directory.add(handle);
    LeaderRegion led =
        new LeaderRegion(
            region, TERM, new RegionResolver(startTs -> startTs, MemoryQuota.unlimited()));
    long number = led.resolver().beginScan();
    try (MemoryKvEngine engine = new MemoryKvEngine();
        EngineSnapshot empty = engine.snapshot()) {
      led.resolver().scanLocks(number, new EmptyRegion(empty));
    }
    boolean[] done = new boolean[1];
    start.accept(
        new AdvanceRound(
            OWN_STORE,
            TIMESTAMP,
            List.of(led),
            progress,
            this::checkLeader,
            (advanced, resolved) -> assertThat(resolved).isEqualTo(TIMESTAMP),
            () -> done[0] = true));
    assertThat(done[0]).isTrue();
    return safeTs.get();
  }

  private CompletableFuture<CheckLeaderResponse> checkLeader(
      long store, CheckLeaderRequest request) {
    sent.add(new Sent(store, request));
    if (frozen.contains(store)) {
      return new CompletableFuture<>();
    }
    if (!confirmingStores.contains(store)) {
      return CompletableFuture.failedFuture(new IllegalStateException("store " + store));
    }
    CheckLeaderResponse.Builder response = CheckLeaderResponse.newBuilder();
    request.getRegionsList().forEach(leader -> response.addRegions(leader.getRegionId()));
    return CompletableFuture.completedFuture(response.build());
  }

  /** A region led by its first peer, which is local; peer and store IDs start at 1. */
  private static Region region(PeerRole... roles) {
    Region.Builder region =
        Region.newBuilder()
            .setId(9)
            .setStartKey(ByteString.copyFrom(Bytes.EMPTY))
            .setRegionEpoch(RegionEpoch.newBuilder().setVersion(1).setConfVer(1));
    for (int i = 0; i < roles.length; i++) {
      region.addPeers(Peer.newBuilder().setId(i + 1).setStoreId(i + 1).setRole(roles[i]));
    }
    return region.build();
  }
}
