package io.rutile.verify.interop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.process.Links;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A released Java client writes through failovers without reporting an error. Its jars come from
 * the distribution that {@code -Drutile.previous=DIST/bin/rutile} names.
 */
@Tag("night")
@EnabledIfSystemProperty(named = "rutile.previous", matches = ".+")
class ReleasedJavaClientTest {
  private static final int STORES = 3;

  /**
   * With these timers, a leader keeps proposing for long enough after a fault that the writes reach
   * it.
   */
  private static final String TIMERS =
      """
      raft-election-timeout-ticks = 100
      store-liveness-timeout = "3s"
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void writesSucceedThroughFailovers() throws Exception {
    try (ClusterProcesses cluster = ClusterProcesses.start(directory, STORES, 1, TIMERS);
        Connections connections = new Connections(cluster.pdEndpoint());
        URLClassLoader release = releasedJars();
        AutoCloseable application =
            (AutoCloseable)
                release
                    .loadClass(JavaWrites.class.getName())
                    .getConstructor(String.class)
                    .newInstance(cluster.pdEndpoint())) {
      @SuppressWarnings("unchecked")
      var write = (Function<String, CompletableFuture<?>>) application;
      cluster.await("three replicas", () -> connections.isReplicated(STORES));
      write.apply("healthy").join();

      for (int from = 0; from < STORES; from++) {
        cluster.link(from, (from + 1) % STORES, Links.State.STALL);
        cluster.link(from, (from + 2) % STORES, Links.State.STALL);
      }
      CompletableFuture<?> undetermined = write.apply("no-quorum");
      cluster.await("a write is undetermined", () -> anyUndetermined(cluster));
      cluster.healLinks();
      undetermined.join();

      cluster.kill(leader(cluster, connections));
      write.apply("killed").join();

      for (String name : List.of("healthy", "no-quorum", "killed")) {
        assertThat(connections.db().snapshot().get(Bytes.of("txn/" + name)))
            .contains(Bytes.of(name));
        assertThat(connections.db().raw().get(Bytes.of("raw/" + name))).contains(Bytes.of(name));
      }
    }
  }

  private static boolean anyUndetermined(ClusterProcesses cluster) {
    return IntStream.range(0, STORES)
        .anyMatch(store ->
            cluster.statusPage(store, "GET", "/metrics").contains("err_UndeterminedResult"));
  }

  private static int leader(ClusterProcesses cluster, Connections connections) {
    long storeId = connections.leaderStoreOf("txn/".getBytes(UTF_8)).orElseThrow();
    return IntStream.range(0, STORES)
        .filter(store -> connections.storeIdByAddress(cluster.address(store)) == storeId)
        .findFirst()
        .orElseThrow();
  }

  private static URLClassLoader releasedJars() throws IOException {
    Path lib = Path.of(System.getProperty("rutile.previous")).getParent().resolveSibling("lib");
    List<URL> urls = new ArrayList<>();
    urls.add(JavaWrites.class.getProtectionDomain().getCodeSource().getLocation());
    try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib, "*.jar")) {
      for (Path jar : jars) {
        urls.add(jar.toUri().toURL());
      }
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }
}
