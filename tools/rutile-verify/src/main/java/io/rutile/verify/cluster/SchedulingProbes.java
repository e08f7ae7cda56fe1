package io.rutile.verify.cluster;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import java.util.List;

/** Counts PD's scheduling commands by kind. */
final class SchedulingProbes {
  private SchedulingProbes() {}

  static void record(RegionHeartbeatResponse command, Probes probes) {
    if (command.hasTransferLeader()) {
      probes.hit("leadership handed over");
    } else if (command.hasMerge()) {
      probes.hit("merge ordered");
    } else if (command.hasChangePeerV2()) {
      List<ChangePeer> changes = command.getChangePeerV2().getChangesList();
      if (changes.size() > 1) {
        probes.hit("joint change");
      } else if (changes.size() == 1) {
        record(changes.getFirst(), probes);
      }
    }
  }

  private static void record(ChangePeer change, Probes probes) {
    if (change.getChangeType() == ConfChangeType.AddLearnerNode) {
      probes.hit("learner added");
    } else if (change.getChangeType() == ConfChangeType.AddNode) {
      probes.hit("learner promoted");
    } else if (change.getPeer().getRole() != PeerRole.Learner) {
      probes.hit("voter removed");
    } else {
      probes.hit("learner removed");
    }
  }
}
