package io.rutile.txn.request;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the requests of one call share: the state of the client's call, and a budget for inline
 * work. A request that is submitted outside a scope runs on a pool, and is never cancelled.
 *
 * <p>The inline budget is owned by the submitting thread.
 */
public final class RequestScope {
  /**
   * Inline work per call and pass of the event loop. It bounds the delay to the loop's other
   * connections, such as those for Raft and liveness.
   */
  private static final long INLINE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Renewing the budget takes a task, which is not worth it for less than this. */
  private static final long RENEWAL_NANOS = INLINE_NANOS / 8;

  private static final ScopedValue<RequestScope> CURRENT = ScopedValue.newInstance();
  private static final RequestScope NONE = new RequestScope(() -> false, () -> false, null);

  private final BooleanSupplier cancelled;
  private final BooleanSupplier backlogged;
  private final @Nullable Executor eventLoop;
  private long inlineNanos;
  private boolean renewing;

  /** The scope of a stream. See {@link #run} for the parameters. */
  public RequestScope(
      BooleanSupplier cancelled, BooleanSupplier backlogged, @Nullable Executor eventLoop) {
    this.cancelled = cancelled;
    this.backlogged = backlogged;
    this.eventLoop = eventLoop;
    this.inlineNanos = eventLoop == null ? 0 : INLINE_NANOS;
  }

  /**
   * Submits requests for one client.
   *
   * @param cancelled whether the client has stopped waiting; called often, by any thread
   * @param backlogged whether it has so many unread responses that its requests are refused;
   *     likewise
   * @param eventLoop the calling thread, on which short requests may run, and resume after a wait;
   *     null if all must run on the pools
   */
  public static void run(
      BooleanSupplier cancelled,
      BooleanSupplier backlogged,
      @Nullable Executor eventLoop,
      Runnable requests) {
    ScopedValue.where(CURRENT, new RequestScope(cancelled, backlogged, eventLoop)).run(requests);
  }

  /**
   * Submits the requests of a stream's next message. One read from a busy connection brings
   * hundreds of messages, so they share the budget until the event loop has served its other
   * connections.
   */
  public void submit(Runnable requests) {
    ScopedValue.where(CURRENT, this).run(requests);
    if (eventLoop != null && !renewing && INLINE_NANOS - inlineNanos >= RENEWAL_NANOS) {
      renewing = true;
      eventLoop.execute(this::renew);
    }
  }

  private void renew() {
    renewing = false;
    inlineNanos = INLINE_NANOS;
  }

  static RequestScope current() {
    return CURRENT.orElse(NONE);
  }

  /** Runs a task on the client's event loop, in a new scope; false if there is no event loop. */
  boolean resumeOnEventLoop(Runnable task) {
    if (eventLoop == null) {
      return false;
    }
    try {
      eventLoop.execute(() -> run(cancelled, backlogged, eventLoop, task));
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  boolean isCancelled() {
    return cancelled.getAsBoolean();
  }

  boolean isBacklogged() {
    return backlogged.getAsBoolean();
  }

  boolean hasInlineBudget() {
    return inlineNanos > 0;
  }

  void chargeInline(long nanos) {
    inlineNanos -= nanos;
  }
}
