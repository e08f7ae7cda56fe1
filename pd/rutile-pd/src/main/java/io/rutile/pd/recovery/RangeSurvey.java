package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The key ranges that no working region serves, and the peers in them, by the reports of all live
 * stores. A region works if its leader says that it serves and a quorum of its voters has reported.
 * Why another does not is of no interest. Immutable once built.
 */
final class RangeSurvey {
  private final Map<Long, List<ReportedPeer>> peers = new TreeMap<>();
  private final KeyRanges gaps = new KeyRanges(List.of(KeyRange.ALL));
  private final Map<Long, List<ReportedPeer>> stranded = new TreeMap<>();
  private final Set<Long> hopeful = new TreeSet<>();

  /** Peers whose rows are not remnants yet. */
  private final List<Region> occupants = new ArrayList<>();

  RangeSurvey(Map<Long, StoreReport> reports) {
    reports.forEach((store, report) -> {
      for (var each : report.getPeerReportsList()) {
        ReportedPeer peer = new ReportedPeer(store, each);
        peers.computeIfAbsent(peer.regionId(), _ -> new ArrayList<>()).add(peer);
      }
    });
    Map<Long, Region> working = new HashMap<>();
    for (List<ReportedPeer> ofRegion : peers.values()) {
      for (ReportedPeer peer : ofRegion) {
        if (peer.report().getIsServing() && hasQuorum(peer.region())) {
          working.put(peer.regionId(), peer.region());
          gaps.take(KeyRanges.of(peer.region()));
        }
      }
    }
    for (List<ReportedPeer> ofRegion : peers.values()) {
      for (ReportedPeer peer : ofRegion) {
        if (isInGap(peer.region())) {
          classify(peer, working);
        }
      }
    }
    for (StoreReport report : reports.values()) {
      report.getRanges().getChangingList().stream().filter(this::isInGap).forEach(occupants::add);
    }
  }

  private boolean isInGap(Region region) {
    return !gaps.overlapping(KeyRanges.of(region)).isEmpty();
  }

  /** A lagging member of a working region must keep its vote; catching up frees the gap's rows. */
  private void classify(ReportedPeer peer, Map<Long, Region> working) {
    occupants.add(peer.region());
    Region live = working.get(peer.regionId());
    if (live != null && live.getPeersList().stream().anyMatch(peer::is)) {
      hopeful.add(peer.regionId());
      return;
    }
    stranded.computeIfAbsent(peer.regionId(), _ -> new ArrayList<>()).add(peer);
    if (live == null && (hasQuorum(peer.region()) || peer.isApplying())) {
      hopeful.add(peer.regionId());
    }
  }

  private boolean hasQuorum(Region region) {
    return hasQuorum(region, PeerRole.IncomingVoter) && hasQuorum(region, PeerRole.DemotingVoter);
  }

  private boolean hasQuorum(Region region, PeerRole joint) {
    List<ReportedPeer> reported = peers.getOrDefault(region.getId(), List.of());
    int balance = 0;
    for (Peer voter : region.getPeersList()) {
      if (voter.getRole() == PeerRole.Voter || voter.getRole() == joint) {
        balance += reported.stream().anyMatch(peer -> peer.is(voter)) ? 1 : -1;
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

  /** The peers in the gaps that belong to no working region, by region. */
  Map<Long, List<ReportedPeer>> stranded() {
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
