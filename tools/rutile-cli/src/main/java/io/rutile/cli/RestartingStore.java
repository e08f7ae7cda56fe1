package io.rutile.cli;

import io.rutile.base.error.Async;
import io.rutile.base.thread.Fatal;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.node.StoreNode;
import io.rutile.server.node.StoreRebuild;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of a {@code tikv-server} process. When a repair needs the engine closed, the store
 * shuts down cleanly and restarts in the same process, without a supervisor. Thread-safe.
 */
final class RestartingStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RestartingStore.class);

  private final Fatal fatal;

  /** Guarded by {@code this}, like the fields below. */
  private StoreNode node;

  private boolean closed;

  /** Starts the store and waits until it serves. */
  RestartingStore(LiveConfig live, Fatal fatal) {
    this.fatal = fatal;

    this.node = StoreRebuild.startOrRebuild(live, fatal);
    restartWhenNeeded(node);
  }

  private void restartWhenNeeded(StoreNode running) {
    Async.thenRun(
        running.restartNeeded(),
        () -> Thread.ofPlatform().name("store-restart").start(this::restart));
  }

  private void restart() {
    try {
      StoreNode stopped;
      synchronized (this) {
        if (closed) {
          return;
        }
        LOG.warn("restarting the store to finish a repair");
        node.close();
        stopped = node;
      }
      // Restart outside the lock, since a start may wait for PD and must not delay a shutdown.
      setNode(StoreRebuild.restart(stopped, fatal));
    } catch (RuntimeException | Error e) {
      fatal.stop("failed to restart the store after a repair", e);
    }
  }

  private synchronized void setNode(StoreNode started) {
    node = started;
    if (closed) {
      started.close();
    } else {
      restartWhenNeeded(started);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    node.close();
  }
}
