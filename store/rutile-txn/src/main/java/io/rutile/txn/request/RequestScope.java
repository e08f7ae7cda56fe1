package io.rutile.txn.request;

import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state shared by the requests of one client message: whether the client's call is cancelled or
 * backlogged, and the event loop that may run the requests inline. A request that is submitted
 * outside a scope runs on a pool, and is never cancelled.
 *
 * <p>Only the event loop's thread may use the time budget for inline execution.
 */
public final class RequestScope {

  private static final ScopedValue<RequestScope> CURRENT = ScopedValue.newInstance();
  private static final RequestScope NONE = new RequestScope(() -> false, () -> false, null);

  private final BooleanSupplier cancelled;
  private final BooleanSupplier backlogged;
  private final @Nullable InlineLoop eventLoop;

  private RequestScope(
      BooleanSupplier cancelled, BooleanSupplier backlogged, @Nullable InlineLoop eventLoop) {
    this.cancelled = cancelled;
    this.backlogged = backlogged;
    this.eventLoop = eventLoop;
  }

  /**
   * Runs {@code requests}, which submits one client's requests, in a new scope.
   *
   * @param cancelled whether the client has stopped waiting; called often, by any thread
   * @param backlogged whether the client has so many unread responses that its requests are
   *     rejected; called often, by any thread
   * @param eventLoop the calling event loop, on which short requests may run, and resume after a
   *     wait; null if all requests must run on the pools
   */
  public static void run(
      BooleanSupplier cancelled,
      BooleanSupplier backlogged,
      @Nullable InlineLoop eventLoop,
      Runnable requests) {
    ScopedValue.where(CURRENT, new RequestScope(cancelled, backlogged, eventLoop)).run(requests);
  }

  static RequestScope current() {
    return CURRENT.orElse(NONE);
  }

  /**
   * Runs a task in this scope on the client's event loop. Returns false if there is no such loop,
   * or it has shut down.
   */
  boolean resumeOnEventLoop(Runnable task) {
    return eventLoop != null
        && eventLoop.tryExecute(() -> ScopedValue.where(CURRENT, this).run(task));
  }

  boolean isCancelled() {
    return cancelled.getAsBoolean();
  }

  boolean isBacklogged() {
    return backlogged.getAsBoolean();
  }

  boolean hasInlineBudget() {
    return eventLoop != null && eventLoop.hasBudget();
  }

  void chargeInline(long nanos) {
    Objects.requireNonNull(eventLoop).charge(nanos);
  }
}
