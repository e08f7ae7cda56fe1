package io.rutile.base.clock;

import java.util.concurrent.ThreadFactory;

/** Creates daemon threads of one name for timers, on any Java since 17. */
public record DaemonThreads(String name) implements ThreadFactory {
  @Override
  public Thread newThread(Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
