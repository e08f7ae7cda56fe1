package io.rutile.txn.read;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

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
  private static final Asker NONE = new Asker(() -> false, 0);

  private final BooleanSupplier gone;
  private long inlineNanos;

  private Asker(BooleanSupplier gone, long inlineNanos) {
    this.gone = gone;
    this.inlineNanos = inlineNanos;
  }

  /**
   * Submits requests for one client. Reads run on the pools.
   *
   * @param gone whether the client has stopped waiting; called often, by any thread
   */
  public static void ask(BooleanSupplier gone, Runnable requests) {
    ScopedValue.where(CURRENT, new Asker(gone, 0)).run(requests);
  }

  /** Like {@link #ask}, but short reads may run {@linkplain InlineReads on the calling thread}. */
  public static void askInline(BooleanSupplier gone, Runnable requests) {
    ScopedValue.where(CURRENT, new Asker(gone, INLINE_NANOS)).run(requests);
  }

  public static Asker current() {
    return CURRENT.orElse(NONE);
  }

  boolean isGone() {
    return gone.getAsBoolean();
  }

  boolean hasInlineBudget() {
    return inlineNanos > 0;
  }

  public void chargeInline(long nanos) {
    inlineNanos -= nanos;
  }
}
