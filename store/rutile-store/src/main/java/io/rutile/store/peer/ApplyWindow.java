package io.rutile.store.peer;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.List;

/**
 * Bounds the bytes of one region's entries that are in flight to its apply worker. Without it a
 * follower that catches up, or a store that replays its log, would load the whole backlog into the
 * heap. When the window is full, committed entries stay in the log until the worker has drained it.
 * Owned by: store loop.
 */
final class ApplyWindow {
  /** Of the entry cache, which all regions of a store share. */
  private static final int CACHE_SHARE = 32;

  private final Replica replica;
  private long inFlightBytes;
  private boolean full;

  ApplyWindow(Replica replica) {
    this.replica = replica;
  }

  static long bytes(RaftstoreConfig.Log log) {
    return Math.max(1, log.entryCacheBytes() / CACHE_SHARE);
  }

  boolean isFull() {
    return full;
  }

  /** These entries were sent to the apply worker. */
  void add(List<Entry> entries) {
    for (Entry entry : entries) {
      inFlightBytes += entry.getData().size();
    }
    if (inFlightBytes >= bytes(replica.store().config().log())) {
      full = true;
      replica.node().pauseApply(true);
    }
  }

  /** Empties the window if everything in it is applied. */
  void settle() {
    if (inFlightBytes > 0 && replica.appliedIndex() >= replica.applyingIndex()) {
      inFlightBytes = 0;
      full = false;
      replica.node().pauseApply(false);
    }
  }
}
