package io.rutile.store.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.MergeState;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import java.util.List;
import org.junit.jupiter.api.Test;

class TombstoneRepliesTest {
  private static final Peer MEMBER = Peer.newBuilder().setId(11).setStoreId(1).build();
  private static final Region SOURCE = region(10, "a", "m", 8).toBuilder().addPeers(MEMBER).build();
  private static final Region TARGET = region(20, "m", "z", 3);
  private static final Region MERGED = region(20, "a", "z", 9);
  private static final RegionEpoch LAGGING = epoch(7);

  private static RegionEpoch epoch(long version) {
    return RegionEpoch.newBuilder().setVersion(version).setConfVer(5).build();
  }

  private static Region region(long id, String start, String end, long version) {
    return Region.newBuilder()
        .setId(id)
        .setStartKey(ByteString.copyFromUtf8(start))
        .setEndKey(ByteString.copyFromUtf8(end))
        .setRegionEpoch(epoch(version))
        .build();
  }

  private static List<RaftMessage> replies(Region target, long commit, Peer sender) {
    RegionLocalState tombstone =
        RegionLocalState.newBuilder()
            .setState(PeerState.Tombstone)
            .setRegion(SOURCE)
            .setMergeState(MergeState.newBuilder().setTarget(target).setCommit(commit))
            .build();
    RaftMessage probe =
        RaftMessage.newBuilder()
            .setRegionId(SOURCE.getId())
            .setRegionEpoch(LAGGING)
            .setFromPeer(sender)
            .build();
    return TombstoneReplies.from(tombstone, probe);
  }

  private static void assertRutileForm(RaftMessage reply, Region target, RegionEpoch epoch) {
    assertThat(reply.getIsTombstone()).isTrue();
    assertThat(reply.getMergeTarget()).isEqualTo(target);
    assertThat(reply.getRegionEpoch()).isEqualTo(epoch);
  }

  @Test
  void aMemberGetsBothForms() {
    assertThat(replies(TARGET, 40, MEMBER))
        .satisfiesExactly(
            forRutile -> assertRutileForm(forRutile, MERGED, LAGGING),
            forTikv -> {
              assertThat(forTikv.getIsTombstone()).isFalse();
              assertThat(forTikv.getMergeTarget()).isEqualTo(TARGET);
            });
  }

  @Test
  void aPeerRemovedBeforeTheMergeGetsTheNewerEpoch() {
    assertThat(replies(TARGET, 40, MEMBER.toBuilder().setId(9).build()))
        .satisfiesExactly(reply -> assertRutileForm(reply, MERGED, SOURCE.getRegionEpoch()));
  }

  @Test
  void aTombstoneOfAnEarlierReleaseGivesOnlyRutilesForm() {
    assertThat(replies(MERGED, 40, MEMBER))
        .satisfiesExactly(reply -> assertRutileForm(reply, MERGED, LAGGING));
  }

  @Test
  void aTombstoneLeftByASnapshotGivesOnlyRutilesForm() {
    assertThat(replies(TARGET, 0, MEMBER))
        .satisfiesExactly(reply -> assertRutileForm(reply, TARGET, LAGGING));
  }
}
