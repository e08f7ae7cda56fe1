package io.rutile.txn.read;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionGate;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.groups.ResourceGroups;
import io.rutile.txn.groups.Turn;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs reads on the read pool. While the leader's lease is valid the whole read is one task on one
 * thread: checks before the snapshot, the snapshot, the read, the response. When the snapshot has
 * to be waited for (read index, a follower that lags), the thread goes on with other tasks and the
 * read resumes as a task of its own.
 *
 * <p>A short read first tries to run {@linkplain InlineReads inline}, on the calling thread. While
 * background work is paced, a read on the pool has a {@link WorkBudget} too, and starts again as
 * background work if it exceeds it.
 *
 * <p>A read ends early, in the midst of its loops, when its deadline has passed, when its client is
 * gone ({@link Asker}), and when the store stops.
 *
 * <p>Threads: any may start reads; responses complete on the pool's threads, those of inline reads
 * and refusals for lack of room on the calling thread.
 */
public final class ReadExecutor {
  private static final int[] NONE = {};
  private static final String BUSY = "scheduler is busy";
  private static final String BACKLOGGED =
      "unread responses exceed this connection's share of server.grpc-memory-pool-quota";
  private static final long DEFAULT_DEADLINE_NANOS = TimeUnit.HOURS.toNanos(24);

  private final RegionGate gate;
  private final TaskPool pool;
  private final TaskPool metered;
  private final ResourceGroups groups;
  private final Clock clock;
  private final MemoryQuota memory;
  private final InlineReads inline;

  /**
   * @param groups tell whose reads run first
   * @param memory limits what all responses hold together
   */
  public ReadExecutor(
      RegionGate gate,
      TaskPool pool,
      ResourceGroups groups,
      Clock clock,
      MemoryQuota memory,
      InlineReads inline) {
    this.gate = gate;
    this.pool = pool;
    this.metered = groups.metered(pool);
    this.groups = groups;
    this.clock = clock;
    this.memory = memory;
    this.inline = inline;
  }

  /** The request's region context with its deadline set by this machine's clock. */
  public static RegionContext withDeadline(Context context, Clock clock) {
    long millis = context.getMaxExecutionDurationMs();
    long nanos =
        millis == 0 || millis < 0 || millis > TimeUnit.NANOSECONDS.toMillis(DEFAULT_DEADLINE_NANOS)
            ? DEFAULT_DEADLINE_NANOS
            : TimeUnit.MILLISECONDS.toNanos(millis);
    return RegionContext.of(context).withDeadlineNanos(clock.monotonicNanos() + nanos);
  }

  /** Whether the deadline of {@code context} has passed. */
  public static boolean expired(RegionContext context, Clock clock) {
    return context.deadlineNanos() != Long.MAX_VALUE
        && clock.monotonicNanos() - context.deadlineNanos() >= 0;
  }

  /**
   * Takes the outcomes of reads that were handed over together. Called by one thread at a time,
   * which need not be always the same.
   */
  public interface Sink<R> {
    /** The read of that position is answered. */
    void answered(int index, R response);

    /** The read of that position failed because this store is broken. */
    void broken(int index, Throwable cause);

    /** No further outcome comes for a while, or at all: what came so far can be handed on. */
    void settled();
  }

