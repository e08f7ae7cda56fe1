package io.rutile.txn.scheduler;

import com.google.protobuf.Message;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.region.Applied;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.region.WriteTimeline;
import io.rutile.txn.command.Command;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.command.WriteResult.LockWait;
import io.rutile.txn.command.WriteResult.TxnOutcome;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.latch.LatchRequest;
import io.rutile.txn.locktable.LockTable;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestContext;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import io.rutile.txn.usage.Tracker;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a command: it acquires latches, takes a snapshot, processes the command,
 * proposes the write and responds. Everything up to the proposal runs either inline on the calling
 * thread or on the pool, as the {@link Dispatcher} decides. If an inline attempt is abandoned, the
 * command restarts on the pool.
 *
 * <p>Owned by one thread at a time; each step hands it to the next. While the command waits for
 * latches, its deadline or a region error may reject it. Rejection and processing race to set
 * {@code claimed}, and only the winner proceeds. A rejected command still acquires its latches, and
 * releases them at once.
 */
final class CommandRun<R extends Message> {
  /**
   * The result of processing the command.
   *
   * @param inMemory whether the changes, if any, are in the lock table and need no proposal
   */
  private record Processed<R extends Message>(
      WriteResult<R> result, long term, LockTable locks, boolean inMemory) {}

  private final TxnScheduler scheduler;
  private final Work<R> work;
  private final CompletableFuture<R> reply;
  private final RequestContext request;
  private final RegionContext context;
  private final Dispatcher dispatcher;
  private final int keys;
  private final LatchRequest latches;
  private final SchedulerMetrics.Kind metrics;
  private final Tracker tracker;
  private final RequestMemory memory;

  /** Whether the command is being processed, or was rejected before it could be. */
  private final AtomicBoolean claimed = new AtomicBoolean();

  private volatile Timers.Timeout deadline = () -> false;

  CommandRun(
      TxnScheduler scheduler, Work<R> work, CompletableFuture<R> reply, RequestContext request) {
    this.scheduler = scheduler;
    this.work = work;
    this.reply = reply;
    this.request = request;
    this.context = request.region();
    this.dispatcher = scheduler.deps().dispatcher();
    MemoryQuota quota = scheduler.deps().memory();
    this.memory =
        work.isLockMaintenance() ? new RequestMemory(quota) : RequestMemory.forCommand(quota);
    List<byte[]> latchKeys = work.latchKeys();
    this.keys = latchKeys.size();
    this.latches =
        scheduler.latches().prepare(scheduler.withLane(work, latchKeys), this::onLatchesAcquired);
    this.metrics = scheduler.deps().metrics().kind(work.tag());
    this.tracker = scheduler.deps().trackers().track(work.context());
    scheduler.deps().metrics().recordStarted(request.priority().queue());
  }

  void start(boolean admittedBefore) {
    if (!scheduler.latches().acquire(latches)) {
      watchLatchWait();
    } else if (admittedBefore) {
      onLatchesAcquired();
    } else if (!dispatcher.start(request, work.isShort(), this::begin)) {
      fail(RegionErrors.serverIsBusy("scheduler is busy"));
    }
  }

  /** While the command waits for latches, fails it early at its deadline or on a region error. */
  private void watchLatchWait() {
    long remainingNanos = context.deadlineNanos() - scheduler.deps().clock().monotonicNanos();
    Timers.Timeout timeout =
        scheduler
            .deps()
            .timers()
            .after(remainingNanos, () -> rejectWhileWaiting(RegionErrors.deadlineExceeded()));
    deadline = timeout;
    if (claimed.get()) {
      timeout.cancel();
    } else if (scheduler.deps().raftKv().rowCacheReader(context) == null) {
      // The region may lack a valid lease, so check whether it can accept writes at all.
      dispatcher.resume(request, this::checkRegion);
    }
  }

  private void checkRegion() {
    if (claimed.get()) {
      return;
    }
    Async.whenComplete(
        scheduler.deps().raftKv().snapshot(context, ReadGuard.LEADER),
        (snapshot, failure) -> {
          RegionErrorException error = null;
          if (snapshot != null) {
            error = checkFlashback(snapshot);
            snapshot.close();
          } else if (Async.unwrap(failure) instanceof RegionErrorException e) {
            error = e;
          }
          if (error != null) {
            rejectWhileWaiting(error);
          }
        });
  }

  private void rejectWhileWaiting(RegionErrorException error) {
    if (claimed.compareAndSet(false, true)) {
      deadline.cancel();
      metrics.recordFinished(scheduler.deps().clock().monotonicNanos() - tracker.arrivedNanos());
      reply.complete(work.regionError(error.error()));
    }
  }

