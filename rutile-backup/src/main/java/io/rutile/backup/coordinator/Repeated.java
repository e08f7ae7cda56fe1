package io.rutile.backup.coordinator;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import java.time.Duration;

/**
 * Something that holds for some minutes and is said again until it is closed, so that it ends by
 * itself when the command dies.
 */
final class Repeated implements AutoCloseable {
  private final Thread thread;
  private final Runnable undo;

  /**
   * @param work done now and then again
   * @param undo done at the end
   */
  Repeated(Duration interval, Runnable work, Runnable undo) {
    work.run();
    this.undo = undo;
    this.thread =
        Thread.ofVirtual()
            .start(() -> {
              Clock clock = Clock.system();
              while (clock.awaitMonotonic(clock.monotonicNanos() + interval.toNanos())) {
                try {
                  work.run();
                } catch (RutileException e) {
                  // It holds for longer than one interval; the next time may succeed.
                }
              }
            });
  }

  @Override
  public void close() {
    thread.interrupt();
    undo.run();
  }
}
