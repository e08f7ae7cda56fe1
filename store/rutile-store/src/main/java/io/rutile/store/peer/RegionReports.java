package io.rutile.store.peer;

import io.rutile.store.pd.RegionReporter;

/** The region's heartbeats to the placement driver. Owned by: store loop. */
final class RegionReports {
  private final Replica replica;
  private final Leadership leadership;
  private final RegionReporter reporter;

  RegionReports(Replica replica, Leadership leadership, RegionReporter reporter) {
    this.replica = replica;
    this.leadership = leadership;
    this.reporter = reporter;
  }

  /** The peer begins to lead. */
  void begin() {
    reporter.onLeading(replica.store().clock().wallMillis());
    report();
  }

  /** Tells the placement driver of the region as it is; followers say nothing. */
  void report() {
    if (!leadership.leading()) {
      return;
    }
    reporter.report(
        replica.image().region(),
        replica.image().self(),
        replica.node().status(),
        replica.storage().firstIndex() - 1,
        replica.store().clock().wallMillis());
    if (reporter.hasReportedPending()) {
      replica.listen();
    }
  }

  /**
   * Another peer has answered this leader. Reports at once when one that was pending no longer is:
   * the placement driver waits for it with its next step. Returns whether the next answer matters.
   */
  boolean onHeard(long peerId) {
    if (reporter.reportedPending(peerId)
        && RegionReporter.pendingPeers(
                replica.image().region(),
                replica.node().status(),
                replica.storage().firstIndex() - 1)
            .stream()
            .noneMatch(pending -> pending.getId() == peerId)) {
      report();
    }
    return reporter.hasReportedPending();
  }
}