  private @Nullable RegionErrorException checkFlashback(RegionSnapshot snapshot) {
    long startTs = snapshot.flashbackStartTs();
    return startTs == 0 || work.isFlashback()
        ? null
        : RegionErrors.flashbackInProgress(snapshot.regionId(), startTs);
  }

  /** Runs on the thread that released the last latch needed. */
  private void onLatchesAcquired() {
    // Resuming on the event loop is cheap, since it is about to wake up anyway to send the previous
    // latch holder's response.
    dispatcher.resume(request, work.isShort(), this::begin);
  }

  private void begin(boolean inline) {
    if (!claimed.compareAndSet(false, true)) {
      releaseResources();
      return;
    }
    deadline.cancel();
    tracker.onDequeued();
    metrics.recordLatchWait(tracker.queuedNanos());
    takeSnapshot(inline);
  }

  private void takeSnapshot(boolean inline) {
    if (isExpired()) {
      fail(RegionErrors.deadlineExceeded());
      return;
    }
    CompletableFuture<RegionSnapshot> snapshot =
        scheduler.deps().raftKv().snapshot(context, ReadGuard.LEADER).toCompletableFuture();
    if (snapshot.isDone()) {
      prepare(snapshot, inline);
    } else {
      Async.whenComplete(
          snapshot, (_, _) -> dispatcher.resume(request, () -> prepare(snapshot, false)));
    }
  }

  private void prepare(CompletableFuture<RegionSnapshot> snapshotFuture, boolean inline) {
    RegionSnapshot snapshot;
    CompletionStage<?> ready;
    try {
      snapshot = snapshotFuture.join();
    } catch (CompletionException e) {
      metrics.recordSnapshotFailed();
      fail(Async.unwrap(e));
      return;
    }
    try {
      RegionErrorException flashbackError = checkFlashback(snapshot);
      if (flashbackError != null) {
        throw flashbackError;
      }
      ready = work.prepare(snapshot);
    } catch (RuntimeException | Error e) {
      snapshot.close();
      fail(e);
      return;
    }
    if (ready == null) {
      process(snapshot, inline);
    } else {
      CompletableFuture<?> future = ready.toCompletableFuture();
      runWhenDone(future, () -> processAfter(future, snapshot));
    }
  }

  private void processAfter(CompletableFuture<?> ready, RegionSnapshot snapshot) {
    try {
      ready.join();
    } catch (CompletionException e) {
      snapshot.close();
      fail(Async.unwrap(e));
      return;
    }
    process(snapshot, false);
  }

  /** Runs the step immediately if the stage is complete, or else on the pool once it is. */
  private void runWhenDone(CompletableFuture<?> stage, Runnable step) {
    if (stage.isDone()) {
      step.run();
    } else {
      Async.whenComplete(stage, (value, failure) -> dispatcher.resume(request, step));
    }
  }

  private void process(RegionSnapshot snapshot, boolean inline) {
    Processed<R> processed;
    try (snapshot) {
      if (isExpired()) {
        throw RegionErrors.deadlineExceeded();
      }
      if (!work.isLockMaintenance() && request.isBacklogged()) {
        throw RequestContext.backloggedError();
      }
      tracker.startProcessing();
      processed =
          inline ? CacheOnlyReads.call(() -> execute(snapshot, true)) : execute(snapshot, false);
      tracker.endProcessing(processed.result.modifies().isEmpty() ? 0 : keys);
      metrics.recordProcessed(tracker.processingNanos(), tracker.statistics());
    } catch (IncompleteReadException e) {
      restartOnPool();
      return;
    } catch (RuntimeException | Error e) {
      tracker.endProcessing(0);
      metrics.recordProcessingFailed();
      fail(e);
      return;
    }
    if (inline) {
      dispatcher.onInlineCompleted();
    }
    WriteResult<R> result = processed.result;
    LockWait wait = result.lockWait();
    if (wait != null) {
      work.waitForLock(wait, reply, () -> scheduler.resume(work, reply, request));
      releaseResources();
    } else if (processed.inMemory) {
      onApplied(result, null);
    } else {
      propose(result, processed.term, processed.locks);
    }
  }

  /**
   * Processes the command. The lock table is changed only after the last read, so an abandoned
   * attempt leaves it untouched.
   */
  private Processed<R> execute(RegionSnapshot region, boolean inline) {
    try (RequestSnapshot snapshot = RequestSnapshot.forCommand(region, inline, memory)) {
      LockTable locks = scheduler.deps().lockTables().of(context.proto(), snapshot);
      snapshot.setUnreplicatedLocks(locks.locks());
      WriteResult<R> result = work.process(snapshot, tracker.statistics(), memory);
      boolean inMemory =
          result.modifies().isEmpty()
              || locks.apply(result.modifies(), result.amendable(), snapshot);
      return new Processed<>(result, snapshot.term(), locks, inMemory);
    }
  }

