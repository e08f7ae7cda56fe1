package io.rutile.backup.log;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.region.RegionErrors;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records a {@link LogGap} in PD before each write that bypasses CDC and log backup, such as an SST
 * ingest or a range deletion.
 *
 * <p>The record is in PD before the write starts, and the {@link CheckpointAdvancer} copies PD's
 * records to the log before it publishes a checkpoint. So even after a crash or leader change, a
 * checkpoint cannot pass a write whose gap is not in the log. Log backup tasks are read from PD
 * each time, because the store's cached copy may be seconds old. They are read after the record is
 * in PD's gap history, so a task that starts later finds the record there. {@link
 * GapRecord#forCheckpoint} determines where a gap begins. Thread-safe.
 */
public final class GapRecorder implements UnloggedWrites {
  private static final Logger LOG = LoggerFactory.getLogger(GapRecorder.class);

  private static final int WRITES_PER_COMPACTION = 32;
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final Duration RENEWAL_INTERVAL = GapRecord.LEASE.dividedBy(6);

  private final LogTasks tasks;
  private final GapStore gaps;
  private final LogCluster cluster;
  private final LogCatchUp catchUp;
  private final Clock clock;
  private final Executor executor;
  private final Consumer<LogGap> onRecorded;
  private final AtomicInteger writes = new AtomicInteger();

  /**
   * The late commits (commits at or below a published resolved ts) that are not yet recorded in PD;
   * null unless a background job is recording them.
   */
  private final AtomicReference<@Nullable LateCommits> lateCommits = new AtomicReference<>();

  private record LateCommits(KeyRange range, long commitTs) {}

  private record OpenGap(GapRecord record, AtomicBoolean ended) {}

  /**
   * @param executor runs tasks that block on PD
   * @param onRecorded called with each of this store's gaps once PD has it: before its write
   *     starts, and again when the write has ended
   */
  public GapRecorder(
      LogMetaStore metaStore,
      LogCluster cluster,
      Clock clock,
      Executor executor,
      Consumer<LogGap> onRecorded) {
    this.onRecorded = onRecorded;
    this.tasks = new LogTasks(metaStore);
    this.gaps = new GapStore(metaStore);
    this.cluster = cluster;
    this.catchUp = new LogCatchUp(tasks, cluster, clock, executor);
    this.clock = clock;
    this.executor = executor;
  }

  @Override
  public <T> CompletionStage<T> run(
      LogGap.Kind kind, KeyRange range, Supplier<CompletionStage<T>> write) {
    return CompletableFuture.supplyAsync(() -> begin(kind, range), executor)
        .thenCompose(openGap ->
            CompletableFuture.supplyAsync(write, Runnable::run)
                .thenCompose(started -> started)
                .whenCompleteAsync((_, _) -> finish(openGap), executor));
  }

  @Override
  public void runBlocking(LogGap.Kind kind, KeyRange range, Runnable write) {
    OpenGap openGap = begin(kind, range);
    try {
      write.run();
    } finally {
      finish(openGap);
    }
  }

  /**
   * Records the start of a gap. If this fails after PD has the record, the gap ends when the
   * record's lease expires.
   */
  private OpenGap begin(LogGap.Kind kind, KeyRange range) {
    try {
      long now = cluster.timestamp();
      GapRecord record = GapRecord.begin(now, kind, now, range);
      gaps.put(record, false);
      OptionalLong checkpoint = logCheckpoint(record.gap(), kind.erasesHistory());
      if (checkpoint.isPresent()) {
        record = record.forCheckpoint(checkpoint.getAsLong()).renewedAt(cluster.timestamp());
        gaps.put(record, true);
      }
      onRecorded.accept(record.gap());
      OpenGap openGap = new OpenGap(record, new AtomicBoolean());
      executor.execute(() -> renewUntilEnded(openGap));
      return openGap;
    } catch (RuntimeException e) {
      throw RegionErrors.serverIsBusy("failed to notify log backup through PD: " + e.getMessage());
    }
  }

