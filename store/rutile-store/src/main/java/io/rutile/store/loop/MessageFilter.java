package io.rutile.store.loop;

import com.google.common.primitives.Longs;
import io.rutile.engine.api.Cf;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.log.PeerMessenger;
import io.rutile.store.region.Epochs;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.snapshot.SnapshotFiles;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Classifies an incoming Raft message before it is stepped: it may be for a live peer, for a peer
 * that must be created, or for a peer that has been destroyed. Owned by: its store loop.
 *
 * <p>A message for a lower peer ID than the local peer's is dropped. A message for a higher ID
 * destroys the local peer, unless the message's epoch is older. Older PD versions reserve IDs in
 * advance, so a replacement peer can have the lower ID. The replacement then has to wait until the
 * old peer learns of its removal in another way.
 */
final class MessageFilter {
  /**
   * The limit on vote requests kept for regions whose split has not been applied yet. It is far
   * more than one split creates. Beyond it the oldest request is dropped, since its split may never
   * arrive.
   */
  private static final int MAX_EARLY_VOTES = 10_000;

  enum Action {
    STEP,
    /** Create the peer, then step the message. */
    CREATE,
    /**
     * The message is a snapshot that overlaps other local regions, which must give up their ranges
     * first.
     */
    OVERLAPS,
    /** The local peer is stale: destroy it. The sender will retry. */
    DESTROY,
    /** Another store reports that the region was merged: tell the peer. */
    MERGED,
    /** The sender is stale: reply with a tombstone message. */
    SENDER_STALE,
    DROP
  }

  private final StoreContext store;
  private final PeerHost host;
  private final LinkedHashMap<Long, RaftMessage> earlyVotes = new LinkedHashMap<>();

  MessageFilter(StoreContext store, PeerHost host) {
    this.host = host;
    this.store = store;
  }

  Action classify(@Nullable Peer peer, RaftMessage message) {
    long toPeer = message.getToPeer().getId();
    if (peer == null) {
      return message.getIsTombstone()
          ? Action.DROP
          : PeerRemoval.readOrDefaultIfCorrupt(() -> classifyUnknown(message), Action.DROP);
    }
    if (toPeer < peer.peerId()) {
      return Action.DROP;
    }
    if (toPeer > peer.peerId()) {
      return hasStaleEpoch(message, peer) ? Action.DROP : Action.DESTROY;
    }
    if (message.getIsTombstone()) {
      return classifyTombstone(peer, message);
    }
    if (message.hasMergeTarget()) {
      return Action.DROP; // TiKV's report of a merge. The peer learns of it from PD instead.
    }
    if (isSenderRemoved(peer, message)) {
      return isStalenessProbe(message) ? Action.SENDER_STALE : Action.DROP;
    }
    return message.getMessage().getMsgType() == MessageType.MsgSnapshot
        ? classifySnapshot(peer, message.getMessage())
        : Action.STEP;
  }

  private static boolean hasStaleEpoch(RaftMessage message, Peer peer) {
    return Epochs.isStale(message.getRegionEpoch(), peer.image().epoch());
  }

  private static Action classifyTombstone(Peer peer, RaftMessage message) {
    if (message.hasMergeTarget()) {
      return hasStaleEpoch(message, peer) ? Action.DROP : Action.MERGED;
    }
    RegionEpoch localEpoch = peer.image().epoch();
    return Epochs.isStale(localEpoch, message.getRegionEpoch()) ? Action.DESTROY : Action.DROP;
  }

  /** Whether the local configuration is newer than the sender's, and excludes the sender. */
  private static boolean isSenderRemoved(Peer peer, RaftMessage message) {
    RegionImage image = peer.image();
    return message.getRegionEpoch().getConfVer() < image.confVer()
        && image.initialized()
        && !image.isMember(message.getFromPeer().getId());
  }

  private Action classifyUnknown(RaftMessage message) {
    RegionLocalState tombstone = readRegionState(message.getRegionId());
    if (tombstone != null) {
      if (tombstone.getState() != PeerState.Tombstone) {
        // An applied split has stored the region, but the loop has not created its peer yet.
        if (isVote(message.getMessage())) {
          keepEarlyVote(message);
        }
        return Action.DROP;
      }
      long removedConfVer = tombstone.getRegion().getRegionEpoch().getConfVer();
      if (tombstone.hasMergeState() || message.getRegionEpoch().getConfVer() <= removedConfVer) {
        boolean senderRemoved =
            tombstone.hasMergeState()
                || !isMember(tombstone.getRegion(), message.getFromPeer().getId());
        return senderRemoved && isStalenessProbe(message) ? Action.SENDER_STALE : Action.DROP;
      }
      // A peer that was destroyed while it lagged leaves a tombstone with an old conf_ver. It must
      // not be recreated, because its vote is lost.
      if (isMember(tombstone.getRegion(), message.getToPeer().getId())) {
        return Action.DROP;
      }
    }
    if (message.hasExtraMsg()
        || !PeerMessenger.mayCreatePeer(message.getMessage())
        || wasStopped(message)) {
      return Action.DROP;
    }
    List<RegionImage> blocking = regionsBlockingVote(message);
    if (!blocking.isEmpty()) {
      blocking.forEach(other -> host.post(other.id(), new PeerCommand.BlocksVote(other.id())));
      keepEarlyVote(message);
      return Action.DROP;
    }
    return Action.CREATE;
  }

