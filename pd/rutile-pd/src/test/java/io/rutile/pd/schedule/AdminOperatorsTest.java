package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AdminOperatorsTest {
  private final PdSim sim = new PdSim(PdConfig.DEFAULT, 7);

  static List<AdminOperators.Order> membershipChanges() {
    return List.of(
        new AdminOperators.AddPeer(1, 4, false),
        new AdminOperators.RemovePeer(1, 2),
        new AdminOperators.TransferPeer(1, 2, 4),
        new AdminOperators.TransferRegion(1, List.of(1L, 2L, 4L)));
  }

  @ParameterizedTest
  @MethodSource("membershipChanges")
  void aRegionInJointStateRefusesAnotherMembershipChange(AdminOperators.Order order) {
    for (long id = 1; id <= 4; id++) {
      sim.addStore(id);
    }
    sim.addRegions(1, 1, 1, 2, 3);
    sim.runSeconds(2);
    RegionInfo region = Objects.requireNonNull(sim.image().regions().region(1));
    Region.Builder joint = region.meta().toBuilder();
    joint.getPeersBuilder(1).setRole(PeerRole.IncomingVoter);
    joint.getPeersBuilder(2).setRole(PeerRole.DemotingVoter);
    joint.getRegionEpochBuilder().setConfVer(joint.getRegionEpoch().getConfVer() + 2);
    sim.send(
        RegionHeartbeatRequest.newBuilder()
            .setRegion(joint)
            .setLeader(joint.getPeers(0))
            .setTerm(region.term())
            .build());
    sim.loop.turn();

    assertThat(AdminOperators.start(sim.scheduling, sim.image(), order))
        .isEqualTo("region 1 is in joint state; retry when its operator has finished");
  }
}
