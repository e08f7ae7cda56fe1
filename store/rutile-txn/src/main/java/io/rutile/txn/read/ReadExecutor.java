package io.rutile.txn.read;

import io.rutile.base.error.Async;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.groups.TaskPriority;
import io.rutile.txn.pool.TaskSpec;
import io.rutile.txn.request.Dispatcher;
import io.rutile.txn.request.RequestContext;
import io.rutile.txn.request.RequestMemory;
import io.rutile.txn.request.RequestSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs reads, either inline on the calling thread or on the read pool, as the {@link Dispatcher}
 * decides. Under the leader's lease, a read runs on one thread from start to finish: its checks,
 * the snapshot, the read and the response. If it must wait for the snapshot (for a read index, or
 * on a lagging follower), it frees the thread and resumes on the pool.
 *
 * <p>A read restarts from its checks, with a new snapshot, if an inline attempt is abandoned or if
 * the pool has no room to suspend it.
 *
 * <p>Threads: any thread may start reads. A response completes on the thread that ran or rejected
 * the read.
 */
public final class ReadExecutor {
  private static final String BUSY = "scheduler is busy";

  private final RaftKv raftKv;
  private final Dispatcher dispatcher;
  private final TaskSpec.Kind kind;
  private final MemoryQuota memory;

  /**
   * @param kind how long its reads are expected to run
   * @param memory limits the total size of responses
   */
  public ReadExecutor(
      RaftKv raftKv, Dispatcher dispatcher, TaskSpec.Kind kind, MemoryQuota memory) {
    this.raftKv = raftKv;
    this.dispatcher = dispatcher;
    this.kind = kind;
    this.memory = memory;
  }

  /**
   * Receives the outcomes of reads that were submitted together. Called by one thread at a time,
   * not always the same one.
   */
  public interface Sink<R> {
    void onResponse(int index, R response);

    /** The read at {@code index} failed with an internal error. */
    void onFailure(int index, Throwable cause);

    /** Sends the outcomes received so far, since no more will arrive soon. */
    void flush();
  }

  public <R> CompletionStage<R> execute(Read<R> read) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    executeAll(
        List.of(read),
        new Sink<>() {
          @Override
          public void onResponse(int index, R response) {
            reply.complete(response);
          }

          @Override
          public void onFailure(int index, Throwable cause) {
            reply.completeExceptionally(cause);
          }

          @Override
          public void flush() {
            // Nothing to flush for a single read.
          }
        });
    return reply;
  }

  /**
   * Runs reads with the same region and options on one snapshot, in one task. {@code sink} gets the
   * outcome of each read exactly once.
   */
  public <R> void executeAll(List<Read<R>> reads, Sink<R> sink) {
    Context context = reads.getFirst().context();
    ReadGroup<R> group = new ReadGroup<>(raftKv, reads, sink);
    RegionErrorException busy = checkBusy(context);
    if (busy != null) {
      group.failAll(busy);
      return;
    }
    TaskPriority priority = priorityOf(context);
    Duration timeout = group.first().defaultTimeout();
    RequestContext request =
        timeout == null
            ? dispatcher.accept(context, priority)
            : dispatcher.accept(context, priority, timeout);
    TaskSpec spec =
        new TaskSpec(
            priority.queue(),
            priority.share(),
            kind,
            group.first().statement(),
            () -> dispatcher.cancellationError(request) != null,
            false);
    admit(group, request, spec, group.isShort());
  }

  public TaskPriority priorityOf(Context context) {
    return dispatcher.priorityOf(context);
  }

  private void admit(ReadGroup<?> group, RequestContext request, TaskSpec spec, boolean isShort) {
    Runnable start =
        () -> {
          if (!dispatcher.start(
              request, spec, isShort, inline -> run(group, request, spec, inline))) {
            group.failAll(RegionErrors.serverIsBusy(BUSY));
          }
        };
    if (!dispatcher.admit(request, start)) {
      group.failAll(RegionErrors.serverIsBusy(BUSY));
    }
  }

  private @Nullable RegionErrorException checkBusy(Context context) {
    if (memory.isExhausted()) {
      return RegionErrors.serverIsBusy(memory.quotaExceededMessage());
    }
    int thresholdMillis = context.getBusyThresholdMs();
    if (thresholdMillis == 0) {
      return null;
    }
    long waitMillis = TimeUnit.NANOSECONDS.toMillis(dispatcher.estimatedWaitNanos());
    if (waitMillis <= Integer.toUnsignedLong(thresholdMillis)) {
      return null;
    }
    return RegionErrors.serverIsBusy(
        ServerIsBusy.newBuilder()
            .setReason("estimated wait time exceeds threshold")
            .setEstimatedWaitMs((int) Math.min(waitMillis, Integer.MAX_VALUE))
            .build());
  }

  private void run(ReadGroup<?> group, RequestContext request, TaskSpec spec, boolean inline) {
    if (failIfCancelled(group, request)) {
      return;
    }
    group.beforeSnapshot();
    if (group.isEmpty()) {
      return;
    }
    CompletableFuture<RegionSnapshot> snapshot =
        raftKv.snapshot(request.region(), group.first().guard()).toCompletableFuture();
    if (snapshot.isDone()) {
      read(group, request, spec, snapshot, inline);
    } else {
      group.flush();
      Async.whenComplete(
          snapshot,
          (_, _) ->
              dispatcher.resume(request, spec, () -> read(group, request, spec, snapshot, false)));
    }
  }

  private void read(
      ReadGroup<?> group,
      RequestContext request,
      TaskSpec spec,
      CompletableFuture<RegionSnapshot> snapshotFuture,
      boolean inline) {
    try (RegionSnapshot region = snapshotFuture.join();
        RequestMemory responseMemory = new RequestMemory(memory);
        RequestSnapshot snapshot =
            RequestSnapshot.forRead(
                region, inline, () -> dispatcher.checkpoint(request, inline, responseMemory))) {
      if (!failIfCancelled(group, request)) {
        group.read(request, snapshot, responseMemory, inline);
      }
    } catch (CompletionException e) {
      group.failAll(Async.unwrap(e));
    }
    if (inline && group.isEmpty()) {
      dispatcher.onInlineCompleted();
    } else if (inline) {
      dispatcher.onInlineAbandoned();
      admit(group, request, spec, false);
    } else if (!group.isEmpty()) {
      admit(group, request, spec.restarted(), false);
    }
  }

  private boolean failIfCancelled(ReadGroup<?> group, RequestContext request) {
    RegionErrorException cancellation = dispatcher.cancellationError(request);
    if (cancellation != null) {
      group.failAll(cancellation);
    }
    return cancellation != null;
  }
}
