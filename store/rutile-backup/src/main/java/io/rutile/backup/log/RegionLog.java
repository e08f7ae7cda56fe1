package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log backup state of one region, for one period of leadership on this store and one key range.
 *
 * <p>An {@link Observation} collects the changes: everything applied since it began, plus the
 * earlier changes that an initial scan finds. An observation can advance the checkpoint only if it
 * has lost nothing and its scan has completed. An observation that runs out of memory is cancelled
 * permanently, and the next one starts from the checkpoint again, so the log may hold a change
 * twice but never misses one.
 *
 * <p>A change is observed before the resolved ts passes it. So the resolved ts that {@link
 * #takeFlushBatch} reads covers only changes returned by that call or by earlier calls.
 *
 * <p>A long value (a value in the default CF) is logged when it is prewritten, except in a
 * pipelined transaction. Such a transaction may overwrite the value under the same key and start
 * ts, and a restore applies files in any order. So its commits schedule a {@link Rescan}, which
 * reads the final values and holds back the checkpoint until it is done. The log thus has one value
 * for each key and start ts.
 *
 * <p>Thread-safe.
 */
final class RegionLog {
  private final LogMemory memory;
  private final Runnable onScanNeeded;
  private volatile Region region;
  private @Nullable Observation current;
  private boolean closed;
  private long checkpoint;
  private long resolvedTs;
  private long scanDueNanos;

  /**
   * The input of a flush. Its memory stays reserved until the flush releases it.
   *
   * @param newCheckpoint the region's checkpoint once this and all earlier batches are durable
   */
  record FlushBatch(RegionLog log, long newCheckpoint, List<LogChange> changes, long bytes) {}

  /**
   * A range of encoded keys whose commits after {@code sinceTs} may be missing their long values in
   * the log.
   */
  record Rescan(KeyRange keys, long sinceTs) {
    Rescan plus(@Nullable Rescan other) {
      return other == null
          ? this
          : new Rescan(keys.span(other.keys), Math.min(sinceTs, other.sinceTs));
    }
  }

  /**
   * @param checkpoint the timestamp up to which the region's changes are already in the log
   * @param onScanNeeded runs when {@link #needsScan} may have become true; must be short
   */
  RegionLog(
      Region region, long checkpoint, LogMemory memory, long nowNanos, Runnable onScanNeeded) {
    this.region = region;
    this.checkpoint = checkpoint;
    this.memory = memory;
    this.scanDueNanos = nowNanos;
    this.onScanNeeded = onScanNeeded;
  }

  Region region() {
    return region;
  }

  boolean hasRangeOf(Region other) {
    return region.getRegionEpoch().getVersion() == other.getRegionEpoch().getVersion();
  }

  void onPeersChanged(Region newRegion) {
    region = newRegion;
  }

  /** Starts a new observation in place of the current one. Call it before taking the snapshot. */
  synchronized Observation observe() {
    discard();
    Observation observation = new Observation();
    current = closed ? null : observation;
    return observation;
  }

  /**
   * Buffers the changes of an applied entry, or cancels the observation if they do not fit.
   *
   * @param pipelinedTs the newest start ts whose long values were left out; 0 for none
   */
  synchronized void onApplied(List<LogChange> changes, long pipelinedTs) {
    Observation observation = current;
    if (observation == null) {
      return;
    }
    observation.pipelinedTs = Math.max(observation.pipelinedTs, pipelinedTs);
    if (!observation.tryAdd(changes)) {
      discard();
    } else if (observation.pipelinedTs != 0) {
      changes.forEach(observation::rescanIfPipelined);
    }
  }

  /** Starts the pending rescan. Returns null if the region needs a new observation instead. */
  synchronized @Nullable Observation beginRescan() {
    if (current == null || !current.scanned || current.runningRescan != null) {
      return null;
    }
    current.runningRescan = current.pendingRescan;
    current.pendingRescan = null;
    return current;
  }

  synchronized void onResolved(long timestamp) {
    resolvedTs = Math.max(resolvedTs, timestamp);
  }

  synchronized FlushBatch takeFlushBatch() {
    if (current == null) {
      return new FlushBatch(this, checkpoint, List.of(), 0);
    }
    long newCheckpoint = Math.max(checkpoint, Math.min(resolvedTs, current.completeTs()));
    FlushBatch batch = new FlushBatch(this, newCheckpoint, current.changes, current.bytes);
    current.changes = new ArrayList<>();
    current.bytes = 0;
    return batch;
  }

  /** Records that everything up to the timestamp is durably in the log. */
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
      onScanNeeded.run();
    }
  }

  synchronized boolean isScanned() {
    return current != null && current.scanned;
  }

  synchronized boolean needsScan() {
    return current == null || current.completeTs() != Long.MAX_VALUE;
  }

  synchronized long checkpoint() {
    return checkpoint;
  }

  /**
   * Returns the higher of the resolved ts and the checkpoint. The checkpoint is higher until the
   * first resolved ts arrives.
   */
  synchronized long resolvedTs() {
    return Math.max(resolvedTs, checkpoint);
  }

  /** Returns when the next scan may start. The region that has been due longest goes first. */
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

    /** The highest start ts of a transaction whose value was left out of the log. */
    private long pipelinedTs;

    private @Nullable Rescan pendingRescan;
    private @Nullable Rescan runningRescan;

    RegionLog log() {
      return RegionLog.this;
    }

    boolean isCancelled() {
      synchronized (RegionLog.this) {
        return current != this;
      }
    }

    /** Buffers changes. Returns false if they do not fit or the observation is cancelled. */
    boolean tryAdd(List<LogChange> newChanges) {
      long size = 0;
      for (LogChange change : newChanges) {
        size += change.bytes();
      }
      synchronized (RegionLog.this) {
        if (isCancelled() || !memory.tryReserve(size, newChanges.size() == 1)) {
          return false;
        }
        changes.addAll(newChanges);
        bytes += size;
        return true;
      }
    }

    /** Returns the rescan in progress, or null during the initial scan. */
    @Nullable Rescan rescan() {
      synchronized (RegionLog.this) {
        return runningRescan;
      }
    }

    /** Called when the initial scan skips a pipelined value whose commit may have been observed. */
    void onPipelinedLock(byte[] key, long startTs) {
      synchronized (RegionLog.this) {
        pipelinedTs = Math.max(pipelinedTs, startTs);
        scheduleRescan(key, Math.max(startTs, checkpoint));
      }
    }

    /**
     * Schedules a rescan if the change may commit a pipelined value. This also rescans ordinary
     * transactions that started before the pipelined transaction, which is harmless.
     */
    private void rescanIfPipelined(LogChange change) {
      if (change.hasLongValueUpTo(pipelinedTs)) {
        scheduleRescan(
            KeyCodec.truncateTimestamp(change.key()), KeyCodec.timestamp(change.key()) - 1);
      }
    }

    private void scheduleRescan(byte[] key, long sinceTs) {
      pendingRescan = new Rescan(KeyRange.withPrefix(key), sinceTs).plus(pendingRescan);
      onScanNeeded.run();
    }

    /** Returns the timestamp up to which no scan is outstanding. */
    private long completeTs() {
      Rescan outstanding =
          pendingRescan == null ? runningRescan : pendingRescan.plus(runningRescan);
      return !scanned ? 0 : outstanding == null ? Long.MAX_VALUE : outstanding.sinceTs();
    }

    /** Called when the initial scan or the rescan has delivered everything up to its snapshot. */
    void onScanned() {
      synchronized (RegionLog.this) {
        scanned = true;
        runningRescan = null;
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
