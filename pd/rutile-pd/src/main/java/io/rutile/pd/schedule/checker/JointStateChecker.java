package io.rutile.pd.schedule.checker;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Finishes a membership change that was left in a joint state. If the leader is being demoted,
 * leadership moves first: preferably to a healthy peer on a store that may lead, but otherwise to
 * any that accepts, because the change must finish.
 */
public final class JointStateChecker {
  private JointStateChecker() {}

  public static Proposal check(Planning planning, RegionInfo region) {
    if (!region.inJointState()) {
      return Proposal.nothing("region is not in a joint state");
    }
    List<Peer> promoted = new ArrayList<>();
    List<Peer> demoted = new ArrayList<>();
    List<Peer> incomingVoters = new ArrayList<>();
    boolean demotesLeader = false;
    for (Peer peer : region.peers()) {
      if (peer.getRole() == PeerRole.IncomingVoter) {
        promoted.add(peer);
      } else if (peer.getRole() == PeerRole.DemotingVoter) {
        demoted.add(peer);
        demotesLeader |= peer.getStoreId() == region.leaderStoreId();
      }
      if (peer.getRole() == PeerRole.Voter || peer.getRole() == PeerRole.IncomingVoter) {
        incomingVoters.add(peer);
      }
    }
    List<OperatorStep> steps = new ArrayList<>();
    if (demotesLeader && !incomingVoters.isEmpty()) {
      steps.add(transferLeader(planning, region, incomingVoters));
    }
    steps.add(new OperatorStep.LeaveJoint(promoted, demoted));
    return Proposal.of(new Operator("leave-joint-state", OperatorKind.LEAVE_JOINT, region, steps));
  }

  private static OperatorStep transferLeader(
      Planning planning, RegionInfo region, List<Peer> incomingVoters) {
    Comparator<Peer> bestFirst =
        Comparator.comparing((Peer peer) -> region.isDownOrPendingOn(peer.getStoreId()))
            .thenComparing(peer -> !planning.mayLead(region, peer.getStoreId()));
    List<Long> stores = incomingVoters.stream().sorted(bestFirst).map(Peer::getStoreId).toList();
    return new OperatorStep.MoveLeader(
        region.leaderStoreId(), stores.getFirst(), stores.subList(1, stores.size()));
  }
}
