package io.rutile.pd.recovery;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.PeerReport;
import io.rutile.proto.raftserverpb.Remnant;

/** One peer as its store reported it during unsafe recovery. */
record ReportedPeer(long storeId, PeerReport report) {
  Region region() {
    return report.getRegionState().getRegion();
  }

  long regionId() {
    return region().getId();
  }

  /** Whether the peer has its region's metadata, which arrives with its first snapshot. */
  boolean isInitialized() {
    return region().getPeersCount() > 0;
  }

  /** Whether this peer is {@code member}, not an earlier peer of the region on the same store. */
  boolean isMember(Peer member) {
    return member.getStoreId() == storeId
        && region().getPeersList().stream().anyMatch(peer -> peer.getId() == member.getId());
  }

  boolean isApplying() {
    return report.getAppliedIndex() < commit();
  }

  /** Describes the data that the peer would leave on its store if it stopped now. */
  Remnant asRemnant() {
    return Remnant.newBuilder()
        .setRegion(region())
        .setTerm(term())
        .setIndex(highestIndex())
        .build();
  }

  /** Compares epochs by version, then by conf_ver. Negative if this peer's is older. */
  int compareEpoch(ReportedPeer other) {
    RegionEpoch mine = region().getRegionEpoch();
    RegionEpoch theirs = other.region().getRegionEpoch();
    int byVersion = Long.compareUnsigned(mine.getVersion(), theirs.getVersion());
    return byVersion != 0
        ? byVersion
        : Long.compareUnsigned(mine.getConfVer(), theirs.getConfVer());
  }

  /**
   * Compares logs by term, then by last applied or appended index, then by commit index. Negative
   * if this peer's is behind.
   */
  int compareLog(ReportedPeer other) {
    int byTerm = Long.compareUnsigned(term(), other.term());
    if (byTerm != 0) {
      return byTerm;
    }
    int byHighestIndex = Long.compareUnsigned(highestIndex(), other.highestIndex());
    if (byHighestIndex != 0) {
      return byHighestIndex;
    }
    int byLast = Long.compareUnsigned(lastIndex(), other.lastIndex());
    return byLast != 0 ? byLast : Long.compareUnsigned(commit(), other.commit());
  }

  private long term() {
    return report.getRaftState().getHardState().getTerm();
  }

  private long lastIndex() {
    return report.getRaftState().getLastIndex();
  }

  private long commit() {
    return report.getRaftState().getHardState().getCommit();
  }

  /**
   * The higher of the last log index and the applied index. A peer that applied a snapshot may have
   * applied more than its log holds.
   */
  private long highestIndex() {
    return Long.compareUnsigned(lastIndex(), report.getAppliedIndex()) >= 0
        ? lastIndex()
        : report.getAppliedIndex();
  }

  /** Whether this peer, by its own metadata, is a voter and not being demoted. */
  boolean isVoter() {
    for (Peer peer : region().getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer.getRole() == PeerRole.Voter || peer.getRole() == PeerRole.IncomingVoter;
      }
    }
    return false;
  }
}
