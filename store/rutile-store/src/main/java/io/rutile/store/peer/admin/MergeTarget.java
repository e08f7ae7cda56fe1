package io.rutile.store.peer.admin;

import io.rutile.base.flight.FlightEvents;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.leadership.LockReplication;
import io.rutile.store.peer.log.Replica;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The target region's side of a merge; {@link MergeSource} describes the protocol. Owned by: store
 * loop.
 */
final class MergeTarget {
  private static final Logger LOG = LoggerFactory.getLogger(MergeTarget.class);

  private final Replica replica;
  private final AdminProposer proposer;
  private final Leadership leadership;
  private final Splits splits;

  MergeTarget(Replica replica, AdminProposer proposer, Leadership leadership, Splits splits) {
    this.replica = replica;
    this.proposer = proposer;
    this.leadership = leadership;
    this.splits = splits;
  }

  /** Proposes CommitMerge for a source on this store that has applied PrepareMerge. */
  void propose(PeerCommand.CommitMerge request) {
    long sourceId = request.command().getCommitMerge().getSource().getId();
    if (replica.node().isLeader()
        // Unsafe recovery may have stopped the source.
        && replica.store().directory().handle(sourceId) != null
        && replica.appliedTerm() == replica.node().term()
        && request.epoch().equals(replica.image().epoch())
        && !LockReplication.deferUntilReplicated(replica, request)) {
      RegionErrorException error = proposer.propose(request.command(), null);
      if (error != null) {
        LOG.atInfo()
            .addKeyValue("region_id", replica.regionId())
            .addKeyValue("error", error.getMessage())
            .log("failed to propose CommitMerge");
      }
    }
  }

  /**
   * Handles an applied CommitMerge. The target's size and max_ts must be refreshed, since they do
   * not cover the source's range yet.
   */
  void onApplied(AdminOutcome.Merged merged) {
    FlightEvents.recordMerge(replica.regionId(), merged.source().getId());
    long sourceId = merged.source().getId();

    splits.invalidateSize();
    leadership.resyncMaxTs();
    leadership.heartbeat().report();
    replica.host().post(sourceId, new PeerCommand.Absorbed(sourceId));
  }
}
