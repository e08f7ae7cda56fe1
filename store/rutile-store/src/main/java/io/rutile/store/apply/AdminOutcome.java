package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.MergeState;
import io.rutile.region.RegionErrorException;
import io.rutile.store.region.RegionImage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of an applied admin entry. The apply worker reports it to the region's peer in log
 * order; never lost.
 */
public sealed interface AdminOutcome {
  long index();

  long term();

  /** Why the command was rejected, or null if it took effect. */
  default @Nullable RegionErrorException error() {
    return null;
  }

  /** A command without effect: it was rejected, or there was nothing to do. */
  record Rejected(long index, long term, @Nullable RegionErrorException error)
      implements AdminOutcome {}

  /**
   * A conf change entry was applied. The change must be passed to the Raft core, unless it was
   * rejected.
   */
  record PeersChanged(
      long index,
      long term,
      ConfChangeV2 change,
      RegionImage image,
      @Nullable RegionErrorException error)
      implements AdminOutcome {}

  /**
   * A split was applied.
   *
   * @param created the new regions whose local peer this split created
   */
  record Split(long index, long term, SplitPlan plan, RegionImage image, List<Region> created)
      implements AdminOutcome {}

  /** The log may be truncated up to and including {@code truncatedIndex}. */
  record LogCompacted(long index, long term, long truncatedIndex, long truncatedTerm)
      implements AdminOutcome {}

  /**
   * PrepareMerge was applied: the region accepts only RollbackMerge while it waits to be merged.
   */
  record MergePrepared(long index, long term, RegionImage image, MergeState state)
      implements AdminOutcome {}

  /** The merge was rolled back, and the region resumes normal operation. */
  record MergeRolledBack(long index, long term, RegionImage image) implements AdminOutcome {}

  /** The region has absorbed {@code source}, which no longer has a peer on this store. */
  record Merged(long index, long term, RegionImage image, Region source) implements AdminOutcome {}

  /**
   * ComputeHash was applied: the region's data as of this entry is being hashed.
   *
   * @param context the encoded hash method; see {@link HashMethod}
   */
  record HashRequested(long index, long term, ByteString context) implements AdminOutcome {}

  /** VerifyHash was applied, with the leader's hash of the data as of {@code hashedIndex}. */
  record HashReceived(long index, long term, long hashedIndex, byte[] hash)
      implements AdminOutcome {}

  /**
   * TransferLeader was applied: the leader has replicated its in-memory locks, and the target peer
   * acknowledges on applying this entry.
   */
  record TransferLeaderApplied(long index, long term, long peerId) implements AdminOutcome {}

  /** Flashback began or ended. */
  record FlashbackChanged(long index, long term, RegionImage image) implements AdminOutcome {}
}
