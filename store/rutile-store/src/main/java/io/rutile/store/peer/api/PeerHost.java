package io.rutile.store.peer.api;

import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.snapshot.SnapshotSource;
import java.util.function.Consumer;

/**
 * The store loop as its peers see it. Called on the loop's thread, unless a method says otherwise.
 * Messages and log appends are buffered until the end of the iteration, and are then sent in that
 * order. Apply commands are queued at once, but do not wake the worker.
 */
public interface PeerHost {
  /** The time at which this loop iteration began. */
  long iterationNanos();

  void send(RaftMessage message);

  void append(LogAppend append);

  /** Returns the size of the entries in this loop's mailbox. Thread-safe. */
  long queuedBytes();

  /**
   * Whether the region's apply worker has too many bytes queued to take more entries. Half of the
   * queue is reserved for regions that have had to wait; otherwise the regions that were just
   * served would keep it full.
   */
  boolean isApplyBacklogged(long regionId, boolean hasWaited);

  void apply(ApplyCommand command);

  /** Compacts the log below an index, once the engine has synced the applied changes. */
  void compactLog(long regionId, long firstKeptIndex);

  /** Sends a command to the loop that owns the region, which may be this one. Thread-safe. */
  void post(long regionId, StoreCommand command);

  /** Whether many peers have work in this iteration. */
  boolean hasManyDirtyPeers();

  void sendSnapshot(RaftMessage head, SnapshotSource source, Consumer<Boolean> done);

  /** Deletes the log of a region whose peer is gone. Thread-safe. */
  void dropLog(long regionId);
}
