package io.rutile.store.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.raftserverpb.StoreIdent;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests offline repairs of store 1, using records written directly to the engine and log. */
class OfflineRepairTest {
  private static final long LOCAL_STORE = 1;
  private static final long FAILED_STORE = 2;
  private static final long TERM = 6;

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final MemoryRaftLog log = new MemoryRaftLog();
  private final StoreRecords records = new StoreRecords(engine, log);
  private final OfflineRepair surgery = new OfflineRepair(records);

  OfflineRepairTest() {
    put(
        Cf.RAFT,
        LocalKeys.storeIdent(),
        StoreIdent.newBuilder().setClusterId(7).setStoreId(LOCAL_STORE).build().toByteArray());
  }

  private void put(Cf cf, byte[] key, byte[] value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(cf, key, value);
      engine.write(batch, true);
    }
  }

  private static Peer peer(long id, long store, PeerRole role) {
    return Peer.newBuilder().setId(id).setStoreId(store).setRole(role).build();
  }

  private static Region region(long id, String start, String end, Peer... peers) {
    return Region.newBuilder()
        .setId(id)
        .setStartKey(ByteString.copyFromUtf8(start))
        .setEndKey(ByteString.copyFromUtf8(end))
        .setRegionEpoch(RegionEpoch.newBuilder().setVersion(3).setConfVer(4))
        .addAllPeers(List.of(peers))
        .build();
  }

  /** Stores a region whose log holds the entries after {@code truncated} up to {@code last}. */
  private void writeRegion(Region region, long truncated, long applied, long last) {
    long id = region.getId();
    put(
        Cf.RAFT,
        LocalKeys.regionState(id),
        RegionLocalState.newBuilder().setRegion(region).build().toByteArray());
    put(
        Cf.RAFT,
        LocalKeys.applyState(id),
        RaftApplyState.newBuilder()
            .setAppliedIndex(applied)
            .setTruncatedState(RaftTruncatedState.newBuilder().setIndex(truncated).setTerm(TERM))
            .build()
            .toByteArray());
    RaftLogBatch batch = log.newBatch();
    for (long index = truncated + 1; index <= last; index++) {
      Entry entry = Entry.newBuilder().setIndex(index).setTerm(TERM).build();
      batch.append(id, index, List.of(entry.toByteArray()));
    }
    HardState hard = HardState.newBuilder().setTerm(TERM).setVote(9).setCommit(last).build();
    batch.putState(id, RaftLocalState.newBuilder().setHardState(hard).build().toByteArray());
    log.write(batch, true);
  }

  private Region storedRegion(long id) {
    RegionLocalState state = records.region(id).local();
    assertThat(state).isNotNull();
    return state.getRegion();
  }

  @Test
  void failedStoresAreRemovedWithoutChangingTheEpoch() {
    Peer localPeer = peer(11, LOCAL_STORE, PeerRole.Voter);
    Region region =
        region(
            10,
            "a",
            "c",
            localPeer,
            peer(12, FAILED_STORE, PeerRole.Voter),
            peer(13, 3, PeerRole.Learner));
    writeRegion(region, 5, 8, 8);
    writeRegion(region(20, "c", "e", peer(21, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);

    List<OfflineRepair.Change> changes =
        surgery.removeFailedStores(Set.of(FAILED_STORE), null, false);

    assertThat(changes).extracting(OfflineRepair.Change::regionId).containsExactly(10L);
    assertThat(storedRegion(10).getPeersList())
        .containsExactly(localPeer, peer(13, 3, PeerRole.Learner));
    assertThat(storedRegion(10).getRegionEpoch()).isEqualTo(region.getRegionEpoch());
  }

  @Test
  void onlyALearnerThatIsLeftAloneIsPromoted() {
    writeRegion(
        region(
            10,
            "a",
            "c",
            peer(11, LOCAL_STORE, PeerRole.Learner),
            peer(12, FAILED_STORE, PeerRole.Voter)),
        5,
        8,
        8);
    writeRegion(
        region(
            20,
            "c",
            "e",
            peer(21, LOCAL_STORE, PeerRole.Learner),
            peer(22, FAILED_STORE, PeerRole.Voter),
            peer(23, 3, PeerRole.Learner)),
        5,
        8,
        8);
    surgery.removeFailedStores(Set.of(FAILED_STORE), Set.of(10L, 20L), true);
    assertThat(storedRegion(10).getPeersList())
        .containsExactly(peer(11, LOCAL_STORE, PeerRole.Voter));
    assertThat(storedRegion(20).getPeersList())
        .containsExactly(peer(21, LOCAL_STORE, PeerRole.Learner), peer(23, 3, PeerRole.Learner));
  }

  @Test
  void invalidArgumentsAreRejectedAndChangeNothing() {
    Region region =
        region(
            10,
            "a",
            "c",
            peer(11, LOCAL_STORE, PeerRole.Voter),
            peer(12, FAILED_STORE, PeerRole.Voter));
    writeRegion(region, 5, 8, 8);
    assertThatThrownBy(() -> surgery.removeFailedStores(Set.of(LOCAL_STORE), null, false))
        .isInstanceOf(OfflineRepairException.class)
        .hasMessage("store 1 is the local store and cannot be listed as failed");
    assertThatThrownBy(
            () -> surgery.removeFailedStores(Set.of(FAILED_STORE), Set.of(10L, 99L), false))
        .isInstanceOf(OfflineRepairException.class)
        .hasMessage("region 99 not found on this store");
    assertThat(storedRegion(10)).isEqualTo(region);
  }

  @Test
  void theLogIsTruncatedAtTheAppliedIndex() {
    writeRegion(region(10, "a", "c", peer(11, LOCAL_STORE, PeerRole.Voter)), 5, 8, 12);
    writeRegion(region(20, "c", "e", peer(21, LOCAL_STORE, PeerRole.Voter)), 8, 8, 9);
    writeRegion(region(30, "e", "g", peer(31, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);

    assertThat(surgery.dropUnappliedLog(null)).containsExactly(10L, 20L);

    for (long id : List.of(10L, 20L, 30L)) {
      assertThat(log.lastIndex(id)).as("region %d", id).isEqualTo(8);
      RaftLocalState raft = records.region(id).raft();
      assertThat(raft).isNotNull();
      assertThat(raft.getHardState())
          .isEqualTo(HardState.newBuilder().setTerm(TERM).setVote(9).setCommit(8).build());
    }
    assertThat(log.firstIndex(10)).isEqualTo(6);
    assertThat(log.firstIndex(20)).isEqualTo(9);
    assertThat(records.badRegions()).isEmpty();
    assertThat(surgery.dropUnappliedLog(Set.of(10L))).isEmpty();
  }

  @Test
  void unappliedConfChangesAreListed() {
    writeRegion(region(10, "a", "c", peer(11, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    writeRegion(region(20, "c", "e", peer(21, LOCAL_STORE, PeerRole.Voter)), 5, 8, 12);
    RaftLogBatch batch = log.newBatch();
    Entry change = Entry.newBuilder().setIndex(9).setEntryType(EntryType.EntryConfChangeV2).build();
    batch.append(10, 9, List.of(change.toByteArray()));
    log.write(batch, true);
    assertThat(surgery.unappliedMemberChanges(null)).containsExactly(10L);
    surgery.dropUnappliedLog(Set.of(10L));
    assertThat(surgery.unappliedMemberChanges(Set.of(10L))).isEmpty();
  }

  @Test
  void aTombstoneDeletesOnlyItsOwnRegionsData() {
    writeRegion(region(10, "a", "c", peer(11, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    writeRegion(region(20, "c", "e", peer(21, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    writeRegion(region(30, "d", "f", peer(31, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    byte[] deletedKey = DataKeys.of("b".getBytes(StandardCharsets.UTF_8));
    byte[] sharedKey = DataKeys.of("d".getBytes(StandardCharsets.UTF_8));
    put(Cf.DEFAULT, deletedKey, new byte[] {1});
    put(Cf.DEFAULT, sharedKey, new byte[] {2});
    assertThat(records.badRegions()).containsOnlyKeys(30L);

    Region withoutLocalPeer = region(10, "a", "c", peer(12, FAILED_STORE, PeerRole.Voter));
    assertThatThrownBy(() -> surgery.tombstone(List.of(withoutLocalPeer)))
        .isInstanceOf(OfflineRepairException.class)
        .hasMessageContaining("conf_ver 4, which is not newer");
    Region newer =
        withoutLocalPeer.toBuilder()
            .setRegionEpoch(withoutLocalPeer.getRegionEpoch().toBuilder().setConfVer(5))
            .build();
    surgery.tombstone(List.of(newer));
    surgery.tombstoneByForce(Set.of(20L));

    RegionLocalState state = records.region(10).local();
    assertThat(state).isNotNull();
    assertThat(state.getState()).isEqualTo(PeerState.Tombstone);
    assertThat(state.getRegion()).isEqualTo(newer);
    assertThat(records.region(10).apply()).isNull();
    assertThat(records.region(10).raft()).isNull();
    assertThat(log.lastIndex(20)).isZero();
    assertThat(engine.get(Cf.DEFAULT, deletedKey)).isNull();
    assertThat(engine.get(Cf.DEFAULT, sharedKey)).isEqualTo(new byte[] {2});
    assertThat(records.badRegions()).isEmpty();
  }

  @Test
  void aRegionIsRecreatedOnlyInAFreeRange() {
    writeRegion(region(10, "a", "c", peer(11, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    Peer localPeer = peer(41, LOCAL_STORE, PeerRole.Voter);
    assertThatThrownBy(() -> surgery.recreate(region(40, "b", "d", localPeer)))
        .hasMessage("region 10 on this store overlaps that range");
    assertThatThrownBy(() -> surgery.recreate(region(10, "c", "d", localPeer)))
        .hasMessage("region 10 already exists on this store");
    assertThatThrownBy(() -> surgery.recreate(region(40, "d", "d", localPeer)))
        .hasMessage("region 40 has an empty key range");
    assertThatThrownBy(
            () -> surgery.recreate(region(40, "c", "", peer(42, FAILED_STORE, PeerRole.Voter))))
        .hasMessage("region 40 has no peer on this store");
    assertThat(records.region(40).local()).isNull();
    surgery.recreate(region(40, "c", "", localPeer));
    assertThat(storedRegion(40)).isEqualTo(region(40, "c", "", localPeer));
    assertThat(records.badRegions()).isEmpty();
  }

  @Test
  void unfinishedPeerRemovalIsNotReportedAsABadRegion() {
    writeRegion(region(20, "c", "e", peer(21, FAILED_STORE, PeerRole.Voter)), 5, 8, 8);
    assertThat(records.badRegions()).isEmpty();
  }

  @Test
  void badRegionsAreListedWithTheirProblems() {
    writeRegion(region(10, "a", "c", peer(11, LOCAL_STORE, PeerRole.Voter)), 5, 8, 7);
    Region foreign = region(20, "c", "e", peer(21, FAILED_STORE, PeerRole.Voter));
    writeRegion(foreign.toBuilder().setRegionEpoch(InitialStates.EPOCH).build(), 5, 8, 8);
    writeRegion(region(30, "e", "g", peer(31, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.delete(Cf.RAFT, LocalKeys.applyState(30));
      engine.write(batch, true);
    }
    RaftLogBatch batch = log.newBatch();
    writeRegion(region(40, "g", "", peer(41, LOCAL_STORE, PeerRole.Voter)), 5, 8, 8);
    batch.append(40, 9, List.of(Entry.newBuilder().setIndex(4).build().toByteArray()));
    log.write(batch, true);
    assertThat(records.badRegions())
        .containsEntry(10L, "its Raft log ends at entry 7, before applied index 8")
        .containsEntry(20L, "it has no peer on this store")
        .containsEntry(30L, "it has no apply state")
        .containsEntry(40L, "expected entry 9 in the Raft log, found entry 4")
        .hasSize(4);
  }
}
