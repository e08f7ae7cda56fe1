package io.rutile.store.apply;

import io.rutile.proto.eraftpb.Entry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Events that an apply worker reports to peers, apart from apply progress. Called on the worker's
 * thread or on a scan thread. Must return immediately, and must not drop events.
 */
public interface ApplyListener {
  /**
   * Reports the hash of a region's data as of {@code index}. The hash is null if this replica
   * cannot take part in the check.
   */
  void hashComputed(long regionId, long peerId, long index, @Nullable RegionHash hash);

  /**
   * Region {@code targetId} is applying CommitMerge, and needs the source to apply up to {@code
   * commit}, the index of its PrepareMerge.
   *
   * @param entries the tail of the source's log, which its local peer may lack
   */
  void catchUp(long sourceId, long targetId, long commit, List<Entry> entries);

  /**
   * A committed entry needs an SST or a merge source that this store has lost, or the entry is not
   * supported by this release. Apply is paused until a snapshot replaces the region's data.
   */
  void dataMissing(long regionId);

  /** Reports a failed read. Returns true if the cause is corruption, which will be repaired. */
  default boolean readFailed(long regionId, RuntimeException failure) {
    return false;
  }

  /**
   * Reports that no target is waiting for this merge source any more, so the source, which had
   * stopped for the merge, can resume.
   */
  void unfreeze(long sourceId);
}
