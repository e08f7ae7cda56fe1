package io.rutile.txn.scheduler;

import com.google.protobuf.Message;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.kvrpcpb.CommandPri;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.txn.command.WriteResult;
import io.rutile.txn.groups.TaskPriority;
import io.rutile.txn.latch.Latches;
import io.rutile.txn.locktable.LockTables;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestContext;
import io.rutile.txn.usage.Trackers;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The transaction scheduler. Runs {@link Work} serially where keys overlap, and concurrently
 * otherwise.
 *
 * <p>A command is admitted and acquires its latches on the calling thread, unless the background
 * quota delays it. It takes its snapshot and is processed in one task on the pool, or {@linkplain
 * Dispatcher on the calling thread}, and is then proposed. The thread that completes the proposal
 * releases the memory locks, wakes lock waiters, releases the latches (which dispatches the next
 * commands) and responds. The proposal carries the snapshot's term, so a leader change in between
 * fails it.
 *
 * <p>A request may need several {@linkplain CommandRun executions}, because it works in batches or
 * waits for a lock. All of them share one deadline. A command that is waiting for latches fails at
 * its deadline, or as soon as its region is found not to accept writes.
 *
 * <p>Thread-safe and non-blocking.
 */
public final class TxnScheduler {
  /**
   * The scheduler's dependencies.
   *
   * @param locks notified of acquired and released locks
   * @param statuses records committed transactions
   * @param memory limits what commands read
   */
  public record Dependencies(
      RaftKv raftKv,
      Dispatcher dispatcher,
      Clock clock,
      Timers timers,
      EngineFlowControl flow,
      LockEvents locks,
      LockTables lockTables,
      TxnStatusCache statuses,
      SchedulerMetrics metrics,
      Trackers trackers,
      MemoryQuota memory) {}

  /**
   * Limits ({@code storage.scheduler-concurrency}, {@code
   * storage.scheduler-pending-write-threshold}, {@code storage.memory-quota}).
   */
  public record Limits(int latchSlots, long pendingWriteThreshold, long memoryQuota) {}

  private final Dependencies deps;
  private final Latches latches;
  private final BatchLanes lanes = new BatchLanes();
  private final AdmissionControl admission;
  private final PipelinedWriteTracker pipelinedWrites = new PipelinedWriteTracker();
  private volatile boolean pipelined;

  public TxnScheduler(Dependencies deps, Limits limits) {
    this.deps = deps;
    this.latches = new Latches(limits.latchSlots());
    this.admission =
        new AdmissionControl(deps.flow(), limits.pendingWriteThreshold(), limits.memoryQuota());
  }

  public void setLimits(long pendingWriteThreshold, long memoryQuota) {
    admission.setLimits(pendingWriteThreshold, memoryQuota);
  }

  /**
   * Sets whether commands whose writes are safe to lose ({@link WriteResult#amendable}) respond as
   * soon as the write is proposed. Their latches are still held until the write is applied or lost.
   */
  public void setPipelined(boolean enabled) {
    pipelined = enabled;
  }

  boolean pipelined() {
    return pipelined;
  }

  PipelinedWriteTracker pipelinedWrites() {
    return pipelinedWrites;
  }

  /**
   * Completes when all of the region's writes that have been acknowledged so far are readable. Used
   * by readers that list locks without latches.
   */
  public CompletionStage<Void> awaitPipelinedWrites(long regionId) {
    return pipelinedWrites.whenAllDone(regionId);
  }

  /** The size of the writes in flight. */
  public long pendingWriteBytes() {
    return admission.pendingWriteBytes();
  }

  /** The memory held by writes in flight. */
  public long memoryBytes() {
    return admission.memoryBytes();
  }

  /** The limit of {@link #memoryBytes}. */
  public long memoryQuota() {
    return admission.memoryQuota();
  }

  /** The number of commands in flight. */
  public long runningCommands() {
    return admission.running();
  }

  public <R extends Message> CompletionStage<R> schedule(Work<R> work) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    RequestContext request = deps.dispatcher().accept(work.context(), priorityOf(work));
    if (!deps.dispatcher().admit(request, () -> begin(work, reply, request))) {
      reply.complete(work.regionError(tooBusy(work.tag()).error()));
    }
    return reply;
  }

  private <R extends Message> void begin(
      Work<R> work, CompletableFuture<R> reply, RequestContext request) {
    RegionErrorException busy =
        tryAdmit(work.tag(), work.context(), work.writeBytes(), work.isSystem());
    if (busy == null) {
      new CommandRun<>(this, work, reply, request).start(false);
    } else {
      reply.complete(work.regionError(busy.error()));
    }
  }

  private TaskPriority priorityOf(Work<?> work) {
    return work.isSystem() ? TaskPriority.SYSTEM : deps.dispatcher().priorityOf(work.context());
  }

  /**
   * Applies admission control to a write that bypasses the rest of the scheduler.
   *
   * @return the error if it is rejected; otherwise null, and {@link #release} must follow with the
   *     same bytes
   */
  public @Nullable RegionErrorException tryAdmit(String tag, Context context, long bytes) {
    return tryAdmit(tag, context, bytes, false);
  }

  public void release(long bytes) {
    admission.release(bytes);
  }

  private @Nullable RegionErrorException tryAdmit(
      String tag, Context context, long bytes, boolean system) {
    if (admission.tryAcquire(bytes, system || context.getPriority() == CommandPri.High)) {
      return null;
    }
    return tooBusy(tag);
  }

  private RegionErrorException tooBusy(String tag) {
    deps.metrics().recordTooBusy(tag);
    return RegionErrors.serverIsBusy("scheduler is busy");
  }

  /** Runs the continuation of admitted work, which admission control never rejects. */
  <R extends Message> void resume(
      Work<R> work, CompletableFuture<R> reply, RequestContext request) {
    admission.tryAcquire(work.writeBytes(), true);
    new CommandRun<>(this, work, reply, request.withPriority(priorityOf(work))).start(true);
  }

  Dependencies deps() {
    return deps;
  }

  Latches latches() {
    return latches;
  }

  List<byte[]> withLane(Work<?> work, List<byte[]> latchKeys) {
    return lanes.withLane(work, latchKeys, deps.dispatcher().threads());
  }

  AdmissionControl admission() {
    return admission;
  }
}
