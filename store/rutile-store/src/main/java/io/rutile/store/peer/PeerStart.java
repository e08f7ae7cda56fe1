package io.rutile.store.peer;

import io.rutile.base.error.CorruptionException;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftLocalState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.raft.core.RaftConfig;
import io.rutile.raft.core.RaftNode;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.settings.ElectionConfig;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.SplittableRandom;

/**
 * What a peer begins with: its durable state, all of it default for a peer that a message created.
 *
 * @param fresh the peer never ran before, so it owes nobody a lease
 */
public record PeerStart(
    RegionHandle handle,
    RegionImage image,
    RegionLocalState state,
    RaftApplyState applyState,
    RaftLocalState raftState,
    boolean fresh) {
  /** Full messages on their way to one follower: enough for any link, little enough for memory. */
  static final long INFLIGHT_MESSAGES = 32;

  /** Entries of the largest size that may wait to be committed; then writes are refused. */
  private static final long UNCOMMITTED_ENTRIES = 8;

  PeerStorage openStorage(StoreContext store, PeerStorage.Background background) {
    requireLog(store);
    return new PeerStorage(
        image.id(),
        store.raftLog(),
        background,
        store.cachedLogBytes(),
        raftState.getHardState(),
        applyState,
        image.region());
  }

  /**
   * Recovery has restarted a log that its leader was ahead of. Any other that ends before the
   * applied index has lost entries, perhaps votes with them, and this peer must not take part any
   * more.
   */
  private void requireLog(StoreContext store) {
    long applied = applyState.getAppliedIndex();
    long last =
        Math.max(store.raftLog().lastIndex(image.id()), applyState.getTruncatedState().getIndex());
    if (applied > last) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption",
          image
              + " has applied entry "
              + applied
              + ", but its Raft log ends at "
              + last
              + ": log entries are missing. Mount or restore the Raft log, or remove this store from the"
              + " cluster and restart it with an empty data directory");
    }
  }

  RaftNode newNode(StoreContext store, PeerStorage storage, long appliedIndex) {
    ElectionConfig election = store.config().election();
    RaftstoreConfig.Log log = store.config().log();
    long peerId = image.self().getId();
    RaftConfig config =
        RaftConfig.builder(
                peerId, new SplittableRandom(store.seed() ^ (peerId * 0x9E3779B97F4A7C15L)))
            .electionTicks(election.electionTicks())
            .minElectionTicks(election.minElectionTicks())
            .maxElectionTicks(election.maxElectionTicks())
            .heartbeatTicks(election.heartbeatTicks())
            .applied(appliedIndex)
            .maxSizePerMessage(log.maxSizePerMessageBytes())
            .maxInflightMessages(log.maxInflightMessages())
            .maxInflightBytes(INFLIGHT_MESSAGES * log.maxSizePerMessageBytes())
            .maxUncommittedSize(UNCOMMITTED_ENTRIES * log.entryMaxBytes())
            .maxCommittedSizePerReady(ApplyWindow.bytes(log))
            .preVote(election.prevote())
            .checkQuorum(true)
            .priority(election.priority())
            .skipBroadcastCommit(true)
            .mayOweLease(mayOweLease(store))
            .build();
    return new RaftNode(config, storage);
  }

  /** Whether a leader may rely on what the peer acknowledged before this start. */
  boolean mayOweLease(StoreContext store) {
    return !fresh && !store.config().election().allowUnsafeVoteAfterStart();
  }

  /** The configuration that a region's peers make. */
  public static ConfState confStateOf(Region region) {
    return PeerStorage.confStateOf(region);
  }
}
