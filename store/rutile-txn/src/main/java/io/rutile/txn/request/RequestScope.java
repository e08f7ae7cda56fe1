package io.rutile.txn.request;

import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What the requests of one client message share: the state of the client's call, and the event loop
 * that may run them. A request that is submitted outside a scope runs on a pool, and is never
 * cancelled.
 *
 * <p>Only the event loop may use its budget.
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
      @Nullable InlineLoop eventLoop,
      Runnable requests) {
    ScopedValue.where(CURRENT, new RequestScope(cancelled, backlogged, eventLoop)).run(requests);
  }

  static RequestScope current() {
    return CURRENT.orElse(NONE);
  }

  /** Runs a task in this scope on the client's event loop; false if there is none. */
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
