package io.rutile.store.loop;

import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.MergeState;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.apply.MergePlan;
import io.rutile.store.region.Epochs;
import java.util.List;

/**
 * Builds the replies that tell a stale peer that it was removed, or that its region was merged.
 *
 * <p>Rutile and TiKV report a merge differently, and the replying store may not know which of them
 * it talks to. So it sends both forms, each built so that the other kind of store ignores it:
 *
 * <ul>
 *   <li>Rutile expects {@code is_tombstone} together with the target as it was after the merge.
 *       TiKV would destroy its peer at once, although the target may still need its data, unless
 *       the reply's epoch is no newer than the peer's own.
 *   <li>TiKV expects only the target, as it was before the merge. It panics if two replies disagree
 *       on that version, so a store that did not apply CommitMerge itself leaves this form out.
 * </ul>
 */
final class TombstoneReplies {
  private TombstoneReplies() {}

  /** The reply to a peer that is not a member of its region at that epoch. */
  static RaftMessage removed(RaftMessage probe, RegionEpoch epoch) {
    return replyTo(probe, epoch).setIsTombstone(true).build();
  }

  /** The replies from a store whose own peer has left this tombstone. */
  static List<RaftMessage> from(RegionLocalState tombstone, RaftMessage probe) {
    Region source = tombstone.getRegion();
    RegionEpoch epoch = source.getRegionEpoch();
    if (!tombstone.hasMergeState()) {
      return List.of(removed(probe, epoch));
    }
    MergeState merge = tombstone.getMergeState();
    Region target = merge.getTarget();
    // After a snapshot, and in releases before 0.6.0, a tombstone has the target after the merge.
    boolean beforeMerge = merge.getCommit() != 0 && MergePlan.areAdjacent(source, target);
    long senderId = probe.getFromPeer().getId();
    boolean member = source.getPeersList().stream().anyMatch(peer -> peer.getId() == senderId);
    boolean keepsData = member && Epochs.isStale(probe.getRegionEpoch(), epoch);
    RaftMessage forRutile =
        replyTo(probe, keepsData ? probe.getRegionEpoch() : epoch)
            .setIsTombstone(true)
            .setMergeTarget(beforeMerge ? MergePlan.merged(target, source) : target)
            .build();
    return member && beforeMerge
        ? List.of(forRutile, replyTo(probe, epoch).setMergeTarget(target).build())
        : List.of(forRutile);
  }

  private static RaftMessage.Builder replyTo(RaftMessage probe, RegionEpoch epoch) {
    return RaftMessage.newBuilder()
        .setRegionId(probe.getRegionId())
        .setFromPeer(probe.getToPeer())
        .setToPeer(probe.getFromPeer())
        .setRegionEpoch(epoch);
  }
}
