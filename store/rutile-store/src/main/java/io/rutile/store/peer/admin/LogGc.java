package io.rutile.store.peer.admin;

import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.CompactLogRequest;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.RaftStatus;
import io.rutile.store.peer.leadership.PeerDisks;
import io.rutile.store.peer.log.PeerLog;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Raft log GC: decides how far a leader compacts the log. Owned by: store loop.
 *
 * <p>Normally it compacts the entries that every follower has. Beyond the log's size or count limit
 * it goes further, and a slow follower then needs a snapshot. It also goes further when the store's
 * logs use too much disk space, but only once no fully replicated entries are left to compact.
 * While a follower is short of disk space, no entries are kept for peers on stores that are down,
 * since that follower cannot compact its log on its own.
 */
final class LogGc {
  /** Above this log size, a hibernated region is woken to compact even a few entries. */
  private static final long MAX_HIBERNATED_LOG_BYTES = 16 << 10;

  private final Replica replica;
  private final AdminProposer proposer;
  private final PeerLog log;
  private final PeerDisks disks;
  private int skippedTicks;
  private long bytesAtCompaction;

  LogGc(Replica replica, AdminProposer proposer, PeerLog log, PeerDisks disks) {
    this.replica = replica;
    this.proposer = proposer;
    this.log = log;
    this.disks = disks;
  }

  /** Compacts to free disk space, including entries that a follower lacks. */
  void force() {
    if (replica.node().isLeader()) {
      compact(true);
    }
  }

  /** Compacts a hibernated leader's log if it is long enough to be worth waking the region. */
  void compactIfLong() {
    long entries = replica.appliedIndex() - replica.storage().firstIndex();
    RaftstoreConfig.Log config = replica.store().config().log();
    // CompactLog keeps one entry and is itself an entry, so two entries are not worth compacting.
    if (entries >= Math.max(2, Math.min(config.gcThreshold(), config.gcCountLimit()))
        || log.appendedBytes() - bytesAtCompaction > MAX_HIBERNATED_LOG_BYTES) {
      compact(false);
    }
  }

  void compact(boolean force) {
    RaftStatus status = replica.node().status();
    long slowest = replica.appliedIndex();
    for (var progress : status.progress()) {
      slowest = Math.min(slowest, progress.match());
    }
    replica.store().metrics().recordLogLag(Math.max(0, replica.node().lastIndex() - slowest));
    replica.storage().evictCacheBelow(slowest + 1);
    long bound =
        compactIndex(
            replica.store().config().log(),
            status,
            replica.storage().firstIndex(),
            Math.min(replica.appliedIndex(), status.persisted()),
            log.appendedBytes(),
            force);
    if (bound == 0 || replica.adminProposals().isEpochChanging()) {
      return;
    }
    proposer.propose(
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.CompactLog)
            .setCompactLog(
                CompactLogRequest.newBuilder()
                    .setCompactIndex(bound)
                    .setCompactTerm(replica.storage().term(bound)))
            .build(),
        null);
  }

  void onCompacted() {
    bytesAtCompaction = log.appendedBytes();
  }

  /**
   * Returns the last index to compact, or 0 for none.
   *
   * @param appendedBytes the total bytes that this peer has appended
   * @param force whether the store needs the disk space
   */
  private long compactIndex(
      RaftstoreConfig.Log config,
      RaftStatus status,
      long firstIndex,
      long appliedIndex,
      long appendedBytes,
      boolean force) {
    long replicated = appliedIndex;
    Set<Long> ignored = ignoredDownPeers();
    for (PeerProgress progress : status.progress()) {
      if (!ignored.contains(progress.id())) {
        replicated = Math.min(replicated, Math.max(progress.match(), progress.pendingSnapshot()));
      }
    }
    long bound;
    if (force && replicated > firstIndex) {
      bound = replicated;
    } else if (force
        || appliedIndex > firstIndex && appliedIndex - firstIndex >= config.gcCountLimit()
        || appendedBytes - bytesAtCompaction >= config.gcSizeLimitBytes()) {
      bound = Math.max(firstIndex + (appliedIndex - firstIndex) / 2, replicated);
    } else if (replicated < firstIndex
        || replicated - firstIndex < Math.max(2, config.gcThreshold())) {
      skippedTicks++;
      // CompactLog is itself an entry. It must not trigger the next compaction, or keep a slow
      // follower lagging.
      if (replicated <= firstIndex + 1
          || replicated < appliedIndex
          || skippedTicks < config.reserveMaxTicks()) {
        replica.store().metrics().loops().recordLogGcSkipped();
        return 0;
      }
      bound = replicated;
    } else {
      bound = replicated;
    }
    skippedTicks = 0;
    long lastCompacted = bound - 1;
    return lastCompacted < firstIndex ? 0 : lastCompacted;
  }

  /**
   * The peers for which no entries are kept: those whose stores are down, if some live peer is
   * short of disk space.
   */
  private Set<Long> ignoredDownPeers() {
    var lowSpacePeers = disks.lowSpacePeers();
    if (lowSpacePeers.isEmpty()) {
      return Set.of();
    }
    Set<Long> downStores = replica.store().liveness().view().downStores();
    if (lowSpacePeers.stream().allMatch(member -> downStores.contains(member.getStoreId()))) {
      return Set.of();
    }
    return replica.image().region().getPeersList().stream()
        .filter(member -> downStores.contains(member.getStoreId()))
        .map(member -> member.getId())
        .collect(Collectors.toSet());
  }
}
