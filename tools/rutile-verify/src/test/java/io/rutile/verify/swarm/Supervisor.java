package io.rutile.verify.swarm;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;

/**
 * Performs all waits of a run, and meanwhile watches for server exits and failed checks. Owned by:
 * the test thread.
 */
final class Supervisor {
  /** Recovery takes only seconds. The rest of the timeout allows for slow machines. */
  static final Duration TIMEOUT = Duration.ofMinutes(5);

  static final Duration POLL = Duration.ofMillis(200);

  interface Condition {
    boolean holds() throws IOException;
  }

  interface Action {
    void run() throws IOException;
  }

  private final Cluster cluster;
  private final Path journal;
  private final List<Action> watches = new ArrayList<>();

  Supervisor(Cluster cluster, Path journal) {
    this.cluster = cluster;
    this.journal = journal;
  }

  void log(String text) throws IOException {
    String line = Instant.now().truncatedTo(ChronoUnit.MILLIS) + " " + text + "\n";
    Files.writeString(journal, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    System.out.print("  " + line);
  }

  /** Runs an action at every poll from now on. */
  void watch(Action action) {
    watches.add(action);
  }

  void await(String what, Condition condition) throws IOException {
    if (!tryAwait(TIMEOUT, condition)) {
      throw new AssertionError("timed out waiting until " + what);
    }
  }

  /** Waits for something that the active faults may prevent, and returns whether it happened. */
  boolean tryAwait(Duration limit, Condition condition) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (true) {
      poll();
      if (condition.holds()) {
        return true;
      }
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  /** Runs blocking work on another thread, so that it has a deadline. */
  void runWithTimeout(String what, Action work) throws IOException {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          work.run();
          return true;
        });
    Thread.ofPlatform().daemon().start(task);
    try {
      await(what, task::isDone);
    } finally {
      task.cancel(true);
    }
    if (task.state() == Future.State.FAILED) {
      throw new AssertionError("expected that " + what, task.exceptionNow());
    }
  }

  /** Stops a server with SIGTERM. */
  void stop(Server server) throws IOException {
    Server.ExitPolicy before = server.exitPolicy;
    server.exitPolicy = _ -> true;
    server.signal(false);
    await(server + " has shut down", () -> !server.isStarted());
    server.exitPolicy = before;
  }

  private void poll() throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException();
    }
    for (Server server : cluster.all()) {
      if (server.isStarted() && !server.isAlive()) {
        server.kill();
        String log = server.log();
        String reason =
            Server.exitReason(log).or(() -> log.lines().reduce((_, last) -> last)).orElse("");
        log(server + " exited: " + reason);
        if (!server.acceptsExit(log)) {
          throw new AssertionError(server + " exited without cause: " + reason);
        }
      }
    }
    for (Action watch : watches) {
      watch.run();
    }
  }
}
