package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionErrors;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.record.LockType;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records a {@link LogGap} before each write that no stream delivers.
 *
 * <p>The record is in PD before the write starts, and the advancer copies PD's records to the log
 * before it publishes a checkpoint. So even after a crash or leader change, a checkpoint cannot
 * pass a write whose gap is not in the log. Tasks are read from PD each time, because the store's
 * own view may be seconds old. Thread-safe.
 */
public final class GapRecorder implements UnloggedWrites {
  private static final Logger LOG = LoggerFactory.getLogger(GapRecorder.class);

  private static final int WRITES_PER_COMPACTION = 32;
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final LogTasks tasks;
  private final GapBoard gaps;
  private final LogCluster cluster;
  private final EngineReader engine;
  private final ConcurrencyManager concurrency;
  private final Clock clock;
  private final Executor executor;
  private final Consumer<LogGap> onRecorded;
  private final AtomicInteger writes = new AtomicInteger();

  /**
   * The late commits that are not yet recorded in PD; null unless a background job is recording
   * them.
   */
  private final AtomicReference<@Nullable Late> late = new AtomicReference<>();

  private record Late(KeyRange range, long commitTs) {}

  /**
   * @param pending whether it was recorded as pending for a log backup
   */
  private record Begun(GapRecord record, boolean pending) {}

  /**
   * @param executor runs tasks that block on PD
   * @param onRecorded called with each of this store's gaps once PD has it, and before its write
   *     starts
   */
  public GapRecorder(
      TaskBoard board,
      LogCluster cluster,
      EngineReader engine,
      ConcurrencyManager concurrency,
      Clock clock,
      Executor executor,
      Consumer<LogGap> onRecorded) {
    this.onRecorded = onRecorded;
    this.tasks = new LogTasks(board);
    this.gaps = new GapBoard(board);
    this.cluster = cluster;
    this.engine = engine;
    this.concurrency = concurrency;
    this.clock = clock;
    this.executor = executor;
  }

  @Override
  public <T> CompletionStage<T> run(
      LogGap.Kind kind, KeyRange range, Supplier<CompletionStage<T>> write) {
    return CompletableFuture.supplyAsync(() -> begin(kind, range), executor)
        .thenCompose(begun ->
            CompletableFuture.supplyAsync(write, Runnable::run)
                .thenCompose(started -> started)
                .whenCompleteAsync((_, _) -> finish(begun), executor));
  }

  @Override
  public void runBlocking(LogGap.Kind kind, KeyRange range, Runnable write) {
    Begun begun = begin(kind, range);
    try {
      write.run();
    } finally {
      finish(begun);
    }
  }

  private Begun begin(LogGap.Kind kind, KeyRange range) {
    try {
      long now = cluster.timestamp();
      long beginTs = kind == LogGap.Kind.DELETE_RANGE ? oldestOpenCommitTs(range, now) : now;
      GapRecord record = GapRecord.begun(now, kind, beginTs, range);
      boolean pending = concernsTask(record.gap());
      gaps.put(record, pending);
      onRecorded.accept(record.gap());
      return new Begun(record, pending);
    } catch (RuntimeException e) {
      throw RegionErrors.serverIsBusy("failed to notify log backup through PD: " + e.getMessage());
    }
  }

