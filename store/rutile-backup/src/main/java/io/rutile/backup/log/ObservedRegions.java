package io.rutile.backup.log;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The regions of a task that this store leads. Leadership and range changes must arrive one at a
 * time; all other methods are thread-safe.
 */
final class ObservedRegions {
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofSeconds(10);
  private static final byte RAW_KEY_PREFIX = 'r';

  private final Map<Long, RegionLog> logs = new ConcurrentHashMap<>();

  /** The regions that may need a scan, so that the scanner need not visit idle regions. */
  private final Set<Long> unscanned = ConcurrentHashMap.newKeySet();

  private final LogTask task;
  private final LogBackup.Dependencies deps;
  private final LogMemory memory;
  private volatile long firstRegionId;

  ObservedRegions(LogTask task, LogBackup.Dependencies deps, LogMemory memory) {
    this.task = task;
    this.deps = deps;
    this.memory = memory;
  }

  /**
   * Starts observing a region from scratch.
   *
   * @param checkpoint a timestamp up to which the whole cluster is logged
   */
  void add(Region region, long checkpoint) {
    remove(region.getId());
    if (task.overlaps(region.getStartKey().toByteArray(), region.getEndKey().toByteArray())) {
      Long id = region.getId();
      long now = deps.clock().monotonicNanos();
      logs.put(id, new RegionLog(region, checkpoint, memory, now, () -> unscanned.add(id)));
      unscanned.add(id);
      if (hasFirstKey(region)) {
        firstRegionId = id;
      }
    }
  }

  /** Restarts the region's observation after a split or merge, but not a membership change. */
  void update(Region region, long checkpoint) {
    RegionLog log = logs.get(region.getId());
    if (log != null && log.hasRangeOf(region)) {
      log.onPeersChanged(region);
    } else {
      add(region, checkpoint);
    }
  }

  void remove(long regionId) {
    RegionLog log = logs.remove(regionId);
    if (log != null) {
      log.close();
    }
  }

  void clear() {
    logs.keySet().forEach(this::remove);
  }

  @Nullable RegionLog get(long regionId) {
    return logs.get(regionId);
  }

  /** Returns a live view of the observed regions. */
  Collection<RegionLog> all() {
    return logs.values();
  }

  /** Returns the regions that need a scan. Called only by the scanner. */
  List<RegionLog> unscanned() {
    List<RegionLog> found = new ArrayList<>();
    for (Long id : List.copyOf(unscanned)) {
      unscanned.remove(id); // Remove before checking, so that a concurrent addition is not lost.
      RegionLog log = logs.get(id);
      if (log != null && log.needsScan()) {
        unscanned.add(id);
        found.add(log);
      }
    }
    return found;
  }

  /** Returns whether this store leads the region that contains the task's first key. */
  boolean leadsFirstKey() {
    RegionLog log = logs.get(firstRegionId);
    return log != null && hasFirstKey(log.region());
  }

  private boolean hasFirstKey(Region region) {
    return Bytes.inRange(
        task.ranges().getFirst().start(),
        region.getStartKey().toByteArray(),
        region.getEndKey().toByteArray());
  }

  void onApplied(AppliedBatch batch) {
    RegionLog log = logs.get(batch.region().getId());
    if (log == null) {
      return;
    }
    List<LogChange> changes = new ArrayList<>();
    Set<Long> pipelined = null;
    long pipelinedTs = 0;
    for (Modify modify : batch.modifies()) {
      if (!(modify instanceof Modify.Put put) || !isLogged(put.key())) {
        continue;
      }
      if (put.cf() == Cf.DEFAULT && put.key().length > KeyCodec.TIMESTAMP_LENGTH) {
        pipelined = pipelined == null ? pipelinedTransactions(batch) : pipelined;
        long startTs = KeyCodec.timestamp(put.key());
        if (pipelined.contains(startTs)) {
          pipelinedTs = Math.max(pipelinedTs, startTs);
        } else {
          changes.add(new LogChange(Cf.DEFAULT, put.key(), put.value()));
        }
      } else if (put.cf() == Cf.WRITE && changesValue(put.value())) {
        changes.add(new LogChange(Cf.WRITE, put.key(), put.value()));
      }
    }
    if (!changes.isEmpty() || pipelinedTs != 0) {
      log.onApplied(changes, pipelinedTs);
    }
  }

  /**
   * Returns whether the task logs this key. Raw keys of API V2 are excluded: they look like
   * transactional values in the default CF, but no scan could recover them, so the log would hold
   * an arbitrary subset.
   */
  boolean isLogged(byte[] key) {
    boolean raw = deps.api() == APIVersion.V2 && key.length > 0 && key[0] == RAW_KEY_PREFIX;
    return !raw && task.covers(key);
  }

  private static boolean changesValue(byte[] record) {
    return record.length > 0 && (record[0] == 'P' || record[0] == 'D');
  }

  /** Returns the start ts of each pipelined transaction in a Raft entry, which may hold several. */
  private static Set<Long> pipelinedTransactions(AppliedBatch batch) {
    Set<Long> found = new HashSet<>();
    for (Modify modify : batch.modifies()) {
      try {
        if (modify instanceof Modify.Put put
            && put.cf() == Cf.LOCK
            && LockCodec.decode(put.value()) instanceof Lock lock
            && lock.generation() != 0) {
          found.add(lock.startTs());
        }
      } catch (CorruptionException e) {
        // RawKV data of API V1 may be written to any column family.
      }
    }
    return found;
  }

  /** Takes a leader snapshot of the region, at the epoch that {@code log} has. Blocks. */
  RegionSnapshot snapshot(RegionLog log) {
    Region region = log.region();
    Peer peer =
        region.getPeersList().stream()
            .filter(candidate -> candidate.getStoreId() == deps.storeId())
            .findFirst()
            .orElseThrow(() -> RegionErrors.regionNotFound(region.getId()));
    RegionContext context =
        RegionContext.of(
                Context.newBuilder()
                    .setRegionId(region.getId())
                    .setRegionEpoch(region.getRegionEpoch())
                    .setPeer(peer)
                    .build())
            .withDeadlineNanos(deps.clock().monotonicNanos() + SNAPSHOT_TIMEOUT.toNanos());
    return Async.join(deps.clock(), deps.raftKv().snapshot(context, ReadGuard.LEADER));
  }
}
