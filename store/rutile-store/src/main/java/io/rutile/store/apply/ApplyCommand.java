package io.rutile.store.apply;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.List;

/** What store loops ask of an apply worker. Handled in order; never lost. */
public sealed interface ApplyCommand {
  long regionId();

  /** The size of the entries that it carries. */
  default long bytes() {
    long bytes = 0;
    if (this instanceof Commit commit) {
      for (Entry entry : commit.entries()) {
        bytes += entry.getData().size();
      }
    }
    return bytes;
  }

  /** Takes on a region whose applied state is as given. */
  record Register(
      RegionHandle handle,
      RegionImage image,
      RegionLocalState state,
      long appliedIndex,
      long appliedTerm,
      RaftTruncatedState truncated)
      implements ApplyCommand {
    @Override
    public long regionId() {
      return image.id();
    }
  }

  /**
   * Applies committed entries that follow the last ones.
   *
   * @param committedNanos when the store loop found them committed
   * @param durableIndex the last entry that the local log holds durably; a leader applies beyond it
   */
  record Commit(
      long regionId,
      List<Entry> entries,
      List<PendingWrite> writes,
      long committedNanos,
      long durableIndex)
      implements ApplyCommand {}

  /** Runs {@code done} on the worker after everything before it and a write to the engine. */
  record Probe(long regionId, Runnable done) implements ApplyCommand {}

  /**
   * Forgets the region after everything before was applied; then {@code done} runs on the worker.
   */
  record Remove(long regionId, long peerId, Runnable done) implements ApplyCommand {}

  /**
   * Has {@code task} run, which replaces the region's data, after everything before was applied and
   * written. The region is forgotten and has to be registered anew; what comes for it before {@link
   * Replaced} waits.
   */
  record Replace(long regionId, Runnable task) implements ApplyCommand {}

  /** The task that replaces the region's data is done. */
  record Replaced(long regionId) implements ApplyCommand {}

  /**
   * The engine was asked to take in files for the region, which has stood still meanwhile.
   *
   * @param done false when a file is not here
   */
  record Ingested(long regionId, boolean done) implements ApplyCommand {}

  /** The region that {@code regionId} waits for to take it in is complete and stands still. */
  record SourceReady(long regionId, RegionLocalState source) implements ApplyCommand {}

  /** The merge source that the region may be waiting for will never be ready on this store. */
  record SourceLost(long regionId, long sourceId) implements ApplyCommand {}
}
