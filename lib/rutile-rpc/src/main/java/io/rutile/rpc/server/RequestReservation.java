package io.rutile.rpc.server;

import io.grpc.Context;
import io.rutile.base.memory.MemoryQuota;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory reserved for the request message of a call that sends only one. The reservation is
 * reference-counted, and counts against the quota while it has any references. The call keeps a
 * reference until it ends. A handler that queues the request must {@link #retain} it too, because a
 * cancelled call ends at once while its request stays in the queue. Thread-safe.
 */
public final class RequestReservation {
  static final Context.Key<RequestReservation> KEY = Context.key("rutile-request-reservation");
  private static final long ONE_REFERENCE = 1L << 40;

  private final MemoryQuota quota;

  /** The reference count times {@link #ONE_REFERENCE}, plus the reserved bytes. */
  private final AtomicLong state = new AtomicLong(ONE_REFERENCE);

  RequestReservation(MemoryQuota quota) {
    this.quota = quota;
  }

  /** The current call's reservation, or an empty one outside a call of a {@link OnePortServer}. */
  public static RequestReservation ofCurrentCall() {
    RequestReservation current = KEY.get();
    return current == null ? new RequestReservation(MemoryQuota.unlimited()) : current;
  }

  /**
   * Wraps an executor so that each task retains the submitting call's reservation until the task
   * ends.
   *
   * @param executor the executor, which must not run tasks on the submitting thread
   */
  public static Executor retaining(Executor executor) {
    return task -> {
      RequestReservation reservation = ofCurrentCall();
      reservation.retain();
      boolean submitted = false;
      try {
        executor.execute(() -> reservation.runAndRelease(task));
        submitted = true;
      } finally {
        if (!submitted) {
          reservation.release();
        }
      }
    };
  }

  private void runAndRelease(Runnable task) {
    try {
      task.run();
    } finally {
      release();
    }
  }

  /** Adds a reference, which the caller must {@link #release} once. The call may have ended. */
  public void retain() {
    long before = state.getAndAdd(ONE_REFERENCE);
    if (before < ONE_REFERENCE) {
      quota.charge(before);
    }
  }

  public void release() {
    long after = state.addAndGet(-ONE_REFERENCE);
    if (after < ONE_REFERENCE && after > 0) {
      quota.release(after);
    }
  }

  /** Takes over bytes that the caller has acquired from the quota. */
  void add(long bytes) {
    if (state.getAndAdd(bytes) < ONE_REFERENCE) {
      quota.release(bytes);
    }
  }

  long bytes() {
    return state.get() & (ONE_REFERENCE - 1);
  }
}
