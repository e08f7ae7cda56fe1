package io.rutile.pd.recovery;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's regions according to the unsafe recovery reports of all live stores, for TiKV's
 * force-leader protocol. It has the newest epoch of each region, and newer regions displace the
 * older regions that they overlap. Immutable once built.
 */
final class RecoverySurvey {
  private final Map<Long, StoreReport> reports;
  private final LongPredicate isFailedStore;
  private final LongPredicate isTiFlashStore;
  private final Map<Long, List<ReportedPeer>> peers = new TreeMap<>();
  private final TreeMap<byte[], ReportedPeer> newest = new TreeMap<>(Bytes.ORDER);
  private final Set<Long> valid = new HashSet<>();

  /** The peers that have missed a split or a merge. */
  private final List<ReportedPeer> outdated;

  /**
   * @param reports the report of every live store
   * @param isFailedStore whether a store is lost
   * @param isTiFlashStore whether a store runs TiFlash, whose peers cannot lead
   */
  RecoverySurvey(
      Map<Long, StoreReport> reports, LongPredicate isFailedStore, LongPredicate isTiFlashStore) {
    this.reports = new TreeMap<>(reports);
    this.isFailedStore = isFailedStore;
    this.isTiFlashStore = isTiFlashStore;
    this.reports.forEach((storeId, report) -> {
      for (PeerReport peer : report.getPeerReportsList()) {
        ReportedPeer reported = new ReportedPeer(storeId, peer);
        peers.computeIfAbsent(reported.regionId(), id -> new ArrayList<>()).add(reported);
      }
    });
    List<ReportedPeer> candidates = new ArrayList<>();
    for (List<ReportedPeer> regionPeers : peers.values()) {
      ReportedPeer latest = latest(regionPeers);
      if (latest.isInitialized()) {
        candidates.add(latest);
      }
    }
    candidates.sort((a, b) -> b.compareEpoch(a));
    candidates.forEach(this::insert);
    outdated = peers.values().stream().flatMap(List::stream).filter(this::isOutdated).toList();
  }

  private boolean isOutdated(ReportedPeer peer) {
    return peer.isInitialized()
        && (!isValid(peer.regionId())
            || peer.region().getRegionEpoch().getVersion()
                < latest(peersOf(peer.regionId())).region().getRegionEpoch().getVersion());
  }

  private static ReportedPeer latest(List<ReportedPeer> regionPeers) {
    ReportedPeer latest = regionPeers.getFirst();
    for (ReportedPeer peer : regionPeers) {
      if (latest.compareEpoch(peer) < 0) {
        latest = peer;
      }
    }
    return latest;
  }

  /**
   * Adds a candidate unless it overlaps an existing entry. Candidates arrive newest first, so an
   * overlapping one is stale.
   */
  private void insert(ReportedPeer candidate) {
    byte[] start = candidate.region().getStartKey().toByteArray();
    byte[] end = candidate.region().getEndKey().toByteArray();
    Map.Entry<byte[], ReportedPeer> before = newest.floorEntry(start);
    if (before != null && overlaps(before.getValue().region(), start, end)) {
      return;
    }
    byte[] next = newest.higherKey(start);
    if (next != null && (end.length == 0 || Bytes.compare(next, end) < 0)) {
      return;
    }
    newest.put(start, candidate);
    valid.add(candidate.regionId());
  }

  private static boolean overlaps(Region region, byte[] start, byte[] end) {
    return Bytes.overlap(
        region.getStartKey().toByteArray(), region.getEndKey().toByteArray(), start, end);
  }

  /** Whether a stale peer has keys that none of the newest regions has. */
  boolean hasUncoveredKeys(ReportedPeer peer) {
    return peer.isInitialized() && !covers(peer.region());
  }

  List<RangeSource.Copy> remnants() {
    return RangeSource.remnants(reports);
  }

  boolean hasUncoveredCopy() {
    return peers.values().stream().flatMap(List::stream).anyMatch(this::hasUncoveredKeys);
  }

  private boolean covers(Region region) {
    byte[] key = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    do {
      Map.Entry<byte[], ReportedPeer> holder = newest.floorEntry(key);
      if (holder == null || !overlaps(holder.getValue().region(), key, end)) {
        return false;
      }
      key = holder.getValue().region().getEndKey().toByteArray();
    } while (key.length > 0 && (end.length == 0 || Bytes.compare(key, end) < 0));
    return true;
  }

  /** The peer with the newest epoch of each region, in key order. */
  Collection<ReportedPeer> newest() {
    return newest.values();
  }

