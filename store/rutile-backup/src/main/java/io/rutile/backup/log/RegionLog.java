package io.rutile.backup.log;

import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A task's view of one region, during one leadership of this store and one key range.
 *
 * <p>Changes are collected by an {@link Observation}: everything applied since it began, plus what
 * an initial scan finds before that. Only an observation that has lost nothing, and whose scan has
 * completed, can move the checkpoint. One that runs out of memory is cancelled for good, and the
 * next starts from the checkpoint again, so the log may hold a change twice but never misses one.
 *
 * <p>A change is observed before the resolved ts passes it. So the resolved ts that {@link #take}
 * reads covers only changes that it returns or that earlier calls returned.
 *
 * <p>Safe for use by any thread.
 */
final class RegionLog {
  private final LogMemory memory;
  private volatile Region region;
  private @Nullable Observation current;
  private boolean closed;
  private long checkpoint;
  private long resolvedTs;
  private long scanDueNanos;

  /**
   * The input of a flush. Its memory stays reserved until the flush releases it.
   *
   * @param reached the region's checkpoint once this and all earlier takes are durable
   */
  record Taken(RegionLog log, long reached, List<LogChange> changes, long bytes) {}

  /**
   * @param checkpoint everything up to it is in the log already
   */
  RegionLog(Region region, long checkpoint, LogMemory memory, long nowNanos) {
    this.region = region;
    this.checkpoint = checkpoint;
    this.memory = memory;
    this.scanDueNanos = nowNanos;
  }

  Region region() {
    return region;
  }

  boolean hasRangeOf(Region other) {
    return region.getRegionEpoch().getVersion() == other.getRegionEpoch().getVersion();
  }

  /** The region has other peers now. */
  void onPeersChanged(Region changed) {
    region = changed;
  }

  /** Starts a new observation in place of the current one. Call it before taking the snapshot. */
  synchronized Observation observe() {
    discard();
    Observation started = new Observation();
    current = closed ? null : started;
    return started;
  }

  /** Buffers the changes of an applied entry, or cancels the observation if they do not fit. */
  synchronized void onApplied(List<LogChange> changes) {
    if (current != null && !current.tryAdd(changes)) {
      discard();
    }
  }

  synchronized void onResolved(long timestamp) {
    resolvedTs = Math.max(resolvedTs, timestamp);
  }

  synchronized Taken take() {
    long reached = isScanned() ? Math.max(checkpoint, resolvedTs) : checkpoint;
    if (current == null) {
      return new Taken(this, reached, List.of(), 0);
    }
    Taken taken = new Taken(this, reached, current.changes, current.bytes);
    current.changes = new ArrayList<>();
    current.bytes = 0;
    return taken;
  }

  /** Everything up to the timestamp is durably in the log. */
  synchronized void onLogged(long timestamp) {
    checkpoint = Math.max(checkpoint, timestamp);
  }

  /** Drops what is buffered. The region's next leader starts from the global checkpoint. */
  synchronized void close() {
    closed = true;
    discard();
  }

  private void discard() {
    if (current != null) {
      memory.release(current.bytes);
      current.changes = List.of();
      current = null;
    }
  }

  synchronized boolean isScanned() {
    return current != null && current.scanned;
  }

  synchronized long checkpoint() {
    return checkpoint;
  }

  /** The checkpoint stands in until the first one arrives. */
  synchronized long resolvedTs() {
    return Math.max(resolvedTs, checkpoint);
  }

  /** When the next scan may start; the region that has been due longest goes first. */
  synchronized long scanDueNanos() {
    return scanDueNanos;
  }

  synchronized void deferScan(long untilNanos) {
    scanDueNanos = Math.max(scanDueNanos, untilNanos);
  }

  /** One attempt to collect the region's changes. Once cancelled, its methods have no effect. */
  final class Observation {
    private List<LogChange> changes = new ArrayList<>();
    private long bytes;
    private boolean scanned;

    RegionLog log() {
      return RegionLog.this;
    }

    boolean isCancelled() {
      synchronized (RegionLog.this) {
        return current != this;
      }
    }

    /** Buffers changes; false when they do not fit or the observation is cancelled. */
    boolean tryAdd(List<LogChange> more) {
      long size = 0;
      for (LogChange change : more) {
        size += change.bytes();
      }
      synchronized (RegionLog.this) {
        if (isCancelled() || !memory.tryReserve(size, more.size() == 1)) {
          return false;
        }
        changes.addAll(more);
        bytes += size;
        return true;
      }
    }

    /** The initial scan has delivered everything between the checkpoint and its snapshot. */
    void onScanned() {
      synchronized (RegionLog.this) {
        scanned = true;
      }
    }

    void cancel() {
      synchronized (RegionLog.this) {
        if (!isCancelled()) {
          discard();
        }
      }
    }
  }
}
