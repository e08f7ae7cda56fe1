package io.rutile.store.peer;

import io.rutile.base.flight.FlightEvents;
import io.rutile.region.RegionErrorException;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A merge as the region sees it that takes in its neighbour; {@link PeerMerge} tells how merges go.
 * Owned by: store loop.
 */
final class MergeTarget {
  private static final Logger LOG = LoggerFactory.getLogger(MergeTarget.class);

  private final Replica replica;
  private final AdminProposer proposer;
  private final MaxTsSync maxTs;
  private final Splits splits;
  private final RegionReports reports;

  MergeTarget(
      Replica replica,
      AdminProposer proposer,
      MaxTsSync maxTs,
      Splits splits,
      RegionReports reports) {
    this.replica = replica;
    this.proposer = proposer;
    this.maxTs = maxTs;
    this.splits = splits;
    this.reports = reports;
  }

  /** A source stands still and shows the end of its log: the leader proposes to take it in. */
  void propose(PeerCommand.CommitMerge request) {
    long sourceId = request.command().getCommitMerge().getSource().getId();
    if (replica.node().isLeader()
        && replica.store().directory().handle(sourceId) != null // a recovery may have stopped it
        && replica.appliedTerm() == replica.node().term()
        && request.epoch().equals(replica.image().epoch())
        && !LockHandover.delays(replica, request)) {
      RegionErrorException error = proposer.propose(request.command(), null);
      if (error != null) {
        LOG.atInfo()
            .addKeyValue("region_id", replica.regionId())
            .addKeyValue("error", error.getMessage())
            .log("failed to propose CommitMerge");
      }
    }
  }

  /** What was read in the source's range, and what is safe there, is not known to this region. */
  void onApplied(AdminOutcome.Merged merged) {
    FlightEvents.merge(replica.regionId(), merged.source().getId());
    long sourceId = merged.source().getId();
    RegionHandle source = replica.store().directory().handle(sourceId);
    ReadView view = source == null ? null : source.view();
    replica.safeTs().lower(view == null ? 0 : view.safeTs().get());
    replica.absorb(merged.image(), merged.source());
    splits.measureAgain();
    maxTs.onRangeGrown();
    reports.report();
    replica.host().post(sourceId, new PeerCommand.Absorbed(sourceId));
  }
}
