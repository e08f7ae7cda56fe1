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
 * Runs {@link Work}: one after the other where keys are shared, at the same time where not.
 *
 * <p>The way of a command: admission and latches on the calling thread; snapshot and {@code
 * process} in one task on the pool, or {@linkplain Dispatcher on the calling thread}; the proposal;
 * then, on the thread that completes it, memory locks are taken back, waiters for released locks
 * are found, latches are given back (which passes the next commands to their event loops or the
 * pool) and the reply completes. The snapshot's term is fixed in the proposal, so that a change of
 * leader in between fails it.
 *
 * <p>All runs that one request needs, because it goes on in batches or had to wait for a lock, have
 * its one deadline. Who waits for latches when it comes is answered then, and so is who waits in a
 * region that takes no writes.
 *
 * <p>Threads: any may schedule; nothing blocks.
 */
public final class TxnScheduler {
  /**
   * What a scheduler works with.
   *
   * @param locks hears of locks that come and go
   * @param statuses is told which transactions were committed
   * @param memory limits what commands read
   */
  public record Parts(
      RaftKv raftKv,
      Dispatcher dispatcher,
      Clock clock,
      Timers timers,
      FlowControl flow,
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

  private final Parts parts;
  private final Latches latches;
  private final BatchLanes lanes = new BatchLanes();
  private final AdmissionControl admission;
  private final EarlyAnswers early = new EarlyAnswers();
  private volatile boolean pipelined;

  public TxnScheduler(Parts parts, Limits limits) {
    this.parts = parts;
    this.latches = new Latches(limits.latchSlots());
    this.admission =
        new AdmissionControl(parts.flow(), limits.pendingWriteThreshold(), limits.memoryQuota());
  }

  /** Changes the limits that can change online. */
  public void setLimits(long pendingWriteThreshold, long memoryQuota) {
    admission.setLimits(pendingWriteThreshold, memoryQuota);
  }

  /**
   * Says whether commands whose writes are {@link WriteResult#amendable} are answered once they are
   * proposed. Their latches are held until the write is applied or lost all the same.
   */
  public void setPipelined(boolean answersEarly) {
    pipelined = answersEarly;
  }

  boolean pipelined() {
    return pipelined;
  }

  EarlyAnswers early() {
    return early;
  }

  /**
   * Completes when every write of the region that was answered so far can be read: for those who
   * look at locks without latches.
   */
  public CompletionStage<Void> answeredWrites(long regionId) {
    return early.settled(regionId);
  }

  /** Bytes of writes that are under way. */
  public long pendingWriteBytes() {
    return admission.pendingWriteBytes();
  }

  /** Memory that writes under way take. */
  public long memoryBytes() {
    return admission.memoryBytes();
  }

  /** What they may take. */
  public long memoryQuota() {
    return admission.memoryQuota();
  }

  /** Commands that are under way. */
  public long runningCommands() {
    return admission.running();
  }

  public <R extends Message> CompletionStage<R> schedule(Work<R> work) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    RequestContext request = parts.dispatcher().accept(work.context(), priorityOf(work));
    if (!parts.dispatcher().admit(request, () -> begin(work, reply, request))) {
      reply.complete(work.regionError(tooBusy(work.tag()).error()));
    }
    return reply;
  }

  private <R extends Message> void begin(
      Work<R> work, CompletableFuture<R> reply, RequestContext request) {
    RegionErrorException busy =
        enter(work.tag(), work.context(), work.writeBytes(), work.isSystem());
    if (busy == null) {
      new CommandRun<>(this, work, reply, request).start(false);
    } else {
      reply.complete(work.regionError(busy.error()));
    }
  }

  private TaskPriority priorityOf(Work<?> work) {
    return work.isSystem() ? TaskPriority.SYSTEM : parts.dispatcher().priorityOf(work.context());
  }

  /**
   * Counts a write that needs nothing else of the scheduler among its own.
   *
   * @return why it has to be refused, or null: then {@link #leave} must follow with the same bytes
   */
  public @Nullable RegionErrorException enter(String tag, Context context, long bytes) {
    return enter(tag, context, bytes, false);
  }

  public void leave(long bytes) {
    admission.leave(bytes);
  }

  private @Nullable RegionErrorException enter(
      String tag, Context context, long bytes, boolean system) {
    if (admission.enter(bytes, system || context.getPriority() == CommandPri.High)) {
      return null;
    }
    return tooBusy(tag);
  }

  private RegionErrorException tooBusy(String tag) {
    parts.metrics().tooBusy(tag);
    return RegionErrors.serverIsBusy("scheduler is busy");
  }

  /** Runs work that follows from work admitted before; it is not refused for lack of room. */
  <R extends Message> void resume(
      Work<R> work, CompletableFuture<R> reply, RequestContext request) {
    admission.enter(work.writeBytes(), true);
    new CommandRun<>(this, work, reply, request.withPriority(priorityOf(work))).start(true);
  }

  Parts parts() {
    return parts;
  }

  Latches latches() {
    return latches;
  }

  List<byte[]> withLane(Work<?> work, List<byte[]> latchKeys) {
    return lanes.withLane(work, latchKeys, parts.dispatcher().threads());
  }

  AdmissionControl admission() {
    return admission;
  }
}