  /**
   * Whether unsafe recovery has stopped the target peer. This needs its own marker, because an
   * uninitialized peer leaves no tombstone.
   */
  private boolean wasStopped(RaftMessage message) {
    return Arrays.equals(
        store.engine().get(Cf.RAFT, LocalKeys.stoppedByRecovery(message.getRegionId())),
        Longs.toByteArray(message.getToPeer().getId()));
  }

  private static boolean isMember(Region region, long peerId) {
    return region.getPeersList().stream().anyMatch(peer -> peer.getId() == peerId);
  }

  private @Nullable RegionLocalState readRegionState(long regionId) {
    return LocalRecords.regionState(store.engine(), regionId);
  }

  /** Builds the replies to a message that was classified as {@link Action#SENDER_STALE}. */
  List<RaftMessage> repliesToStaleSender(@Nullable Peer peer, RaftMessage message) {
    if (peer != null) {
      return List.of(TombstoneReplies.removed(message, peer.image().epoch()));
    }
    RegionLocalState tombstone = readRegionState(message.getRegionId());
    return tombstone == null ? List.of() : TombstoneReplies.from(tombstone, message);
  }

  /**
   * Whether the message is a vote request or a stale-peer check. A peer sends these when it has no
   * leader, so it may have been removed. A learner on TiKV or TiFlash sends a wake-up instead if it
   * blocks a snapshot, as after a merge that it has missed.
   */
  private static boolean isStalenessProbe(RaftMessage message) {
    if (!message.hasExtraMsg()) {
      return isVote(message.getMessage());
    }
    ExtraMessageType type = message.getExtraMsg().getType();
    return type == ExtraMessageType.MsgCheckStalePeer
        || (type == ExtraMessageType.MsgRegionWakeUp
            && message.getFromPeer().getRole() == PeerRole.Learner);
  }

  private static boolean isVote(Message message) {
    return message.getMsgType() == MessageType.MsgRequestVote
        || message.getMsgType() == MessageType.MsgRequestPreVote;
  }

  /**
   * For a vote request, returns the local regions that overlap the candidate's range because they
   * have not yet applied the split that created it.
   */
  private List<RegionImage> regionsBlockingVote(RaftMessage message) {
    if (!isVote(message.getMessage())) {
      return List.of();
    }
    byte[] start = message.getStartKey().toByteArray();
    byte[] end = message.getEndKey().toByteArray();
    return store.directory().overlapping(start, end).stream()
        .filter(image -> !isMerged(image))
        .toList();
  }

  /**
   * Whether the region was merged away. If so, it may be waiting for a snapshot from the candidate
   * itself, and must not block the vote.
   */
  private boolean isMerged(RegionImage image) {
    RegionHandle handle = store.directory().handle(image.id());
    return handle != null && handle.mergedInto() != 0;
  }

  private void keepEarlyVote(RaftMessage message) {
    earlyVotes.putLast(message.getRegionId(), message);
    if (earlyVotes.size() > MAX_EARLY_VOTES) {
      earlyVotes.pollFirstEntry();
    }
  }

  /** Returns the vote request that arrived before the split created the region's peer. */
  @Nullable RaftMessage takeEarlyVote(long regionId) {
    return earlyVotes.remove(regionId);
  }

  /** Reserves the snapshot's range, unless other local regions overlap it. */
  private Action classifySnapshot(Peer peer, Message message) {
    Region region = SnapshotFiles.dataOf(message.getSnapshot()).getRegion();
    if (!isMember(region, peer.peerId()) || peer.isFrozen() || peer.isRestoring()) {
      return Action.DROP;
    }
    List<RegionImage> others = overlapping(peer.regionId(), region);
    if (!others.isEmpty()) {
      long version = region.getRegionEpoch().getVersion();
      boolean allOlder = others.stream().allMatch(other -> other.version() < version);
      return allOlder ? Action.OVERLAPS : Action.DROP;
    }
    return store.directory().claimRange(new RegionImage(region, peer.image().self()), others)
        ? Action.STEP
        : Action.DROP;
  }

  List<RegionImage> overlapping(long regionId, Region region) {
    List<RegionImage> others =
        store
            .directory()
            .overlapping(region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
    others.removeIf(image -> image.id() == regionId);
    return others;
  }
}