  /**
   * Returns the lowest checkpoint of the tasks that the gap affects, if any. A corrupt task is
   * treated as having logged nothing, so that it does not block writes.
   *
   * @param advance whether to bring the checkpoints up to date first
   */
  private OptionalLong logCheckpoint(LogGap gap, boolean advance) {
    if (gap.kind() == LogGap.Kind.DROPPED_TABLE) {
      return OptionalLong.empty();
    }
    try {
      return tasks.all().stream()
          .filter(task -> task.overlaps(gap.range().start(), gap.range().end()))
          .mapToLong(task -> (advance ? advanceAndReload(task) : task).resumeTs())
          .min();
    } catch (LogBackupException e) {
      return OptionalLong.of(0);
    }
  }

  private LogTask advanceAndReload(LogTask task) {
    if (task.state() == LogTask.State.RUNNING) {
      catchUp.run(task);
    }
    return tasks.reload(task).orElse(task);
  }

  private boolean affectsLog(GapRecord record) {
    return logCheckpoint(record.gap(), false).isPresent();
  }

  private void renewUntilEnded(OpenGap openGap) {
    GapRecord record = openGap.record();
    while (clock.awaitMonotonic(clock.monotonicNanos() + RENEWAL_INTERVAL.toNanos())
        && !openGap.ended().get()) {
      try {
        gaps.renew(record.renewedAt(cluster.timestamp()), affectsLog(record));
      } catch (RuntimeException e) {
        LOG.atWarn()
            .addKeyValue("kind", record.gap().kind())
            .addKeyValue("err", e.getMessage())
            .log("failed to renew the record of a write that bypasses log backup");
      }
    }
  }

  /**
   * Records the end of the write. This also runs after a failure, because a write with an
   * undetermined outcome may have been applied. Only a peer that is no longer the leader reports
   * that outcome, and the next leader settles the write before it serves a read. The lease may have
   * expired during the write, so this ends any watch that has started since, and retries until PD
   * has the actual end.
   */
  private void finish(OpenGap openGap) {
    GapRecord record = openGap.record();
    openGap.ended().set(true);
    onRecorded.accept(record.gap());
    if (!tryFinish(record)) {
      retry(() -> {
        boolean recorded = tryFinish(record);
        onRecorded.accept(record.gap()); // PD may have allowed new watches until now.
        return recorded;
      });
    }
  }

  private boolean tryFinish(GapRecord record) {
    try {
      put(record.finishedAt(cluster.timestamp()));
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

  private void put(GapRecord finished) {
    gaps.put(finished, affectsLog(finished));
    if (writes.getAndIncrement() % WRITES_PER_COMPACTION == 0) {
      gaps.compact(cluster::timestamp);
    }
  }

  @Override
  public CompletionStage<List<LogGap>> since(long timestamp) {
    return CompletableFuture.supplyAsync(() -> gaps.since(timestamp), executor);
  }

  @Override
  public void onLateCommit(KeyRange range, long commitTs) {
    LateCommits before =
        lateCommits.getAndUpdate(current ->
            current == null
                ? new LateCommits(range, commitTs)
                : new LateCommits(
                    range.span(current.range()), Math.min(commitTs, current.commitTs())));
    if (before == null) {
      retry(this::recordLateCommits);
    }
  }

  /** Returns whether all late commits are now recorded in PD. */
  private boolean recordLateCommits() {
    LateCommits commits = Objects.requireNonNull(lateCommits.get());
    try {
      long now = cluster.timestamp();
      GapRecord record =
          GapRecord.begin(now, LogGap.Kind.LATE_COMMIT, commits.commitTs(), commits.range())
              .finishedAt(now);
      put(record);
      onRecorded.accept(record.gap());
      return lateCommits.compareAndSet(commits, null);
    } catch (RuntimeException e) {
      LOG.atWarn().addKeyValue("err", e.getMessage()).log("failed to record a late commit");
      return false;
    }
  }
}
