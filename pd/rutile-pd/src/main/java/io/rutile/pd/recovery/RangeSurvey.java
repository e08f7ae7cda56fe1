package io.rutile.pd.recovery;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the gaps (key ranges that no working region serves) and the peers in them, from the unsafe
 * recovery reports of all live stores. A region is working if its leader reports that it is
 * serving, and a quorum of its voters has reported and is not {@linkplain #laggingPeers lagging}.
 * All other regions are treated alike, whatever the cause. Immutable once built.
 */
final class RangeSurvey {
  private final Map<Long, List<ReportedPeer>> peers = new TreeMap<>();
  private KeyRanges gaps;
  private final Map<Long, ReportedPeer> working = new TreeMap<>();
  private final Set<Long> stoppedPeers = new HashSet<>();
  private final Map<Long, List<Long>> peersToStop = new TreeMap<>();
  private final Set<Long> recoverable = new TreeSet<>();

  /** The regions of the peers in the gaps that have not finished stopping. */
  private final List<Region> regionsInGaps = new ArrayList<>();

  RangeSurvey(Map<Long, StoreReport> reports) {
    reports.forEach((store, report) -> {
      stoppedPeers.addAll(report.getRanges().getStoppedPeersList());
      for (var peerReport : report.getPeerReportsList()) {
        ReportedPeer peer = new ReportedPeer(store, peerReport);
        peers.computeIfAbsent(peer.regionId(), _ -> new ArrayList<>()).add(peer);
      }
    });
    for (List<ReportedPeer> regionPeers : peers.values()) {
      for (ReportedPeer peer : regionPeers) {
        if (peer.report().getIsServing()) {
          working.put(peer.regionId(), peer);
        }
      }
    }
    do {
      gaps = new KeyRanges(List.of(KeyRange.ALL));
      for (ReportedPeer leader : working.values()) {
        gaps.subtract(KeyRanges.of(leader.region()));
      }
    } while (working
        .values()
        .removeIf(leader -> !hasQuorum(leader.region(), laggingPeers(leader))));
    for (List<ReportedPeer> regionPeers : peers.values()) {
      for (ReportedPeer peer : regionPeers) {
        if (isInGap(peer.region())) {
          classify(peer);
        }
      }
    }
    reports.forEach((store, report) -> {
      report.getRanges().getChangingList().stream()
          .filter(this::isInGap)
          .forEach(regionsInGaps::add);
      // Stop the uninitialized peers of regions that do not work: their ranges are unknown, and a
      // late snapshot could revive a replaced region.
      report.getRanges().getUninitializedList().stream()
          .filter(region -> !working.containsKey(region))
          .forEach(region -> markToStop(region, store));
    });
  }

  /**
   * The members that need a snapshot, or that have missed a split and so hold data in an unserved
   * range.
   */
  private List<Long> laggingPeers(ReportedPeer leader) {
    List<Long> ids = new ArrayList<>(leader.report().getPendingPeersList());
    for (Peer member : leader.region().getPeersList()) {
      if (reportOf(leader, member).filter(peer -> isInGap(peer.region())).isPresent()) {
        ids.add(member.getId());
      }
    }
    return ids;
  }

  private Optional<ReportedPeer> reportOf(ReportedPeer leader, Peer member) {
    return peers.getOrDefault(leader.regionId(), List.of()).stream()
        .filter(peer -> peer.isMember(member))
        .findAny();
  }

  /** The members of working regions that a recovery has stopped, with their region IDs. */
  Map<Peer, Long> stoppedMembers() {
    Map<Peer, Long> stopped = new LinkedHashMap<>();
    for (ReportedPeer leader : working.values()) {
      for (Peer member : leader.region().getPeersList()) {
        if (stoppedPeers.contains(member.getId()) && reportOf(leader, member).isEmpty()) {
          stopped.put(member, leader.regionId());
        }
      }
    }
    return stopped;
  }

  private void markToStop(long regionId, long storeId) {
    peersToStop.computeIfAbsent(regionId, _ -> new ArrayList<>()).add(storeId);
  }

  private boolean isInGap(Region region) {
    return !gaps.overlapping(KeyRanges.of(region)).isEmpty();
  }

  private void classify(ReportedPeer peer) {
    regionsInGaps.add(peer.region());
    markToStop(peer.regionId(), peer.storeId());
    ReportedPeer leader = working.get(peer.regionId());
    if (leader == null
        ? hasQuorum(peer.region(), List.of()) || peer.isApplying()
        : leader.region().getPeersList().stream().anyMatch(peer::isMember)) {
      recoverable.add(peer.regionId());
    }
  }

  private boolean hasQuorum(Region region, List<Long> excluded) {
    return hasQuorum(region, excluded, PeerRole.IncomingVoter)
        && hasQuorum(region, excluded, PeerRole.DemotingVoter);
  }

  private boolean hasQuorum(Region region, List<Long> excluded, PeerRole joint) {
    List<ReportedPeer> reported = peers.getOrDefault(region.getId(), List.of());
    int aliveMinusFailed = 0;
    for (Peer voter : region.getPeersList()) {
      if (voter.getRole() == PeerRole.Voter || voter.getRole() == joint) {
        boolean hasReported = reported.stream().anyMatch(peer -> peer.isMember(voter));
        aliveMinusFailed += hasReported && !excluded.contains(voter.getId()) ? 1 : -1;
      }
    }
    return aliveMinusFailed > 0;
  }

  Set<Long> working() {
    return working.keySet();
  }

  /** The leaders of the working regions, by region ID. */
  Map<Long, ReportedPeer> leaders() {
    return working;
  }

  List<KeyRange> gaps() {
    return gaps.all();
  }

  /** The gaps in which no store has a peer any more. */
  List<KeyRange> gapsWithoutPeers() {
    KeyRanges withoutPeers = new KeyRanges(gaps.all());
    for (Region regionInGap : regionsInGaps) {
      withoutPeers.overlapping(KeyRanges.of(regionInGap)).forEach(withoutPeers::subtract);
    }
    return withoutPeers.all();
  }

  /** The stores whose peers must be stopped, keyed by region ID. */
  Map<Long, List<Long>> peersToStop() {
    return peersToStop;
  }

  /** The regions with peers in the gaps that may yet elect a leader or catch up. */
  Set<Long> recoverable() {
    return recoverable;
  }

  /** The regions that still have peers in the gaps. */
  Set<Long> regionsInGaps() {
    Set<Long> ids = new TreeSet<>();
    regionsInGaps.forEach(region -> ids.add(region.getId()));
    return ids;
  }
}
