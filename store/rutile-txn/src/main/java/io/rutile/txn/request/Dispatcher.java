package io.rutile.txn.request;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CacheOnlyReads;
import io.rutile.engine.api.IncompleteReadException;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.txn.groups.ResourceGroups;
import io.rutile.txn.groups.TaskPriority;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.TaskPool;
import io.rutile.txn.pool.TaskSpec;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a request runs on the calling event loop or on a thread pool. Each dispatcher
 * serves one pool.
 *
 * <ul>
 *   <li><b>Inline</b>, on the event loop that decoded the request, if it is short and is neither
 *       low-priority nor background work. That saves one or two thread handoffs. An inline attempt
 *       may read {@linkplain CacheOnlyReads only from caches}. The attempt is abandoned, and the
 *       request restarts on the pool, if it needs to read a file, scans a few thousand entries, or
 *       needs too much {@link RequestMemory}.
 *   <li><b>On the pool</b> otherwise. Background work first waits for the background CPU quota, and
 *       is charged to it.
 * </ul>
 *
 * <p>Thread-safe and non-blocking.
 */
public final class Dispatcher {
  /** The maximum number of keys, rows or ranges in a request that counts as short. */
  public static final int MAX_SHORT_KEYS = Threshold.of(128);

  /** A step of a request; {@code inline} says whether it runs on an event loop. */
  @FunctionalInterface
  public interface Step {
    void run(boolean inline);
  }

  private final TaskPool pool;
  private final ResourceGroups groups;
  private final Clock clock;
  private final InlineBackoff backoff = new InlineBackoff();
  private final CompatCounter.Child completed;
  private final CompatCounter.Child abandoned;

  /**
   * @param name the pool's label in metrics
   */
  public Dispatcher(
      String name, TaskPool pool, ResourceGroups groups, Clock clock, MetricRegistry registry) {
    this.pool = pool;
    this.groups = groups;
    this.clock = clock;
    CompatCounter tasks =
        registry.counter(
            "rutile_inline_tasks_total",
            "Tasks that started on an event loop, by whether they completed there.",
            "pool",
            "result");
    completed = tasks.labels(name, "completed");
    abandoned = tasks.labels(name, "abandoned");
  }

  /**
   * Whether a KV scan with this unsigned limit counts as short. A longer scan gains more from
   * reading SST blocks in place, which only the pool may do, than from running inline.
   */
  public static boolean isShortScan(int limit) {
    return Integer.compareUnsigned(limit, MAX_SHORT_KEYS) <= 0;
  }

  public TaskPriority priorityOf(Context proto) {
    return groups.priorityOf(proto);
  }

  /** Creates a request's context and starts its deadline. Call it on the submitting thread. */
  public RequestContext accept(Context proto, TaskPriority priority) {
    return new RequestContext(
        RegionContext.withDeadline(proto, clock), priority, RequestScope.current());
  }

  /** Like {@link #accept(Context, TaskPriority)}, with a timeout in case the client sets none. */
  public RequestContext accept(Context proto, TaskPriority priority, Duration defaultTimeout) {
    RequestContext request = accept(proto, priority);
    return proto.getMaxExecutionDurationMs() > 0
        ? request
        : request.withDeadlineNanos(clock.monotonicNanos() + defaultTimeout.toNanos());
  }

  /**
   * Runs a request's first step: at once, or when the background quota allows.
   *
   * @return false if too much background work is waiting; the step will not run
   */
  public boolean admit(RequestContext request, Runnable step) {
    if (request.priority().background()) {
      return groups.quota().admit(step);
    }
    step.run();
    return true;
  }

  /**
   * Runs a step of an admitted request inline, or queues it on the pool. {@code isShort} may be
   * true only on the thread that submitted the request, or for background work, which never runs
   * inline.
   *
   * @return false if the pool is full; the step will not run
   */
  public boolean start(RequestContext request, boolean isShort, Step step) {
    return (isShort && mayRunInline(request) && tryInline(request, step))
        || pool.offer(
            request.priority().queue(), meterIfBackground(request, () -> step.run(false)));
  }

  /** Like {@link #start(RequestContext, boolean, Step)}, for a read. */
  public boolean start(RequestContext request, TaskSpec spec, boolean isShort, Step step) {
    return (isShort && mayRunInline(request) && tryInline(request, step))
        || pool.offer(spec, meterIfBackground(request, () -> step.run(false)));
  }

  /**
   * Resumes a request after a wait: on its client's event loop if it is short, and otherwise on the
   * pool. Never rejects it.
   */
  public void resume(RequestContext request, boolean isShort, Step step) {
    Runnable onEventLoop =
        () -> {
          if (!tryInline(request, step)) {
            resume(request, () -> step.run(false));
          }
        };
    if (!isShort || !mayRunInline(request) || !request.scope().resumeOnEventLoop(onEventLoop)) {
      resume(request, () -> step.run(false));
    }
  }

  /** Resumes a request on the pool. Never rejects it. */
  public void resume(RequestContext request, Runnable step) {
    pool.resume(request.priority().queue(), meterIfBackground(request, step));
  }

  /** Resumes a read on the pool. Never rejects it. */
  public void resume(RequestContext request, TaskSpec spec, Runnable step) {
    pool.resume(spec, meterIfBackground(request, step));
  }

  /**
   * A yield point, at which a running read may be suspended, restarted or cancelled.
   *
   * @return the monotonic time on entry
   * @throws IncompleteReadException if the read must restart
   * @throws RegionErrorException if the read is {@linkplain #cancellationError cancelled}
   */
  public long checkpoint(RequestContext request, boolean inline, RequestMemory memory) {
    long now = clock.monotonicNanos();
    boolean mayContinue = inline || pool.checkpoint(now, memory.reservedBytes());
    RegionErrorException cancellation = cancellationError(request);
    if (cancellation != null) {
      throw cancellation;
    }
    if (!mayContinue) {
      throw new IncompleteReadException();
    }
    return now;
  }

  private boolean tryInline(RequestContext request, Step step) {
    if (!request.scope().hasInlineBudget() || backoff.shouldSkip()) {
      return false;
    }
    long startNanos = clock.monotonicNanos();
    step.run(true);
    request.scope().chargeInline(clock.monotonicNanos() - startNanos);
    return true;
  }

  public void onInlineCompleted() {
    completed.increment();
    backoff.onCompleted();
  }

  public void onInlineAbandoned() {
    abandoned.increment();
    backoff.onAbandoned();
  }

  /**
   * Returns the error for a read that should stop because its deadline has passed, its client has
   * cancelled it, or the store is shutting down. Otherwise returns null.
   */
  public @Nullable RegionErrorException cancellationError(RequestContext request) {
    if (pool.isClosed()) {
      return RegionErrors.closing();
    }
    return request.region().isExpired(clock) || request.scope().isCancelled()
        ? RegionErrors.deadlineExceeded()
        : null;
  }

  public long estimatedWaitNanos() {
    return pool.estimatedWaitNanos();
  }

  public int threads() {
    return pool.threads();
  }

  private static boolean mayRunInline(RequestContext request) {
    return !request.priority().background() && request.priority().queue() != Priority.LOW;
  }

  private Runnable meterIfBackground(RequestContext request, Runnable task) {
    return request.priority().background()
        ? groups.quota().metered(task, pool::suspendedNanos)
        : task;
  }
}
