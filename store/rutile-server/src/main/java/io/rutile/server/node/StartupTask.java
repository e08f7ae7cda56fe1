package io.rutile.server.node;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A startup step that runs on its own thread, in parallel with the others. It owns the resources
 * that the step opens, whether or not the step or the startup succeeds. Used by the thread that
 * starts the store.
 */
final class StartupTask<T> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StartupTask.class);

  interface Step<T> {
    /** Runs the step. {@code owner} receives each resource as soon as it is open. */
    T open(Consumer<AutoCloseable> owner) throws IOException;
  }

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final CompletableFuture<T> result;

  StartupTask(String threadName, Step<T> step) {
    this.result =
        CompletableFuture.supplyAsync(
            () -> run(step), task -> Thread.ofPlatform().name(threadName).start(task));
  }

  private T run(Step<T> step) {
    try {
      return step.open(opened::push);
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }

  /** Waits for the step, and rethrows its exception if it failed. */
  T await() throws IOException {
    try {
      return result.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case RuntimeException failure -> throw failure;
        case Error failure -> throw failure;
        case null, default -> throw e;
      }
    }
  }

  /** Waits for the step, then closes what it opened, in reverse order. */
  @Override
  public void close() {
    result.handle((_, _) -> true).join();
    closeAll(opened);
  }

  /** Closes the components in reverse order, even if some of them fail. */
  static void closeAll(Deque<AutoCloseable> components) {
    while (!components.isEmpty()) {
      try {
        components.pop().close();
      } catch (Exception e) {
        LOG.warn("failed to stop a store component cleanly", e);
      }
    }
  }
}
