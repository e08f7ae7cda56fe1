package io.rutile.cli;

import io.rutile.base.clock.Clock;
import io.rutile.base.log.Logging;
import io.rutile.base.thread.Fatal;
import io.rutile.base.thread.ProcessExit;
import io.rutile.base.thread.Signals;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Runs a server in the foreground until a signal ends the process. Its components are stopped once,
 * in reverse start order, on the signal or when a later component fails to start. Thread-safe.
 */
final class ForegroundProcess {
  private static final Logger LOG = LoggerFactory.getLogger(ForegroundProcess.class);

  /** The default: longer than components need to stop, and shorter than systemd's stop timeout. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  private final Duration stopTimeout;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private final Thread stopWatchdog =
      Thread.ofPlatform().daemon().name("stop-limit").unstarted(this::forceExitAfterTimeout);
  private boolean stopped;

  private ForegroundProcess(Duration stopTimeout) {
    this.stopTimeout = stopTimeout;
    // gRPC logs through java.util.logging, whose default is to print to the terminal.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop"));
    // Exit with status 0, because systemd and Kubernetes treat any other status as a failure.
    Signals.handle("TERM", () -> onSignal("SIGTERM"));
    Signals.handle("INT", () -> onSignal("SIGINT"));
    // Ignore SIGUSR1, which would otherwise end the process. Scripts written for TiKV send it to
    // log metrics.
    Signals.handle("USR1", () -> LOG.info("ignoring SIGUSR1; metrics are served at /metrics"));
  }

  private static void onSignal(String signal) {
    LOG.atInfo().addKeyValue("signal", signal).log("received signal, shutting down");
    System.exit(0);
  }

  /** Starts the server's components. */
  interface Starter {
    void run(ForegroundProcess process);
  }

  /**
   * Starts a server and blocks until a signal ends the process. If a component fails to start,
   * stops the earlier ones and rethrows the failure.
   */
  static int run(Starter starter) throws InterruptedException {
    return run(starter, STOP_TIMEOUT);
  }

  /** Like {@link #run(Starter)}, but forces an exit if stopping exceeds the given timeout. */
  static int run(Starter starter, Duration stopTimeout) throws InterruptedException {
    ForegroundProcess process = new ForegroundProcess(stopTimeout);
    try {
      starter.run(process);
    } catch (RuntimeException e) {
      // The caller prints the error too, but a supervisor may keep only the log file.
      LOG.error(Fatal.FATAL, "failed to start: {}", e.getMessage());
      process.stop();
      // The components have stopped, so let the caller decide how to exit.
      process.stopWatchdog.interrupt();
      throw e;
    }

    new CountDownLatch(1).await();
    return 0;
  }

  synchronized <T extends AutoCloseable> T register(T component) {
    started.push(component);
    return component;
  }

  /**
   * Forces an exit if stopping takes too long. Acknowledged writes are on disk, so this is no worse
   * than a crash.
   */
  private void forceExitAfterTimeout() {
    Clock clock = Clock.system();
    if (!clock.awaitMonotonic(clock.monotonicNanos() + stopTimeout.toNanos())) {
      return;
    }
    System.err.println("rutile: timed out waiting for a component to stop; forcing exit");
    ProcessExit.halt(1);
  }

  private synchronized void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    stopWatchdog.start();
    while (!started.isEmpty()) {
      try {
        started.pop().close();
      } catch (Exception e) {
        System.err.println("rutile: error during shutdown: " + e.getMessage());
      }
    }
    Logging.flush();
  }
}
