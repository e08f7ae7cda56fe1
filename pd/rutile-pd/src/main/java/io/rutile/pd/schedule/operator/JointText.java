package io.rutile.pd.schedule.operator;

import io.rutile.proto.metapb.Peer;
import java.util.List;

/** Formats the peers of a joint consensus step. */
final class JointText {
  private JointText() {}

  static List<Long> stores(List<Peer> peers) {
    return peers.stream().map(Peer::getStoreId).toList();
  }
}