  /**
   * A range deletion also erases locks. Their transactions may already have committed, in which
   * case the log would have only their other keys. So this checks for locks in the same way as a
   * read at {@code now}, which guarantees that any transaction that it misses commits after {@code
   * now}.
   */
  private long oldestOpenCommitTs(KeyRange range, long now) {
    LongAccumulator oldest = new LongAccumulator(Math::min, now);
    Consumer<Lock> erased =
        lock -> {
          if (lock.type() == LockType.PUT || lock.type() == LockType.DELETE) {
            oldest.accumulate(lock.startTs() + 1);
          }
        };
    concurrency.raiseMaxTs(now);
    concurrency.checkRange(range.start(), range.end(), (_, lock) -> erased.accept(lock));
    try (EngineIterator locks =
        engine.iterator(
            Cf.LOCK,
            KeyCodec.dataKey(range.start()),
            KeyCodec.dataEndKey(range.end()),
            ReadOptions.DEFAULT.withFillCache(false))) {
      for (locks.seekToFirst(); locks.valid(); locks.next()) {
        try {
          if (LockCodec.decode(locks.value()) instanceof Lock lock) {
            erased.accept(lock);
          }
        } catch (CorruptionException e) {
          // RawKV data of API V1 may be written to any column family.
        }
      }
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      return 0; // a corrupt file may hide any lock, but must not prevent its own deletion
    }
    return oldest.get();
  }

  /**
   * Records the end of the write. This also runs after a failure, because a write with an
   * undetermined outcome may have been applied. Only a peer that is no longer the leader reports
   * that outcome, and the next leader settles the write before it serves a read. An open gap blocks
   * every watch on its keys, so a failure to record the end is retried in the background.
   */
  private void finish(Begun begun) {
    if (!tryFinish(begun, false)) {
      retry(() -> tryFinish(begun, true));
    }
  }

  private boolean tryFinish(Begun begun, boolean retrying) {
    GapRecord record = begun.record();
    try {
      long now = cluster.timestamp();
      // A retry must not reopen a gap that has timed out meanwhile.
      if (!retrying || !record.isSettled(now)) {
        // A task that started during the write needs the gap too.
        put(record.finishedAt(now), begun.pending());
      }
      return true;
    } catch (RuntimeException e) {
      LOG.atWarn()
          .addKeyValue("kind", record.gap().kind())
          .addKeyValue("err", e.getMessage())
          .log("failed to record the end of a write that bypasses log backup");
      return false;
    }
  }

  /** Repeats the attempt in the background until it succeeds or the store stops. */
  private void retry(BooleanSupplier attempt) {
    try {
      executor.execute(() -> {
        boolean running = true;
        while (running && !attempt.getAsBoolean()) {
          running = clock.awaitMonotonic(clock.monotonicNanos() + RETRY_DELAY.toNanos());
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.warn("failed to record a gap: the store is stopping");
    }
  }

  private void put(GapRecord finished, boolean pending) {
    gaps.put(finished, pending || concernsTask(finished.gap()));
    if (writes.getAndIncrement() % WRITES_PER_COMPACTION == 0) {
      gaps.compact(cluster::timestamp);
    }
  }

  private boolean concernsTask(LogGap gap) {
    return gap.kind() != LogGap.Kind.DROPPED_TABLE
        && tasks.all().stream()
            .anyMatch(task -> task.overlaps(gap.range().start(), gap.range().end()));
  }

  @Override
  public CompletionStage<List<LogGap>> since(long timestamp) {
    return CompletableFuture.supplyAsync(() -> gaps.since(timestamp), executor);
  }

  @Override
  public void onLateCommit(KeyRange range, long commitTs) {
    Late before =
        late.getAndUpdate(known ->
            known == null
                ? new Late(range, commitTs)
                : new Late(range.span(known.range()), Math.min(commitTs, known.commitTs())));
    if (before == null) {
      retry(this::recordLateCommits);
    }
  }

  /** Returns whether all late commits are now recorded in PD. */
  private boolean recordLateCommits() {
    Late commits = Objects.requireNonNull(late.get());
    try {
      long now = cluster.timestamp();
      GapRecord record =
          GapRecord.begun(now, LogGap.Kind.LATE_COMMIT, commits.commitTs(), commits.range())
              .finishedAt(now);
      put(record, false);
      onRecorded.accept(record.gap());
      return late.compareAndSet(commits, null);
    } catch (RuntimeException e) {
      LOG.atWarn().addKeyValue("err", e.getMessage()).log("failed to record a late commit");
      return false;
    }
  }
}
