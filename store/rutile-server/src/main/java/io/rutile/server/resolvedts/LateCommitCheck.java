package io.rutile.server.resolvedts;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.LogThrottle;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.read.ReadProgress;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteCodec;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the guarantee that CDC, log backup and stale reads rely on: no commit arrives at or below
 * a published resolved ts. A commit that violates it is called a late commit.
 *
 * <p>The check does not use locks, {@code max_ts} or the commit protocol, so it is independent of
 * {@link ResolvedTs}. Just before a leader writes a version, it compares the version's timestamp
 * with the timestamps published for that key: the region's safe ts, and the resolved ts of RawKV
 * subscriptions and of the Java client's watches. Only a version at or below one of these is
 * decoded and looked up.
 *
 * <p>A late commit is still written, because the other replicas write it too. It ends the
 * subscriptions to its keys, is recorded as a {@code LogGap} (a missed change) for log backup and
 * later watches, and is reported.
 *
 * <p>Threads: apply workers run the check; any thread may read the results.
 */
public final class LateCommitCheck implements RegionObserver {
  private static final Logger LOG = LoggerFactory.getLogger(LateCommitCheck.class);
  private static final long REPORT_RETENTION_NANOS = Duration.ofDays(1).toNanos();
  private static final long UNKNOWN = -1;

  /**
   * The txn source of a log restore's records. They are old by design, and the restore records its
   * own gap.
   */
  private static final long WRITTEN_BY_RESTORE = 1L << 16;

  /** The key prefix of TiDB's databases, tables and auto IDs. */
  private static final byte[] SCHEMA_PREFIX = {'m', 'D', 'B'};

  /**
   * The dependencies of {@link #start}.
   *
   * @param recordGap receives the encoded key range and the commit ts of a late commit; must not
   *     block
   */
  public record Dependencies(
      ReadProgress progress,
      KvEngine engine,
      ObjLongConsumer<KeyRange> recordGap,
      Clock clock,
      MetricRegistry metrics) {}

  private record Running(Dependencies deps, CompatCounter.Child counter, LogThrottle errors) {}

  private record Report(String description, long atNanos) {}

  /** A summary of versions in one entry: their key range, their count and the oldest of them. */
  private record Versions(KeyRange range, int count, long commitTs, long resolvedTs) {
    Versions merge(@Nullable Versions other) {
      if (other == null) {
        return this;
      }
      Versions oldest = Long.compareUnsigned(commitTs, other.commitTs) < 0 ? this : other;
      byte[] start = range.start();
      byte[] end = range.end();
      return new Versions(
          new KeyRange(
              Bytes.compare(start, other.range.start()) < 0 ? start : other.range.start(),
              Bytes.compare(end, other.range.end()) > 0 ? end : other.range.end()),
          count + other.count,
          oldest.commitTs,
          oldest.resolvedTs);
    }
  }

  private final ChangeFeeds feeds;
  private volatile @Nullable Running running;
  private volatile @Nullable Report latest;

  public LateCommitCheck(ChangeFeeds feeds) {
    this.feeds = feeds;
  }

  public void start(Dependencies deps) {
    CompatCounter.Child counter =
        deps.metrics()
            .counter(
                "rutile_late_commits_total",
                "Versions that were committed at or below a published resolved ts")
            .labels();
    running = new Running(deps, counter, new LogThrottle(deps.clock(), Duration.ofSeconds(10)));
  }

  /** Describes the latest late commit, if it happened within the last day. */
  public Optional<String> recent() {
    Running state = running;
    Report report = latest;
    return state == null
            || report == null
            || state.deps.clock().monotonicNanos() - report.atNanos > REPORT_RETENTION_NANOS
        ? Optional.empty()
        : Optional.of(report.description);
  }

  @Override
  public void beforeApplied(List<AppliedBatch> batches) {
    Running state = running;
    if (state != null) {
      for (AppliedBatch batch : batches) {
        check(state, batch);
      }
    }
  }

