package io.rutile.store.peer.log;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.List;

/**
 * Bounds the bytes of one region's entries that are in flight to its apply worker. Without it a
 * follower that catches up, or a store that replays its log, would load the whole backlog into the
 * heap. When the window is full, committed entries stay in the log until the worker has drained it.
 *
 * <p>The windows of many regions add up, so a region also waits while its worker's queue is long.
 * That cannot deadlock, because a worker keeps draining its queue even while some of its regions
 * are blocked. Owned by: store loop.
 */
final class ApplyWindow {
  /** The window is this fraction (1/n) of the entry cache, which all regions of a store share. */
  private static final int CACHE_DIVISOR = 32;

  private final Replica replica;
  private long inFlightBytes;
  private boolean full;
  private boolean waitingForWorker;
  private boolean hasWaited;

  ApplyWindow(Replica replica) {
    this.replica = replica;
  }

  static long bytes(RaftstoreConfig.Log log) {
    return Math.max(1, log.entryCacheBytes() / CACHE_DIVISOR);
  }

  boolean isFull() {
    return full || waitingForWorker;
  }

  /** Records entries that were sent to the apply worker. */
  void add(List<Entry> entries) {
    hasWaited = false;
    for (Entry entry : entries) {
      inFlightBytes += entry.getData().size();
    }
    if (inFlightBytes >= bytes(replica.store().config().log())) {
      full = true;
      replica.node().applyControl().pauseApply(true);
    }
  }

  /** Empties the window if everything in it is applied, and pauses or resumes the region. */
  void update() {
    if (inFlightBytes > 0 && replica.appliedIndex() >= replica.applyingIndex()) {
      inFlightBytes = 0;
      full = false;
    }
    PeerHost host = replica.host();
    long regionId = replica.regionId();
    if (!isFull()
        && replica.node().commitIndex() > replica.applyingIndex()
        && host.isApplyBacklogged(regionId, hasWaited)) {
      waitingForWorker = true;
      host.apply(
          new ApplyCommand.Probe(
              regionId, () -> host.post(regionId, new PeerCommand.ApplyDrained(regionId))));
    }
    replica.node().applyControl().pauseApply(isFull());
  }

  void onWorkerDrained() {
    waitingForWorker = false;
    hasWaited = true;
    replica.markDirty();
  }
}
