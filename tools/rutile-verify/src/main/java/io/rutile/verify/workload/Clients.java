package io.rutile.verify.workload;

import io.rutile.base.error.RutileException;
import io.rutile.client.ConflictException;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The threads of a workload: each repeats one step until the end. Used by the test thread. */
public final class Clients {
  /** One step of a client. It may fail as clients' calls fail under faults. */
  public interface Step {
    void run() throws InterruptedException;
  }

  private final List<Thread> threads = new ArrayList<>();
  private final AtomicReference<@Nullable Throwable> broken = new AtomicReference<>();
  private volatile boolean ending;

  private final Step pause;

  Clients() {
    this(() -> {});
  }

  /** Clients that run {@code pause} after each step. */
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
                while (!ending) {
                  step.run();
                  pause.run();
                }
              } catch (InterruptedException | RuntimeException | AssertionError e) {
                broken.compareAndSet(null, e);
              }
            }));
  }

  /** Lets every client finish its step. Throws what a step broke with. */
  public void end() {
    ending = true;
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

  /** Tells the clients to stop, without waiting for them. */
  public void abandon() {
    ending = true;
    threads.forEach(Thread::interrupt);
  }

  /** Throws what a step broke with, if any did. */
  public void check() {
    Throwable failure = broken.get();
    if (failure != null) {
      throw new IllegalStateException("a client broke", failure);
    }
  }

  /** Whether a failed call is one that clients of a cluster under faults must live with. */
  public static boolean bearable(RuntimeException failure) {
    return failure instanceof ConflictException
        || failure instanceof UnavailableException
        || failure instanceof UndeterminedException
        || (failure instanceof RutileException ofPd && ofPd.category().isTransient());
  }
}
