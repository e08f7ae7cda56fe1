package io.rutile.store.peer;

import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells everybody whom it concerns that a peer begins or ceases to lead. Owned by: store loop. */
final class RoleChange {
  private static final Logger LOG = LoggerFactory.getLogger(RoleChange.class);

  private final Replica replica;
  private final Leadership leadership;
  private final ReaderView view;
  private final MaxTsSync maxTs;
  private final RegionReports reports;
  private final Consumer<RegionErrorException> stepDown;

  /**
   * @param stepDown refuses what waits for this peer as leader
   */
  RoleChange(
      Replica replica,
      Leadership leadership,
      ReaderView view,
      MaxTsSync maxTs,
      RegionReports reports,
      Consumer<RegionErrorException> stepDown) {
    this.replica = replica;
    this.leadership = leadership;
    this.view = view;
    this.maxTs = maxTs;
    this.reports = reports;
    this.stepDown = stepDown;
  }

  /** The node says something new about who leads. */
  void onRole() {
    RaftNode node = replica.node();
    if (leadership.leading() && (!node.isLeader() || node.term() != leadership.term())) {
      leadership.end();
      log("became follower");
      stepDown.accept(RequestChecks.notLeader(replica.image(), node.leaderId()));
      tellObservers(false);
    }
    if (node.isLeader() && !leadership.leading()) {
      leadership.begin(node.term());
      log("became leader");
      maxTs.ask();
      tellObservers(true);
      reports.begin();
    }
    view.publish();
  }

  private void log(String event) {
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("peer_id", replica.peerId())
        .addKeyValue("term", replica.node().term())
        .log(event);
  }

  /** The peer's life ends. */
  void end() {
    if (leadership.leading()) {
      leadership.end();
      tellObservers(false);
    }
  }

  private void tellObservers(boolean leads) {
    long term = replica.node().term();
    replica
        .store()
        .observers()
        .forEach(observer -> observer.onRoleChange(replica.image().region(), term, leads));
  }
}
