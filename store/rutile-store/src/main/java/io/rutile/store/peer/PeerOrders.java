package io.rutile.store.peer;

import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import java.util.List;

/** What the placement driver orders a leader to do. Owned by: store loop. */
final class PeerOrders {
  private final Replica replica;
  private final Membership membership;
  private final LeaderHandover handover;
  private final PeerMerge merge;
  private final Splits splits;

  PeerOrders(
      Replica replica,
      Membership membership,
      LeaderHandover handover,
      PeerMerge merge,
      Splits splits) {
    this.replica = replica;
    this.membership = membership;
    this.handover = handover;
    this.merge = merge;
    this.splits = splits;
  }

  void on(RegionHeartbeatResponse order) {
    if (!replica.node().isLeader() || !order.getRegionEpoch().equals(replica.image().epoch())) {
      return;
    }
    if (order.hasChangePeer()) {
      membership.onChangePeers(List.of(order.getChangePeer()));
    } else if (order.hasChangePeerV2()) {
      membership.onChangePeers(order.getChangePeerV2().getChangesList());
    } else if (order.hasTransferLeader()) {
      handover.onTransferLeader(order.getTransferLeader());
    } else if (order.hasMerge()) {
      if (!LockHandover.delays(replica, new PeerCommand.Order(order))) {
        merge.onOrder(order.getMerge().getTarget());
      }
    } else if (order.hasSplitRegion()) {
      splits.onOrder(order.getSplitRegion());
    }
  }
}
