package io.rutile.base.clock;

import java.util.concurrent.ThreadFactory;

/** A factory of named daemon threads that works on Java 17. */
public record DaemonThreads(String name) implements ThreadFactory {
  @Override
  public Thread newThread(Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