  private void check(Running state, AppliedBatch batch) {
    long regionId = batch.region().getId();
    long safeTs = UNKNOWN;
    Versions late = null;
    Versions repeated = null;
    for (Modify modify : batch.modifies()) {
      if (!(modify instanceof Modify.Put put) || !mayBeVersion(put)) {
        continue;
      }
      long commitTs = KeyCodec.timestamp(put.key());
      long resolvedTs = subscriptionResolvedTs(regionId, put, commitTs);
      if (put.cf() == Cf.WRITE) {
        safeTs = safeTs == UNKNOWN ? state.deps.progress().leaderSafeTs(batch.region()) : safeTs;
        resolvedTs = Math.max(resolvedTs, safeTs);
      }
      if (resolvedTs == 0
          || Long.compareUnsigned(commitTs, resolvedTs) > 0
          || !isNewValue(put, commitTs)
          || isRestoredByBr(batch, put)) {
        continue;
      }
      byte[] key = KeyCodec.truncateTimestamp(put.key());
      Versions version = new Versions(new KeyRange(key, Bytes.next(key)), 1, commitTs, resolvedTs);
      if (isStored(state.deps.engine(), put)) {
        repeated = version.merge(repeated);
      } else {
        late = version.merge(late);
      }
    }
    if (late != null) {
      report(state, regionId, late);
    }
    if (repeated != null) {
      feeds.onRepeatedCommit(regionId, repeated.range);
    }
  }

  private static boolean mayBeVersion(Modify.Put put) {
    return put.cf() != Cf.LOCK && put.key().length > KeyCodec.TIMESTAMP_LENGTH;
  }

  /**
   * Returns the resolved ts of the key's subscriptions, or 0 if the commit ts is above every
   * subscription's resolved ts.
   */
  private long subscriptionResolvedTs(long regionId, Modify.Put put, long commitTs) {
    if (Long.compareUnsigned(commitTs, feeds.highestResolvedTs()) > 0) {
      return 0;
    }
    return put.cf() == Cf.WRITE
        ? feeds.watchResolvedTs(regionId, KeyCodec.truncateTimestamp(put.key()))
        : feeds.rawResolvedTs(regionId, put.key());
  }

  /**
   * Returns whether the put is a new value that CDC and log backup need. The put may be malformed,
   * because RawKV on API V1 may write anything to the write CF.
   */
  private static boolean isNewValue(Modify.Put put, long commitTs) {
    if (put.cf() != Cf.WRITE) {
      return true;
    }
    try {
      Write write = WriteCodec.decode(put.value());
      byte[] userKey = KeyCodec.decode(KeyCodec.truncateTimestamp(put.key()));
      return Arrays.equals(KeyCodec.encode(userKey, commitTs), put.key())
          && write.type().changesValue()
          && write.gcFence()
              == null // A record with a GC fence only marks a rollback on an old commit.
          && (write.txnSource() & WRITTEN_BY_RESTORE) == 0;
    } catch (RuntimeException e) {
      return false;
    }
  }

  /**
   * Returns whether the put was written by {@code br restore point}. That command writes TiDB's
   * schema through RawKV, at a timestamp from the start of the restore, and does not set the txn
   * source on auto ID records. Unlike a real commit, such a write is not 1PC and does not release a
   * lock.
   */
  private static boolean isRestoredByBr(AppliedBatch batch, Modify.Put put) {
    if (batch.onePc() || !Bytes.startsWith(put.key(), SCHEMA_PREFIX)) {
      return false;
    }
    byte[] key = KeyCodec.truncateTimestamp(put.key());
    return batch.modifies().stream()
        .noneMatch(modify ->
            modify instanceof Modify.Delete delete
                && delete.cf() == Cf.LOCK
                && Arrays.equals(delete.key(), key));
  }

  /**
   * Whether the version already exists. A delayed prewrite of a pessimistic transaction can lock a
   * key again after its commit, and the commit is then repeated. If the lookup fails, the version
   * counts as late.
   */
  private static boolean isStored(KvEngine engine, Modify.Put put) {
    try {
      return engine.get(put.cf(), KeyCodec.dataKey(put.key())) != null;
    } catch (RuntimeException e) {
      LOG.warn("failed to look up a version at or below the resolved ts", e);
      return false;
    }
  }

  private void report(Running state, long regionId, Versions late) {
    String description =
        "a commit at "
            + Long.toUnsignedString(late.commitTs)
            + " that arrived after resolved ts "
            + Long.toUnsignedString(late.resolvedTs)
            + " in region "
            + regionId;
    state.counter.add(late.count);
    latest = new Report(description, state.deps.clock().monotonicNanos());
    state.deps.recordGap().accept(late.range, late.commitTs);
    feeds.onLateCommit(regionId, late.range, description);
    if (state.errors.record() > 0) {
      LOG.atError()
          .addKeyValue("region_id", regionId)
          .addKeyValue("commit_ts", Long.toUnsignedString(late.commitTs))
          .addKeyValue("resolved_ts", Long.toUnsignedString(late.resolvedTs))
          .addKeyValue("versions", late.count)
          .log("commit arrived at or below the resolved ts; streams and stale reads missed it");
    }
  }
}
