package io.rutile.verify.process;

import io.rutile.base.testing.FreePorts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * A {@code rutile playground} process that keeps its ports and data directory across restarts.
 * Owned by: the test thread.
 */
public final class Playground implements AutoCloseable {

  /** Long enough that only a hang reaches it, however busy the machine is. */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  private static final Pattern UP = Pattern.compile("\"state_name\"\\s*:\\s*\"Up\"");

  private final Loopback http = new Loopback();
  private final Path directory;
  private final int stores;
  private final List<String> options;
  private final BiFunction<Path, List<String>, RutileProcess> launcher;
  private final int pdPort;
  private final int kvPort;
  private final int statusPort;
  private RutileProcess process;

  /**
   * @param launcher starts a process, given its log file and arguments
   */
  private Playground(
      Path directory,
      int stores,
      List<String> options,
      BiFunction<Path, List<String>, RutileProcess> launcher) {
    this.launcher = launcher;
    this.directory = directory;
    this.stores = stores;
    this.options = options;
    this.pdPort = FreePorts.next();
    this.kvPort = FreePorts.consecutive(stores);
    this.statusPort = FreePorts.consecutive(stores);
    this.process = launch();
  }

  /**
   * Starts a playground and waits until its stores serve. {@code options} are passed on to the
   * command.
   */
  public static Playground start(Path directory, int stores, String... options) {
    return awaitServingOrClose(
        new Playground(directory, stores, List.of(options), RutileProcess::start));
  }

  /** Starts a playground with one store, without the default JVM options of tests. */
  static Playground start(Path directory, Map<String, String> environment) {
    return awaitServingOrClose(
        new Playground(
            directory,
            1,
            List.of(),
            (log, arguments) -> RutileProcess.launch(log, arguments, environment)));
  }

  private static Playground awaitServingOrClose(Playground playground) {
    try {
      playground.awaitServing();
    } catch (RuntimeException e) {
      playground.close();
      throw e;
    }
    return playground;
  }

  public String pdEndpoint() {
    return "127.0.0.1:" + pdPort;
  }

  public String kvEndpoint() {
    return "127.0.0.1:" + kvPort;
  }

  public RutileProcess process() {
    return process;
  }

  /** Restarts the playground on the same data, after it has exited. */
  public void restart() {
    process = launch();
    awaitServing();
  }

  /** The store processes, if the playground has more than one store. */
  public List<ProcessHandle> stores() {
    return ProcessHandle.of(process.pid()).stream().flatMap(ProcessHandle::children).toList();
  }

  /** Makes every store print a thread dump (SIGQUIT). */
  public void dumpThreads() {
    stores().forEach(store -> RutileProcess.signal(store.pid(), "QUIT"));
  }

  public void await(String description, BooleanSupplier condition) {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (!process.alive()) {
        throw new IllegalStateException("playground ended:\n" + process.output());
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "timed out waiting until: " + description + "\n" + process.output());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
    }
  }

  @Override
  public void close() {
    process.close();
    http.close();
  }

  private RutileProcess launch() {
    List<String> arguments = new ArrayList<>();
    arguments.add("playground");
    arguments.addAll(List.of("--stores", Integer.toString(stores)));
    arguments.addAll(List.of("--data-dir", directory.resolve("data").toString()));
    arguments.addAll(List.of("--pd-port", Integer.toString(pdPort)));
    arguments.addAll(List.of("--kv-port", Integer.toString(kvPort)));
    arguments.addAll(List.of("--status-port", Integer.toString(statusPort)));
    arguments.addAll(options);
    return launcher.apply(directory.resolve("playground.log"), arguments);
  }

  /** Waits until PD and all stores serve. */
  public void awaitServing() {
    await("all stores serve", this::isServing);
  }

  private boolean isServing() {
    try {
      HttpResponse<String> stores = http.fetch("GET", pdEndpoint(), "/pd/api/v1/stores");
      if (stores.statusCode() != 200 || UP.matcher(stores.body()).results().count() < this.stores) {
        return false;
      }
      for (int i = 0; i < this.stores; i++) {
        if (!StoreProbe.isServing(http, "127.0.0.1:" + (statusPort + i))) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
