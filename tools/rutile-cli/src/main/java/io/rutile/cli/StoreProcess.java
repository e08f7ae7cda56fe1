package io.rutile.cli;

import io.rutile.base.error.Async;
import io.rutile.base.memory.MemoryBudget;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.server.config.Machine;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * A playground store that runs in a child process, so that it can be killed. If it exits
 * unexpectedly, it is restarted on the same data. Thread-safe.
 */
final class StoreProcess {
  /** Delays restarts, so that a crash loop does not hog the machine. */
  private static final Executor RESTART_DELAY =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);

  private final List<String> command;
  private final PrintWriter out;

  /** The endpoint of the first start, or empty if the process exited before serving. */
  private final CompletableFuture<Optional<StoreEndpoint>> serving = new CompletableFuture<>();

  private Process process;
  private boolean stopping;

  private StoreProcess(List<String> command, PrintWriter out) {
    this.command = command;
    this.out = out;
    this.process = launch();
  }

  /**
   * Starts stores in parallel and waits until all are serving. They stop together with the
   * playground.
   *
   * @param items the configuration items of each store
   * @param out receives restart notices
   */
  static List<StoreEndpoint> startAll(
      ForegroundProcess playground, List<Map<String, String>> items, PrintWriter out) {
    List<StoreProcess> stores = new CopyOnWriteArrayList<>();
    playground.register(() -> {
      stores.forEach(StoreProcess::stop);
      stores.forEach(StoreProcess::awaitExit);
    });
    List<String> memory = memoryOptions(Machine.current(), items.size() + 1);
    items.forEach(storeItems -> stores.add(new StoreProcess(command(storeItems, memory), out)));
    return stores.stream().map(StoreProcess::awaitServing).toList();
  }

  /**
   * Returns the JVM memory options for each of the {@code servers} that share this machine. {@code
   * RUTILE_HEAP} takes precedence if set.
   */
  static List<String> memoryOptions(Machine machine, int servers) {
    MemoryBudget budget =
        System.getenv("RUTILE_HEAP") == null
            ? machine.budget().sharedBy(servers)
            : MemoryBudget.of(machine.memoryBytes() / servers, machine.heapBytes());
    return List.of(
        "-Xmx" + budget.heapBytes(), "-D" + DirectMemory.PROPERTY + "=" + budget.directBytes());
  }

  /** Builds the child's command line, with this JVM's options plus {@code extraOptions}. */
  private static List<String> command(Map<String, String> items, List<String> extraOptions) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(extraOptions);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
    command.add("playground-store");
    items.forEach((item, value) -> command.add(item + "=" + value));
    return command;
  }

  private Process launch() {
    try {
      Process launched =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      Thread.ofPlatform().daemon().name("store-output").start(() -> readOutput(launched));
      return launched;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to start a store process", e);
    }
  }

  /**
   * Reads the store's endpoint from its stdout and forwards other output, such as thread dumps. The
   * store would block if the pipe filled up.
   */
  private void readOutput(Process running) {
    try {
      running.inputReader().lines().forEach(this::onLine);
    } finally {
      serving.complete(Optional.empty());
    }
  }

  private void onLine(String line) {
    Optional<StoreEndpoint> endpoint = StoreEndpoint.parse(line);
    if (endpoint.isPresent()) {
      serving.complete(endpoint);
    } else {
      out.println(line);
      out.flush();
    }
  }

  /**
   * Waits for the store's first start. From then on, it is restarted whenever it exits.
   *
   * @throws PlaygroundException if it exits before serving; it prints the cause on standard error
   */
  private StoreEndpoint awaitServing() {
    StoreEndpoint endpoint =
        serving.join().orElseThrow(() -> new PlaygroundException("a store failed to start"));
    restartOnExit(process, endpoint.storeId());
    return endpoint;
  }

  private void restartOnExit(Process running, long storeId) {
    Async.thenAcceptAsync(running.onExit(), exited -> restart(exited, storeId), RESTART_DELAY);
  }

  private synchronized void restart(Process exited, long storeId) {
    if (stopping) {
      return;
    }
    process = launch();
    out.printf(
        Locale.ROOT,
        "Store %d exited with status %d and was restarted as process %d.%n",
        storeId,
        exited.exitValue(),
        process.pid());
    out.flush();
    restartOnExit(process, storeId);
  }

  /** Asks the store to stop, and disables restarts. */
  private synchronized void stop() {
    stopping = true;
    // Not Process.destroy(), which would also close the store's stdin and make it exit abruptly.
    process.toHandle().destroy();
  }

  private void awaitExit() {
    process.onExit().join();
  }
}
