package io.rutile.backup.log;

import io.rutile.backup.log.TaskHealth.Job;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import java.time.Duration;
import java.util.Collection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the locks of dead clients in regions whose resolved ts has stalled. Otherwise these
 * locks would stay until their keys are read, and would hold back the checkpoint. A live
 * transaction is left alone and reported as the cause of the lag. Owned by: its thread.
 */
final class LockSweeper {
  /** The initial TTL of a lock. Most transactions end within this time. */
  private static final Duration GRACE = Duration.ofSeconds(3);

  private static final int MAX_LOCKS_READ = 1 << 16;
  private static final int MAX_TRANSACTIONS = 256;

  private final TaskContext context;
  private long lastSweepNanos;

  LockSweeper(TaskContext context) {
    this.context = context;
    this.lastSweepNanos = context.clock.monotonicNanos();
  }

  void tick() {
    Duration interval = context.settings().resolveInterval();
    if (context.clock.monotonicNanos() - lastSweepNanos < interval.toNanos()) {
      return;
    }
    lastSweepNanos = context.clock.monotonicNanos();
    long now = context.cluster.timestamp();
    long staleMillis =
        TimeStamp.physicalMillis(now) - interval.multipliedBy(2).plus(GRACE).toMillis();
    String stallReason = null;
    boolean failed = false;
    for (RegionLog log : context.regions.all()) {
      long resolvedTs = log.resolvedTs();
      if (TimeStamp.physicalMillis(resolvedTs) >= staleMillis) {
        continue;
      }
      try {
        LockInfo liveLock = sweep(log, now);
        if (stallReason == null && liveLock != null && context.isLagging(resolvedTs, now)) {
          stallReason =
              Texts.format(
                  "transaction %d is still open and holds locks in region %d",
                  liveLock.getLockVersion(), log.region().getId());
        }
      } catch (RegionErrorException e) {
        // The region's next leader sweeps it.
      } catch (RuntimeException e) {
        if (!failed && !context.isStopped()) {
          context.health.onFailure(Job.LOCKS, log.region().getId(), e);
        }
        failed = true;
      }
    }
    if (!failed && stallReason != null) {
      context.health.onStall(Job.LOCKS, stallReason);
    } else if (!failed) {
      context.health.onSuccess(Job.LOCKS);
    }
  }

  /**
   * Resolves the region's abandoned locks, and returns a lock of the oldest transaction that is
   * still alive, if any.
   */
  private @Nullable LockInfo sweep(RegionLog log, long now) {
    LockInfo liveLock = null;
    for (LockInfo lock : oneLockPerTransaction(log)) {
      long ageMillis =
          TimeStamp.physicalMillis(now) - TimeStamp.physicalMillis(lock.getLockVersion());
      // Check the lock even if its TTL has not expired, because the primary may already be
      // committed.
      boolean resolved = ageMillis > GRACE.toMillis() && context.cluster.resolveLock(lock);
      if (!resolved && liveLock == null) {
        liveLock = lock;
      }
    }
    return liveLock;
  }

  /**
   * Returns one lock per transaction, oldest first. Only locks that will change a value hold back
   * the resolved ts.
   */
  private Collection<LockInfo> oneLockPerTransaction(RegionLog log) {
    TreeMap<Long, LockInfo> locksByStartTs = new TreeMap<>();
    try (RegionSnapshot snapshot = context.regions.snapshot(log);
        EngineIterator locks =
            snapshot.iterator(
                Cf.LOCK, snapshot.startKey(), snapshot.endKey(), ReadOptions.DEFAULT)) {
      int read = 0;
      for (boolean valid = locks.seekToFirst();
          valid && read++ < MAX_LOCKS_READ;
          valid = locks.next()) {
        if (LockCodec.decode(locks.value()) instanceof Lock lock
            && (lock.type() == LockType.PUT || lock.type() == LockType.DELETE)
            && !locksByStartTs.containsKey(lock.startTs())) {
          locksByStartTs.put(lock.startTs(), LockInfos.of(KeyCodec.decode(locks.key()), lock));
          if (locksByStartTs.size() > MAX_TRANSACTIONS) {
            locksByStartTs.pollLastEntry();
          }
        }
      }
    }
    return locksByStartTs.values();
  }
}
