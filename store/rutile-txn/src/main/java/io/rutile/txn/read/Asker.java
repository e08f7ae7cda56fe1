package io.rutile.txn.read;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client on whose behalf requests are being submitted. A read whose client is gone ends early,
 * on whichever thread it runs. Without an asker a read runs on a pool, to its end.
 *
 * <p>The inline budget is owned by the submitting thread.
 */
public final class Asker {
  /** Inline work per message. It bounds the delay to the event loop's other connections. */
  static final long INLINE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final ScopedValue<Asker> CURRENT = ScopedValue.newInstance();
  private static final Asker NONE = new Asker(() -> false, () -> false, null);

  private final BooleanSupplier gone;
  private final BooleanSupplier backlogged;
  private final @Nullable Executor eventLoop;
  private long inlineNanos;

  private Asker(BooleanSupplier gone, BooleanSupplier backlogged, @Nullable Executor eventLoop) {
    this.gone = gone;
    this.backlogged = backlogged;
    this.eventLoop = eventLoop;
    this.inlineNanos = eventLoop == null ? 0 : INLINE_NANOS;
  }

  /**
   * Submits requests for one client. Reads run on the pools.
   *
   * @param gone whether the client has stopped waiting; called often, by any thread
   * @param backlogged whether it has so many unread responses that its reads are refused; likewise
   */
  public static void ask(BooleanSupplier gone, BooleanSupplier backlogged, Runnable requests) {
    ScopedValue.where(CURRENT, new Asker(gone, backlogged, null)).run(requests);
  }

  /**
   * Like {@link #ask}, but short requests may run {@linkplain InlineReads on the calling thread}.
   *
   * @param eventLoop the calling thread, on which short commands also resume after a wait
   */
  public static void askInline(
      BooleanSupplier gone, BooleanSupplier backlogged, Executor eventLoop, Runnable requests) {
    ScopedValue.where(CURRENT, new Asker(gone, backlogged, eventLoop)).run(requests);
  }

  /** Has the client's event loop run a task with a new inline budget; false if there is none. */
  public boolean resumeInline(Runnable task) {
    if (eventLoop == null) {
      return false;
    }
    try {
      eventLoop.execute(() -> askInline(gone, backlogged, eventLoop, task));
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  public static Asker current() {
    return CURRENT.orElse(NONE);
  }

  boolean isGone() {
    return gone.getAsBoolean();
  }

  boolean isBacklogged() {
    return backlogged.getAsBoolean();
  }

  boolean hasInlineBudget() {
    return inlineNanos > 0;
  }

  public void chargeInline(long nanos) {
    inlineNanos -= nanos;
  }
}
