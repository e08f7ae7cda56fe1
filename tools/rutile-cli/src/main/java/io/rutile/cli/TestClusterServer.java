package io.rutile.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.file.Directories;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.base.thread.ProcessExit;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.server.config.Machine;
import io.rutile.server.node.LocalStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The main class of the child processes of {@code rutile-test}. It bypasses picocli, because tests
 * have to wait for these processes to start.
 *
 * <pre>
 * pd DIR NAME                  reports its endpoint; after a line on stdin, reports full replication
 * store DIR NAME KEY=VALUE...  reads PD's endpoint from stdin; reports its ID and addresses
 * train DIR NAME               runs both through a few requests, for the JVM to write an AOT cache
 * </pre>
 *
 * <p>A report is a line on stdout that starts with {@code ready}. A server exits when its stdin
 * closes, which happens however the test's JVM ends. PD then deletes the cluster's directory.
 */
public final class TestClusterServer {
  private static final Duration TRAINING_TIMEOUT = Duration.ofMinutes(2);

  private final Path directory;
  private final String name;

  private TestClusterServer(Path directory, String name) {
    this.directory = directory;
    this.name = name;
  }

  public static void main(String[] arguments) throws InterruptedException {
    TestClusterServer server = new TestClusterServer(Path.of(arguments[1]), arguments[2]);
    List<String> settings = List.of(arguments).subList(3, arguments.length);
    try {
      ForegroundProcess.run(process -> {
        switch (arguments[0]) {
          case "pd" -> server.runPd(process);
          case "store" -> server.runStore(process, settings);
          case "train" -> server.train(process);
          default -> throw new IllegalArgumentException("unknown role " + arguments[0]);
        }
      });
    } catch (RutileException e) {
      System.err.println(e.getMessage());
      ProcessExit.halt(1);
    } catch (RuntimeException | Error e) {
      e.printStackTrace();
      ProcessExit.halt(1);
    }
  }

  private void runPd(ForegroundProcess process) {
    process.register(() -> Directories.delete(directory));
    CompletableFuture<String> storesReady = watchInput(() -> System.exit(0));
    prepare();
    String endpoint = startPd(process);
    report(endpoint);
    storesReady.join();
    if (!PlaygroundReplicas.await(List.of(endpoint), Clock.system())) {
      throw new PlaygroundException("timed out waiting for all regions to have three replicas");
    }
    report("replicated");
  }

  private void runStore(ForegroundProcess process, List<String> settings) {
    CompletableFuture<String> pd = watchInput(() -> ProcessExit.halt(0));
    prepare();
    LocalStore local = new LocalStore(directory.resolve(name));
    for (String setting : settings) {
      String[] keyAndValue = setting.split("=", 2);
      local.set(keyAndValue[0], keyAndValue[1]);
    }
    // Validate the configuration, and load its classes, while PD is still starting.
    Logging.setLevel(local.config().log().level());
    local.pd(pd.join());
    StoreEndpoint store = PlaygroundCommand.startStore(process, local.config());
    report(store.storeId() + " " + store.address() + " " + store.statusAddress());
  }

  private void train(ForegroundProcess process) {
    prepare();
    LocalStore local = new LocalStore(directory.resolve(name));
    String endpoint = startPd(process);
    local.pd(endpoint);
    PlaygroundCommand.startStore(process, local.config());
    try (Rutile db =
        Rutile.connect(endpoint, ClientOptions.DEFAULT.withTimeout(TRAINING_TIMEOUT))) {
      Bytes key = Bytes.of("key");
      db.update(txn -> txn.put(key, txn.getForUpdate(key).orElse(key)));
      db.snapshot().get(key);
      db.snapshot().scan(Range.all()).toList();
      db.raw().put(key, key);
      db.raw().get(key);
    }
    System.exit(0);
  }

  private void prepare() {
    DirectMemory.limit(Machine.current().budget().directBytes());
    Logging.start(LogConfig.defaults().withFile(directory.resolve(name + ".log").toString()));
    RocksLibrary.load();
  }

  private String startPd(ForegroundProcess process) {
    PdServerConfig config =
        PdServerConfig.single("pd", directory.resolve("pd"), LocalStore.HOST, 0);
    return LocalStore.HOST + ":" + process.register(PdServer.start(config)).clientPort();
  }

  /** Returns the first line of stdin, and runs {@code onEof} once stdin is closed. */
  private static CompletableFuture<String> watchInput(Runnable onEof) {
    CompletableFuture<String> firstLine = new CompletableFuture<>();
    Runnable watch =
        () -> {
          try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            for (String line; (line = input.readLine()) != null; ) {
              firstLine.complete(line);
            }
          } catch (IOException e) {
            // A broken pipe means the same as a closed one.
          }
          onEof.run();
        };
    Thread.ofPlatform().daemon().name("parent-watch").start(watch);
    return firstLine;
  }

  private static void report(String fields) {
    System.out.println("ready " + fields);
  }
}
