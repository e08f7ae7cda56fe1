package io.rutile.cli;

import io.rutile.base.clock.Clock;
import io.rutile.base.log.Logging;
import io.rutile.base.thread.Fatal;
import io.rutile.base.thread.ProcessEnd;
import io.rutile.base.thread.Signals;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Parts of a server that runs in the foreground until a signal ends the process: they are stopped
 * once, last started first, whether by the signal or because a later part did not start. Safe for
 * use by any thread.
 */
final class ForegroundProcess {
  private static final Logger LOG = LoggerFactory.getLogger(ForegroundProcess.class);

  /** Above what parts may take to stop, below the patience of systemd. */
  private static final Duration STOP_PATIENCE = Duration.ofSeconds(60);

  private final Duration stopPatience;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private final Thread stopLimit =
      Thread.ofPlatform().daemon().name("stop-limit").unstarted(this::endAnyway);
  private boolean stopped;

  private ForegroundProcess(Duration stopPatience) {
    this.stopPatience = stopPatience;
    // gRPC logs through java.util.logging, whose default is to print to the terminal.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop"));
    // Units and pods take any other status than 0 for a failure.
    Signals.handle("TERM", () -> end("SIGTERM"));
    Signals.handle("INT", () -> end("SIGINT"));
    // Its default would end the process; scripts written for TiKV send it to have metrics logged.
    Signals.handle("USR1", () -> LOG.info("ignoring SIGUSR1; metrics are served at /metrics"));
  }

  private static void end(String signal) {
    LOG.atInfo().addKeyValue("signal", signal).log("received signal, shutting down");
    System.exit(0);
  }

  /** What starts the parts. */
  interface Start {
    void run(ForegroundProcess process);
  }

  /**
   * Runs a server: starts its parts and waits for the signal, so that it never returns. When a part
   * does not start, those before it are stopped and the failure is thrown.
   */
  static int run(Start start) throws InterruptedException {
    return run(start, STOP_PATIENCE);
  }

  /**
   * The same.
   *
   * @param stopPatience after which the process ends, whatever still hangs
   */
  static int run(Start start, Duration stopPatience) throws InterruptedException {
    ForegroundProcess process = new ForegroundProcess(stopPatience);
    try {
      start.run(process);
    } catch (RuntimeException e) {
      // The caller prints it too, but a supervisor may keep only the log file.
      LOG.error(Fatal.FATAL, "failed to start: {}", e.getMessage());
      process.stop();
      process.stopLimit.interrupt(); // nothing hangs, and the caller decides how to exit
      throw e;
    }

    new CountDownLatch(1).await();
    return 0;
  }

  synchronized <T extends AutoCloseable> T opened(T part) {
    started.push(part);
    return part;
  }

  /** What is acknowledged is on disk, so this is no worse than a crash. */
  private void endAnyway() {
    Clock clock = Clock.system();
    if (!clock.awaitMonotonic(clock.monotonicNanos() + stopPatience.toNanos())) {
      return;
    }
    System.err.println("rutile: timed out waiting for a component to stop; forcing exit");
    ProcessEnd.now(1);
  }

  private synchronized void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    stopLimit.start();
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
