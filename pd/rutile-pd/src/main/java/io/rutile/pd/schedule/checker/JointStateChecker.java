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
import java.util.List;

/**
 * Ends a membership change that was left between its two steps. A leader that goes is followed by a
 * peer on a store that is fit to lead, or by any when there is none: the change has to end. It
 * moves no data and blocks all other changes, so no schedule limit delays it.
 */
public final class JointStateChecker {
  private JointStateChecker() {}

  public static Proposal check(Planning planning, RegionInfo region) {
    if (!region.inJointState()) {
      return Proposal.nothing("region is not in a joint state");
    }
    List<Peer> promoted = new ArrayList<>();
    List<Peer> demoted = new ArrayList<>();
    long successor = 0;
    boolean isFit = false;
    boolean leaderGoes = false;
    for (Peer peer : region.peers()) {
      if (peer.getRole() == PeerRole.IncomingVoter) {
        promoted.add(peer);
      } else if (peer.getRole() == PeerRole.DemotingVoter) {
        demoted.add(peer);
        leaderGoes |= peer.getStoreId() == region.leaderStoreId();
      }
      boolean stays = peer.getRole() == PeerRole.Voter || peer.getRole() == PeerRole.IncomingVoter;
      if (stays && !isFit) {
        isFit = planning.mayLead(region, peer.getStoreId());
        successor = successor == 0 || isFit ? peer.getStoreId() : successor;
      }
    }
    List<OperatorStep> steps = new ArrayList<>();
    if (leaderGoes && successor != 0) {
      steps.add(new OperatorStep.MoveLeader(region.leaderStoreId(), successor));
    }
    steps.add(new OperatorStep.LeaveJoint(promoted, demoted));
    return Proposal.of(new Operator("leave-joint-state", OperatorKind.REPAIR, region, steps));
  }
}