  /** Whether the region is one of {@link #newest()}. */
  boolean isValid(long regionId) {
    return valid.contains(regionId);
  }

  /** A region's peers, in store ID order. */
  List<ReportedPeer> peersOf(long regionId) {
    return peers.getOrDefault(regionId, List.of());
  }

  Collection<List<ReportedPeer>> allPeers() {
    return peers.values();
  }

  Collection<Long> stores() {
    return reports.keySet();
  }

  boolean isTiFlash(long storeId) {
    return isTiFlashStore.test(storeId);
  }

  /** Whether the surviving voters form a quorum; in a joint state, of both configurations. */
  boolean canElect(Region region) {
    return hasQuorum(region, PeerRole.IncomingVoter) && hasQuorum(region, PeerRole.DemotingVoter);
  }

  /**
   * @param joint the role that votes along with Voter: IncomingVoter for the incoming
   *     configuration, DemotingVoter for the outgoing one
   */
  private boolean hasQuorum(Region region, PeerRole joint) {
    int alive = 0;
    int failed = 0;
    for (Peer peer : region.getPeersList()) {
      if (peer.getRole() == PeerRole.Voter || peer.getRole() == joint) {
        if (isFailedStore.test(peer.getStoreId()) || hasLeft(region, peer)) {
          failed++;
        } else {
          alive++;
        }
      }
    }
    return failed < alive;
  }

  /** The stores that have not failed, but no longer have their voter of the region. */
  Set<Long> vacatedStores(Region region) {
    return region.getPeersList().stream()
        .filter(
            peer -> peer.getRole() != PeerRole.Learner && !isFailedStore.test(peer.getStoreId()))
        .filter(peer -> hasLeft(region, peer))
        .map(Peer::getStoreId)
        .collect(Collectors.toSet());
  }

  /**
   * Whether the peer has permanently left its store. A survivor that was down may still list a peer
   * that has since moved to a lost store. A missing peer counts as gone unless its store has an
   * outdated region that may still create it by a split.
   */
  private boolean hasLeft(Region region, Peer peer) {
    if (!isValid(region.getId()) || !isMissing(region.getId(), peer)) {
      return false;
    }
    byte[] start = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    return outdated.stream()
        .noneMatch(
            other -> other.storeId() == peer.getStoreId() && overlaps(other.region(), start, end));
  }

  /** The failed stores on which the region has peers. */
  Set<Long> lostStores(Region region) {
    Set<Long> lost = new HashSet<>();
    for (Peer peer : region.getPeersList()) {
      if (isFailedStore.test(peer.getStoreId())) {
        lost.add(peer.getStoreId());
      }
    }
    return lost;
  }

  /**
   * The peers that a force leader must demote: those on failed stores, and those missing from their
   * live stores. Empty if leaving the joint state already restores a majority.
   */
  List<Peer> failedPeers(Region region) {
    List<Peer> failed = new ArrayList<>();
    if (hasQuorum(region, PeerRole.IncomingVoter)) {
      return failed;
    }
    for (Peer peer : region.getPeersList()) {
      if (isFailedStore.test(peer.getStoreId()) || isMissing(region.getId(), peer)) {
        failed.add(peer);
      }
    }
    return failed;
  }

  private boolean isMissing(long regionId, Peer peer) {
    return peersOf(regionId).stream().noneMatch(other -> other.storeId() == peer.getStoreId());
  }

  /** The region's force leader, or null. */
  @Nullable ReportedPeer forceLeader(long regionId) {
    for (ReportedPeer peer : peersOf(regionId)) {
      if (peer.report().getIsForceLeader()) {
        return peer;
      }
    }
    return null;
  }

  /**
   * The peer with the best log. Ties prefer voters, then learners, then TiFlash. Its epoch may be
   * older than that of the newest peer, which has merely applied more of a shorter log.
   *
   * @throws RecoveryException if the region has no peers
   */
  ReportedPeer bestPeer(Region region) {
    ReportedPeer best = null;
    for (ReportedPeer peer : peersOf(region.getId())) {
      if (best == null || compareCandidates(best, peer) < 0) {
        best = peer;
      }
    }
    if (best == null) {
      throw RecoveryException.stuck("can't select leader for region " + region.getId());
    }
    return best;
  }

  private int compareCandidates(ReportedPeer a, ReportedPeer b) {
    int byLog = a.compareLog(b);
    if (byLog != 0) {
      return byLog;
    }
    return Integer.compare(rank(a), rank(b));
  }

  private int rank(ReportedPeer peer) {
    return isTiFlash(peer.storeId()) ? 0 : peer.isVoter() ? 2 : 1;
  }
}