  public <R> CompletionStage<R> execute(Read<R> read) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    executeAll(
        List.of(read),
        new Sink<>() {
          @Override
          public void answered(int index, R response) {
            reply.complete(response);
          }

          @Override
          public void broken(int index, Throwable cause) {
            reply.completeExceptionally(cause);
          }

          @Override
          public void settled() {
            // There was but one.
          }
        });
    return reply;
  }

  /**
   * Runs reads that ask the same region in the same way, on one snapshot in one task. {@code sink}
   * gets the outcome of each read exactly once.
   */
  public <R> void executeAll(List<Read<R>> reads, Sink<R> sink) {
    Context context = reads.getFirst().context();
    RegionContext regionContext = withDeadline(context, clock);
    Turn turn = groups.turn(context);
    Group<R> group = new Group<>(gate, reads, sink, Asker.current(), turn.priority());
    RegionErrorException busy = refusal(context);
    if (busy != null) {
      group.failAll(busy);
    } else if (inline.admits(reads, turn, group.asker)) {
      runInline(group, regionContext);
    } else if (turn.background()) {
      enterBackground(group, regionContext);
    } else {
      enter(group, regionContext, pool);
    }
  }

  /** When the context's requests are to run, among all others. */
  public Turn turn(Context context) {
    return groups.turn(context);
  }

  private <R> void runInline(Group<R> group, RegionContext context) {
    long began = clock.monotonicNanos();
    CompletableFuture<RegionSnapshot> snapshot = prepare(group, context, pool);
    if (snapshot != null) {
      finish(group, context, snapshot, true);
      if (group.isEmpty()) {
        inline.onCompleted();
      } else {
        inline.onAbandoned();
        enter(group, context, pool);
      }
    }
    group.asker.chargeInline(clock.monotonicNanos() - began);
  }

  private <R> void enterBackground(Group<R> group, RegionContext context) {
    group.background = true;
    if (!groups.admit(() -> enter(group, context, metered))) {
      group.failAll(RegionErrors.serverIsBusy(BUSY));
    }
  }

  private <R> void enter(Group<R> group, RegionContext context, TaskPool pool) {
    if (!pool.offer(group.priority, () -> start(group, context, pool))) {
      group.failAll(RegionErrors.serverIsBusy(BUSY));
    }
  }

  private @Nullable RegionErrorException refusal(Context context) {
    if (memory.isUsedUp()) {
      return RegionErrors.serverIsBusy(memory.refusal());
    }
    int thresholdMillis = context.getBusyThresholdMs();
    if (thresholdMillis == 0) {
      return null;
    }
    long waitMillis = TimeUnit.NANOSECONDS.toMillis(pool.estimatedWaitNanos());
    if (waitMillis <= Integer.toUnsignedLong(thresholdMillis)) {
      return null;
    }
    return RegionErrors.serverIsBusy(
        ServerIsBusy.newBuilder()
            .setReason("estimated wait time exceeds threshold")
            .setEstimatedWaitMs((int) Math.min(waitMillis, Integer.MAX_VALUE))
            .build());
  }

  private <R> void start(Group<R> group, RegionContext context, TaskPool pool) {
    if (uselessness(group, context) == null) {
      group.first().awaitRoom();
    }
    CompletableFuture<RegionSnapshot> snapshot = prepare(group, context, pool);
    if (snapshot != null) {
      finish(group, context, snapshot, false);
    }
  }

  /**
   * Runs the checks and asks for the snapshot. Returns null if nothing is left for this thread: the
   * reads were refused, or will resume on the pool when the snapshot arrives.
   */
  private <R> @Nullable CompletableFuture<RegionSnapshot> prepare(
      Group<R> group, RegionContext context, TaskPool pool) {
    RegionErrorException useless = uselessness(group, context);
    if (useless != null) {
      group.failAll(useless);
      return null;
    }
    group.beforeSnapshot();
    if (group.isEmpty()) {
      return null;
    }
    CompletableFuture<RegionSnapshot> snapshot =
        gate.snapshot(context, group.first().guard()).toCompletableFuture();
    if (snapshot.isDone()) {
      return snapshot;
    }
    group.settled();
    Async.whenComplete(
        snapshot,
        (taken, failure) ->
            pool.resume(group.priority, () -> finish(group, context, snapshot, false)));
    return null;
  }

  private <R> void finish(
      Group<R> group,
      RegionContext context,
      CompletableFuture<RegionSnapshot> taken,
      boolean cacheOnly) {
    try (RegionSnapshot snapshot = taken.join();
        RequestMemory gathered = new RequestMemory(memory)) {
      RegionErrorException useless = uselessness(group, context);
      if (useless != null) {
        group.failAll(useless);
      } else {
        Runnable check = () -> check(group, context);
        group.read(
            snapshot,
            gathered,
            cacheOnly || mayBePaced(group) ? new WorkBudget(check) : check,
            cacheOnly);
      }
    } catch (CompletionException e) {
      group.failAll(cause(e));
    }
    if (!cacheOnly && !group.isEmpty()) {
      enterBackground(group, context);
    }
  }

  private boolean mayBePaced(Group<?> group) {
    return groups.quota().isPaced() && !group.background && group.priority != Priority.HIGH;
  }

  private void check(Group<?> group, RegionContext context) {
    RegionErrorException useless = uselessness(group, context);
    if (useless != null) {
      throw useless;
    }
  }

  /** Why nobody has any use for answers now, null when somebody has. */
  private @Nullable RegionErrorException uselessness(Group<?> group, RegionContext context) {
    if (pool.closed()) {
      return RegionErrors.closing();
    }
    return expired(context, clock) || group.asker.isGone() ? RegionErrors.deadlineExceeded() : null;
  }

  /** The failure inside the wrapping that stages add. */
  public static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  /** The reads of one task that are not answered yet. Owned by the thread that runs the task. */
  private static final class Group<R> {
    private final RegionGate gate;
    private final List<Read<R>> reads;
    private final Sink<R> sink;
    private final Asker asker;
    private final Priority priority;
    private boolean background;

    /** Positions of the reads that are open, in order. */
    private int[] open;

    Group(RegionGate gate, List<Read<R>> reads, Sink<R> sink, Asker asker, Priority priority) {
      this.priority = priority;
      this.gate = gate;
      this.reads = reads;
      this.sink = sink;
      this.asker = asker;
      this.open = new int[reads.size()];
      for (int i = 0; i < open.length; i++) {
        open[i] = i;
      }
    }

    boolean isEmpty() {
      return open.length == 0;
    }

    Read<R> first() {
      return reads.get(open[0]);
    }

    void beforeSnapshot() {
      int kept = 0;
      for (int index : open) {
        try {
          reads.get(index).beforeSnapshot();
          open[kept++] = index;
        } catch (RuntimeException | Error e) {
          refuse(index, e);
        }
      }
      if (kept < open.length) {
        open = Arrays.copyOf(open, kept);
        if (kept == 0) {
          sink.settled();
        }
      }
    }

    /** Answers all reads, or leaves them open from the first one that is abandoned. */
    void read(RegionSnapshot taken, RequestMemory memory, Runnable check, boolean cacheOnly) {
      PrefetchedSnapshot prefetched = cacheOnly ? null : prefetch(taken);
      RegionSnapshot snapshot = prefetched == null ? new WatchedSnapshot(taken, check) : prefetched;
      for (int position = 0; position < open.length; position++) {
        int index = open[position];
        if (asker.isBacklogged()) {
          leaveOpen(position);
          failAll(RegionErrors.serverIsBusy(BACKLOGGED));
          return;
        }
        R response;
        try {
          if (prefetched != null) {
            prefetched.moveTo(position);
          }
          Read<R> read = reads.get(index);
          response =
              cacheOnly
                  ? CacheOnlyReads.call(() -> read.read(snapshot, memory))
                  : read.read(snapshot, memory);
        } catch (RuntimeException | Error e) {
          if (e instanceof IncompleteReadException || isSpent(check)) {
            leaveOpen(position);
            return;
          }
          memory.close();
          refuse(index, gate.onReadFailure(taken.regionId(), e));
          sink.settled();
          continue;
        }
        if (isSpent(check)) {
          leaveOpen(position);
          return;
        }
        // The writer accounts for a large response from here on, so the next read starts at zero.
        boolean large = memory.isLarge();
        if (large) {
          memory.close();
        }
        sink.answered(index, response);
        if (large) {
          sink.settled();
        }
      }
      end();
    }

    private static boolean isSpent(Runnable check) {
      return check instanceof WorkBudget budget && budget.isSpent();
    }

    private void leaveOpen(int position) {
      open = Arrays.copyOfRange(open, position, open.length);
      sink.settled();
    }

    /**
     * Looks the keys of all reads up together when there are several in one family and all in the
     * region; otherwise, or when that fails, each read finds its own value or its own error.
     */
    private @Nullable PrefetchedSnapshot prefetch(RegionSnapshot snapshot) {
      if (open.length < 2) {
        return null;
      }
      List<byte[]> keys = new ArrayList<>(open.length);
      Cf cf = null;
      for (int index : open) {
        Read.PointKey point = reads.get(index).pointKey();
        if (point == null
            || (cf != null && cf != point.cf())
            || !Bytes.inRange(point.key(), snapshot.startKey(), snapshot.endKey())) {
          return null;
        }
        cf = point.cf();
        keys.add(point.key());
      }
      try {
        return cf == null ? null : new PrefetchedSnapshot(snapshot, cf, keys);
      } catch (RutileException e) {
        return null;
      }
    }

    /** What was answered so far need not wait for the rest. */
    void settled() {
      sink.settled();
    }

    void failAll(Throwable failure) {
      for (int index : open) {
        refuse(index, failure);
      }
      end();
    }

    private void end() {
      open = NONE;
      sink.settled();
    }

    private void refuse(int index, Throwable failure) {
      Read<R> read = reads.get(index);
      R response;
      try {
        switch (failure) {
          case RegionErrorException e -> response = read.regionError(e.error());
          case RutileException e -> response = read.refused(e);
          default -> {
            sink.broken(index, failure);
            return;
          }
        }
      } catch (RuntimeException | Error e) {
        sink.broken(index, e);
        return;
      }
      sink.answered(index, response);
    }
  }
}
