package io.rutile.verify.cluster;

import io.rutile.base.clock.Clock;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code in a single-threaded simulation. A fiber has its own thread, but runs only
 * while the simulation waits for it, and yields whenever it waits itself. So at most one thread
 * runs at a time, and runs are reproducible.
 */
final class Fiber {
  /** The code that a fiber runs. */
  interface Body {
    void run(Fiber self);
  }

  /** Unwinds an abandoned fiber. It is an {@link Error} so that retry loops do not swallow it. */
  private static final class Abandoned extends Error {
    Abandoned() {
      super("the fiber was abandoned", null, false, false);
    }
  }

  /** How long a fiber may block on something that is not simulated, in real seconds. */
  private static final int MAX_BLOCKED_SECONDS = 5;

  private static final ScopedValue<Fiber> CURRENT = ScopedValue.newInstance();

  private final Semaphore resumeSignal = new Semaphore(0);
  private final Semaphore yieldSignal = new Semaphore(0);
  private final Clock clock;
  private final Thread thread;
  private BooleanSupplier wakeCondition = () -> true;
  private long wakeNanos = Long.MAX_VALUE;
  private boolean finished;
  private boolean abandoned;
  private volatile boolean mayBlock;
  private @Nullable Throwable failure;

  /**
   * @param clock the time base of this fiber's deadlines
   */
  Fiber(String name, Clock clock, Body body) {
    this.clock = clock;
    this.thread =
        Thread.ofVirtual()
            .name(name)
            .start(() -> ScopedValue.where(CURRENT, this).run(() -> runBody(body)));
  }

  private void runBody(Body body) {
    resumeSignal.acquireUninterruptibly();
    try {
      requireAlive();
      body.run(this);
    } catch (Throwable e) {
      failure = e;
    } finally {
      finished = true;
      yieldSignal.release();
    }
  }

  // Methods called by the simulation.

  /** Resumes the fiber if its wait is over, and returns whether it ran. */
  boolean run() {
    if (finished || (clock.monotonicNanos() < wakeNanos && !wakeCondition.getAsBoolean())) {
      return false;
    }
    resume();
    if (failure instanceof ClusterViolation violation) {
      throw violation;
    }
    if (failure != null) {
      throw new IllegalStateException(thread.getName() + " failed: " + failure, failure);
    }
    return true;
  }

  private void resume() {
    resumeSignal.release();
    try {
      int blocked = 0;
      while (!yieldSignal.tryAcquire(1, TimeUnit.SECONDS)) {
        blocked = mayBlock || thread.getState() == Thread.State.RUNNABLE ? 0 : blocked + 1;
        if (blocked > MAX_BLOCKED_SECONDS) {
          finished = true;
          IllegalStateException stuck =
              new IllegalStateException(thread.getName() + " blocks outside the simulation");
          stuck.setStackTrace(thread.getStackTrace());
          throw stuck;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the simulation was interrupted", e);
    }
  }

  /** The deadline of the fiber's current wait, by its own clock. */
  long wakeNanos() {
    return finished ? Long.MAX_VALUE : wakeNanos;
  }

  boolean finished() {
    return finished;
  }

  /** Unwinds the fiber from its current wait. All its later waits fail too. */
  void abandon() {
    if (!finished) {
      abandoned = true;
      resume();
    }
  }

  // Methods called by the fiber itself.

  /** Returns the fiber of the calling thread. */
  static Fiber current() {
    return CURRENT.orElseThrow(
        () -> new IllegalStateException("a blocking call on a thread that must not block"));
  }

  /** Makes a call to a real server without yielding. The caller need not be a fiber. */
  static <T> T blockOn(Supplier<T> call) {
    if (!CURRENT.isBound()) {
      return call.get();
    }
    CURRENT.get().mayBlock = true;
    try {
      return call.get();
    } finally {
      CURRENT.get().mayBlock = false;
    }
  }

  /** Waits until the condition holds or the fiber's clock shows {@code untilNanos}. */
  void await(BooleanSupplier condition, long untilNanos) {
    requireAlive();
    wakeCondition = condition;
    wakeNanos = untilNanos;
    yieldSignal.release();
    resumeSignal.acquireUninterruptibly();
    requireAlive();
  }

  void await(BooleanSupplier condition) {
    await(condition, Long.MAX_VALUE);
  }

  /** Waits until the condition holds, but no longer than {@code nanos}. */
  void awaitAtMost(BooleanSupplier condition, long nanos) {
    await(condition, clock.monotonicNanos() + nanos);
  }

  void sleep(long nanos) {
    awaitAtMost(() -> false, nanos);
  }

  /** Sleeps, but not past the deadline; returns whether the deadline is still ahead. */
  boolean sleepBefore(long nanos, long deadlineNanos) {
    sleep(Math.min(nanos, deadlineNanos - clock.monotonicNanos()));
    return clock.monotonicNanos() < deadlineNanos;
  }

  private void requireAlive() {
    if (abandoned) {
      throw new Abandoned();
    }
  }
}
