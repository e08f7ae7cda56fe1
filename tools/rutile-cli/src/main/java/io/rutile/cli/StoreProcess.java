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
 * A store of a playground in a process of its own, so that it can be killed like any other. When it
 * ends before it is stopped, it is started again on its data. Safe for use by any thread.
 */
final class StoreProcess {
  /** A store that cannot start must not keep the machine busy. */
  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);

  private final List<String> command;
  private final PrintWriter out;

  /** Where it served first; nowhere when it ended instead. */
  private final CompletableFuture<Optional<StoreEndpoint>> serving = new CompletableFuture<>();

  private Process process;
  private boolean stopping;

  private StoreProcess(List<String> command, PrintWriter out) {
    this.command = command;
    this.out = out;
    this.process = launch();
  }

  /**
   * Starts several at once and waits until all serve. They stop with the playground, all at the
   * same time.
   *
   * @param items of the configuration of each
   * @param out hears when one is started again
   */
  static List<StoreEndpoint> startAll(
      ForegroundProcess playground, List<Map<String, String>> items, PrintWriter out) {
    List<StoreProcess> stores = new CopyOnWriteArrayList<>();
    playground.opened(() -> {
      stores.forEach(StoreProcess::stop);
      stores.forEach(StoreProcess::awaitEnd);
    });
    List<String> memory = memoryOptions(Machine.here(), items.size() + 1);
    items.forEach(each -> stores.add(new StoreProcess(command(each, memory), out)));
    return stores.stream().map(StoreProcess::awaitServing).toList();
  }

  /**
   * What each of so many servers on this machine may take. {@code RUTILE_HEAP} stands where it is
   * set.
   */
  static List<String> memoryOptions(Machine machine, int servers) {
    MemoryBudget each =
        System.getenv("RUTILE_HEAP") == null
            ? machine.budget().sharedBy(servers)
            : MemoryBudget.of(machine.memoryBytes() / servers, machine.heapBytes());
    return List.of(
        "-Xmx" + each.heapBytes(), "-D" + DirectMemory.PROPERTY + "=" + each.directBytes());
  }

  /** This program again, with the same options of the virtual machine and those. */
  private static List<String> command(Map<String, String> items, List<String> more) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(more);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
    command.add("playground-store");
    items.forEach((item, value) -> command.add(item + "=" + value));
    return command;
  }

  private Process launch() {
    try {
      Process launched =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      Thread.ofPlatform().daemon().name("store-output").start(() -> follow(launched));
      return launched;
    } catch (IOException e) {
      throw new UncheckedIOException("failed to start a store process", e);
    }
  }

  /**
   * Reads what the store prints: where it serves, and what the virtual machine says, as a thread
   * dump, which is passed on. The store would stand still if nobody read it.
   */
  private void follow(Process running) {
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
   * Waits until the store serves, for the first time; from then on it is kept running.
   *
   * @throws PlaygroundException when it ends instead; it has said why on standard error
   */
  private StoreEndpoint awaitServing() {
    StoreEndpoint endpoint =
        serving.join().orElseThrow(() -> new PlaygroundException("a store failed to start"));
    keepRunning(process, endpoint.storeId());
    return endpoint;
  }

  private void keepRunning(Process running, long storeId) {
    Async.thenAcceptAsync(running.onExit(), ended -> restart(ended, storeId), AFTER_A_PAUSE);
  }

  private synchronized void restart(Process ended, long storeId) {
    if (stopping) {
      return;
    }
    process = launch();
    out.printf(
        Locale.ROOT,
        "Store %d exited with status %d and was restarted as process %d.%n",
        storeId,
        ended.exitValue(),
        process.pid());
    out.flush();
    keepRunning(process, storeId);
  }

  /** Asks the store to stop; it is not started again. */
  private synchronized void stop() {
    stopping = true;
    process.toHandle().destroy(); // Process.destroy() would close its input, too, and so kill it
  }

  private void awaitEnd() {
    process.onExit().join();
  }
}
