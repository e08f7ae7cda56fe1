package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The key ranges that no working region serves, and the peers in them, by the reports of all live
 * stores. A region works if its leader says that it serves and a quorum of its voters has reported
 * and needs no snapshot, and no member {@linkplain #hasStuckMember is stuck}. Why another does not
 * is of no interest. Immutable once built.
 */
final class RangeSurvey {
  private final Map<Long, List<ReportedPeer>> peers = new TreeMap<>();
  private KeyRanges gaps;
  private final Set<Long> stoppedPeers = new HashSet<>();
  private final Map<Long, List<Long>> stranded = new TreeMap<>();
  private final Set<Long> hopeful = new TreeSet<>();

  /** Peers whose rows are not remnants yet. */
  private final List<Region> occupants = new ArrayList<>();

  RangeSurvey(Map<Long, StoreReport> reports) {
    reports.forEach((store, report) -> {
      stoppedPeers.addAll(report.getRanges().getStoppedPeersList());
      for (var each : report.getPeerReportsList()) {
        ReportedPeer peer = new ReportedPeer(store, each);
        peers.computeIfAbsent(peer.regionId(), _ -> new ArrayList<>()).add(peer);
      }
    });
    Map<Long, ReportedPeer> working = new HashMap<>();
    for (List<ReportedPeer> ofRegion : peers.values()) {
      for (ReportedPeer peer : ofRegion) {
        if (peer.report().getIsServing()
            && hasQuorum(peer.region(), peer.report().getPendingPeersList())) {
          working.put(peer.regionId(), peer);
        }
      }
    }
    do {
      gaps = new KeyRanges(List.of(KeyRange.ALL));
      for (ReportedPeer leader : working.values()) {
        gaps.take(KeyRanges.of(leader.region()));
      }
    } while (working.values().removeIf(this::hasStuckMember));
    for (List<ReportedPeer> ofRegion : peers.values()) {
      for (ReportedPeer peer : ofRegion) {
        if (isInGap(peer.region())) {
          classify(peer, working);
        }
      }
    }
    reports.forEach((store, report) -> {
      report.getRanges().getChangingList().stream().filter(this::isInGap).forEach(occupants::add);
      // Their ranges are unknown, and snapshots in flight could revive a region after its
      // replacement.
      report.getRanges().getUninitializedList().stream()
          .filter(region -> !working.containsKey(region))
          .forEach(region -> strand(region, store));
    });
  }

  /**
   * A member that missed a split holds rows of a gap, and may never catch up. One that an
   * interrupted recovery has stopped never returns. Stopping only that member would cost its region
   * a vote for good, so the whole region is replaced.
   */
  private boolean hasStuckMember(ReportedPeer leader) {
    List<ReportedPeer> reported = peers.getOrDefault(leader.regionId(), List.of());
    for (Peer member : leader.region().getPeersList()) {
      ReportedPeer peer = reported.stream().filter(one -> one.is(member)).findAny().orElse(null);
      if (peer == null ? stoppedPeers.contains(member.getId()) : isInGap(peer.region())) {
        return true;
      }
    }
    return false;
  }

  private void strand(long regionId, long storeId) {
    stranded.computeIfAbsent(regionId, _ -> new ArrayList<>()).add(storeId);
  }

  private boolean isInGap(Region region) {
    return !gaps.overlapping(KeyRanges.of(region)).isEmpty();
  }

  private void classify(ReportedPeer peer, Map<Long, ReportedPeer> working) {
    occupants.add(peer.region());
    strand(peer.regionId(), peer.storeId());
    if (!working.containsKey(peer.regionId())
        && (hasQuorum(peer.region(), List.of()) || peer.isApplying())) {
      hopeful.add(peer.regionId());
    }
  }

  private boolean hasQuorum(Region region, List<Long> without) {
    return hasQuorum(region, without, PeerRole.IncomingVoter)
        && hasQuorum(region, without, PeerRole.DemotingVoter);
  }

  private boolean hasQuorum(Region region, List<Long> without, PeerRole joint) {
    List<ReportedPeer> reported = peers.getOrDefault(region.getId(), List.of());
    int balance = 0;
    for (Peer voter : region.getPeersList()) {
      if (voter.getRole() == PeerRole.Voter || voter.getRole() == joint) {
        boolean there = reported.stream().anyMatch(peer -> peer.is(voter));
        balance += there && !without.contains(voter.getId()) ? 1 : -1;
      }
    }
    return balance > 0;
  }

  List<KeyRange> gaps() {
    return gaps.all();
  }

  /** The gaps in which no store has a peer any more. */
  List<KeyRange> vacantGaps() {
    KeyRanges vacant = new KeyRanges(gaps.all());
    for (Region occupant : occupants) {
      vacant.overlapping(KeyRanges.of(occupant)).forEach(vacant::take);
    }
    return vacant.all();
  }

  /** By region, the stores whose peers have to stop. */
  Map<Long, List<Long>> stranded() {
    return stranded;
  }

  /** The regions with peers in the gaps that may yet elect a leader or catch up. */
  Set<Long> hopeful() {
    return hopeful;
  }

  /** The regions that still have peers in the gaps. */
  Set<Long> occupants() {
    Set<Long> ids = new TreeSet<>();
    occupants.forEach(region -> ids.add(region.getId()));
    return ids;
  }
}
