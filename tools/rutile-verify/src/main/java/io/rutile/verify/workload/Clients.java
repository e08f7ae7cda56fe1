package io.rutile.verify.workload;

import io.rutile.base.error.RutileException;
import io.rutile.client.ConflictException;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The client threads of a workload, each of which repeats a step until stopped. Owned by: the test
 * thread.
 */
public final class Clients {
  /** One iteration of a client. */
  public interface Step {
    void run() throws InterruptedException;
  }

  private final List<Thread> threads = new ArrayList<>();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private volatile boolean stopping;

  private final Step pause;

  Clients() {
    this(() -> {});
  }

  /** Creates clients that run {@code pause} after each step. */
  public Clients(Step pause) {
    this.pause = pause;
  }

  public void start(String name, Step step) {
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .name(name)
            .start(() -> {
              try {
                while (!stopping) {
                  step.run();
                  pause.run();
                }
              } catch (InterruptedException | RuntimeException | AssertionError e) {
                firstFailure.compareAndSet(null, e);
              }
            }));
  }

  /** Stops the clients after their current step, and rethrows the first failure. */
  public void end() {
    stopping = true;
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    }
    check();
  }

  /** Interrupts the clients without waiting for them. */
  public void abandon() {
    stopping = true;
    threads.forEach(Thread::interrupt);
  }

  /** Throws if any step has failed. */
  public void check() {
    Throwable failure = firstFailure.get();
    if (failure != null) {
      throw new IllegalStateException("a client failed", failure);
    }
  }

  /** Whether a client must expect this failure while faults are injected. */
  public static boolean isTolerable(RuntimeException failure) {
    return failure instanceof ConflictException
        || failure instanceof UnavailableException
        || failure instanceof UndeterminedException
        || (failure instanceof RutileException pdFailure && pdFailure.category().isTransient());
  }
}