  private void restartOnPool() {
    dispatcher.onInlineAbandoned();
    tracker.endProcessing(0);
    memory.close();
    dispatcher.resume(
        request,
        () -> {
          tracker.onReadStarted();
          takeSnapshot(false);
        });
  }

  private void propose(WriteResult<R> result, long term, LockTable locks) {
    WriteBatchData data =
        new WriteBatchData(result.modifies(), diskFull(), result.flags())
            .withOldValues(result.oldValues());
    metrics.recordWrite(result.modifies().size());
    CompletableFuture<Void> writeDone = new CompletableFuture<>();
    Runnable onProposed =
        result.amendable() && scheduler.pipelined()
            ? () -> respondEarly(result, writeDone)
            : () -> {};
    CompletableFuture<Applied> proposal =
        scheduler
            .deps()
            .raftKv()
            .propose(context.withTerm(term), data, onProposed)
            .toCompletableFuture();
    Async.whenComplete(
        proposal,
        (appliedEntry, failure) -> {
          if (failure == null) {
            locks.onReplicated(result.modifies());
            onApplied(result, appliedEntry.timeline());
          } else {
            onProposalFailed(result, Async.unwrap(failure));
          }
          writeDone.complete(null);
        });
  }

  private void respondEarly(WriteResult<R> result, CompletableFuture<Void> writeDone) {
    scheduler.pipelinedWrites().add(context.regionId(), writeDone);
    dispatcher.resume(request, () -> reply.complete(withDetails(result, null)));
  }

  /**
   * Handles a failed proposal. RaftKv reports a region error only if the write will not be applied,
   * or this store will not serve the region until its outcome is decided. After any other failure
   * the outcome is unknown, so the memory locks are kept, which ensures that no reader misses them.
   */
  private void onProposalFailed(WriteResult<R> result, Throwable failure) {
    if (failure instanceof RegionErrorException) {
      closeGuards(result.guards());
    }
    fail(failure);
  }

  private void onApplied(WriteResult<R> result, @Nullable WriteTimeline timeline) {
    closeGuards(result.guards());
    for (TxnOutcome outcome : result.statuses()) {
      scheduler.deps().statuses().recordCommit(outcome.startTs(), outcome.commitTs());
    }
    if (!result.released().isEmpty()) {
      scheduler.deps().locks().onReleased(result.released());
    }
    if (!result.acquired().isEmpty()) {
      scheduler.deps().locks().onAcquired(result.acquired());
    }
    Command<R> next = result.next();
    if (next != null && work instanceof CommandWork<R> command) {
      releaseResources();
      scheduler.resume(command.continuedBy(next), reply, request);
    } else {
      finish(withDetails(result, timeline), null);
    }
  }

  private R withDetails(WriteResult<R> result, @Nullable WriteTimeline timeline) {
    return work instanceof CommandWork<R>
        ? ExecDetails.attach(result.response(), tracker.writeDetails(timeline))
        : result.response();
  }

  private void fail(Throwable failure) {
    try {
      switch (scheduler.deps().raftKv().onReadFailure(context.regionId(), failure)) {
        case RegionErrorException e -> finish(work.regionError(e.error()), null);
        case RutileException e -> finish(work.errorResponse(e), null);
        default -> finish(null, failure);
      }
    } catch (RuntimeException | Error e) {
      finish(null, e);
    }
  }

  /** Ends the run, and responds unless a pipelined response was already sent. */
  private void finish(@Nullable R response, @Nullable Throwable failure) {
    releaseResources();
    metrics.recordFinished(scheduler.deps().clock().monotonicNanos() - tracker.arrivedNanos());
    if (failure != null) {
      reply.completeExceptionally(failure);
    } else {
      reply.complete(response);
    }
  }

  private void releaseResources() {
    memory.close();
    scheduler.admission().release(work.writeBytes());
    scheduler.latches().release(latches);
  }

  private boolean isExpired() {
    return context.isExpired(scheduler.deps().clock());
  }

  private DiskFull diskFull() {
    DiskFull allowed =
        switch (work.context().getDiskFullOpt()) {
          case AllowedOnAlreadyFull -> DiskFull.ALREADY_FULL;
          case AllowedOnAlmostFull -> DiskFull.ALMOST_FULL;
          case NotAllowedOnFull, UNRECOGNIZED -> DiskFull.NOT_ALLOWED;
        };
    return allowed == DiskFull.NOT_ALLOWED && work.isAllowedOnAlmostFullDisk()
        ? DiskFull.ALMOST_FULL
        : allowed;
  }

  private static void closeGuards(List<ConcurrencyManager.Guard> guards) {
    guards.forEach(ConcurrencyManager.Guard::close);
  }
}
