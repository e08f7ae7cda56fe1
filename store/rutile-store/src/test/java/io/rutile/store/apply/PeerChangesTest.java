package io.rutile.store.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.ChangePeerRequest;
import io.rutile.region.RegionErrorException;
import org.junit.jupiter.api.Test;

/** Conf changes that TiKV ignores must be ignored here too, or replicas would diverge. */
class PeerChangesTest {
  private static final Region REGION =
      Region.newBuilder()
          .addPeers(peer(1, PeerRole.Voter))
          .addPeers(peer(2, PeerRole.Learner))
          .build();

  private static Peer peer(long id, PeerRole role) {
    return Peer.newBuilder().setId(id).setStoreId(10 + id).setRole(role).build();
  }

  private static ChangePeerRequest change(ConfChangeType type, Peer peer) {
    return ChangePeerRequest.newBuilder().setChangeType(type).setPeer(peer).build();
  }

  private static AdminRequest v1(ConfChangeType type, Peer peer) {
    return AdminRequest.newBuilder().setChangePeer(change(type, peer)).build();
  }

  private static AdminRequest v2(ConfChangeType type, Peer peer) {
    AdminRequest.Builder admin = AdminRequest.newBuilder();
    admin.getChangePeerV2Builder().addChanges(change(type, peer));
    return admin.build();
  }

  @Test
  void aPeerIsRemovedOnlyInTheRoleThatItHas() {
    Peer wrongRole = peer(2, PeerRole.Voter);
    assertThatThrownBy(() -> PeerChanges.apply(REGION, v1(ConfChangeType.RemoveNode, wrongRole)))
        .isInstanceOf(RegionErrorException.class);
    assertThatThrownBy(() -> PeerChanges.apply(REGION, v2(ConfChangeType.RemoveNode, wrongRole)))
        .isInstanceOf(RegionErrorException.class);
    Peer rightRole = peer(2, PeerRole.Learner);
    assertThat(PeerChanges.apply(REGION, v1(ConfChangeType.RemoveNode, rightRole)).getPeersList())
        .containsExactly(peer(1, PeerRole.Voter));
  }

  @Test
  void onlyChangePeerV2DemotesAVoter() {
    Peer demoted = peer(1, PeerRole.Learner);
    assertThatThrownBy(() -> PeerChanges.apply(REGION, v1(ConfChangeType.AddLearnerNode, demoted)))
        .isInstanceOf(RegionErrorException.class);
    assertThat(PeerChanges.apply(REGION, v2(ConfChangeType.AddLearnerNode, demoted)).getPeers(0))
        .isEqualTo(demoted);
  }
}
