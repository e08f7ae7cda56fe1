package io.rutile.store.apply;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import java.util.List;

/** Commands for an apply worker. Handled in order; never lost. */
public sealed interface ApplyCommand {
  long regionId();

  /** The total size of the entries in this command. */
  default long bytes() {
    long bytes = 0;
    if (this instanceof Commit commit) {
      for (Entry entry : commit.entries()) {
        bytes += entry.getData().size();
      }
    }
    return bytes;
  }

  /** Registers a region with the given applied state. */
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
   * Applies the next committed entries.
   *
   * @param committedNanos when the store loop learned that they were committed
   * @param durableIndex the last entry that is durable in the local log; a leader may apply beyond
   *     it
   */
  record Commit(
      long regionId,
      List<Entry> entries,
      List<PendingWrite> writes,
      long committedNanos,
      long durableIndex)
      implements ApplyCommand {}

  /** Runs {@code done} on the worker after all earlier commands and an engine write. */
  record Probe(long regionId, Runnable done) implements ApplyCommand {}

  /** Unregisters the region after all earlier commands, then runs {@code done} on the worker. */
  record Remove(long regionId, long peerId, Runnable done) implements ApplyCommand {}

  /**
   * Runs {@code task}, which replaces the region's data, once all earlier commands are applied and
   * written. The region must be registered again. Its later commands wait for {@link Replaced}.
   */
  record Replace(long regionId, Runnable task) implements ApplyCommand {}

  /** The task that replaces the region's data is done. */
  record Replaced(long regionId) implements ApplyCommand {}

  /** The region's SST ingestion has finished; {@code done} is false if a file is missing. */
  record Ingested(long regionId, boolean done) implements ApplyCommand {}

  /** The merge source that {@code regionId} is waiting for has caught up and stopped. */
  record SourceReady(long regionId, RegionLocalState source) implements ApplyCommand {}

  /** The merge source that the region may be waiting for will never be ready on this store. */
  record SourceLost(long regionId, long sourceId) implements ApplyCommand {}
}
