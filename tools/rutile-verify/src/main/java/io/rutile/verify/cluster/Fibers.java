package io.rutile.verify.cluster;

import io.rutile.base.clock.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The threads of one simulated process. As an {@link Executor} it runs each task on a new {@link
 * Fiber}; as a {@link Clock} it suspends the calling fiber instead of blocking its thread. Blocking
 * production code thus runs on virtual time, stops while its process is paused, and dies with it.
 */
final class Fibers implements Executor, Clock {
  private final String name;
  private final Clock clock;
  private final List<Fiber> fibers = new ArrayList<>();

  /**
   * @param name the name of the process
   */
  Fibers(String name, Clock clock) {
    this.name = name;
    this.clock = clock;
  }

  void start(String fiberName, Fiber.Body body) {
    fibers.add(new Fiber(fiberName, clock, body));
  }

  /** Runs each runnable fiber once, and returns whether any ran. */
  boolean runOnce() {
    boolean ran = false;
    for (int i = 0; i < fibers.size(); i++) { // A running fiber may start others.
      ran |= fibers.get(i).run();
    }
    fibers.removeIf(Fiber::finished);
    return ran;
  }

  /** Returns the earliest deadline of any fiber, on this clock. */
  long nextRunNanos() {
    long next = Long.MAX_VALUE;
    for (Fiber fiber : fibers) {
      next = Math.min(next, fiber.wakeNanos());
    }
    return next;
  }

  boolean isEmpty() {
    return fibers.isEmpty();
  }

  /** Unwinds all fibers, including those that are started while others unwind. */
  void abandon() {
    while (!fibers.isEmpty()) {
      fibers.removeFirst().abandon();
    }
  }

  @Override
  public void execute(Runnable task) {
    start(name, self -> task.run());
  }

  @Override
  public long wallMillis() {
    return clock.wallMillis();
  }

  @Override
  public long monotonicNanos() {
    return clock.monotonicNanos();
  }

  @Override
  public boolean awaitMonotonic(long nanos) {
    if (nanos > monotonicNanos()) {
      Fiber.current().await(() -> false, nanos);
    }
    return true;
  }

  @Override
  public <T extends @Nullable Object> T join(CompletionStage<T> stage) {
    CompletableFuture<T> future = stage.toCompletableFuture();
    if (!future.isDone()) {
      Fiber.current().await(future::isDone);
    }
    return Clock.super.join(future);
  }
}
