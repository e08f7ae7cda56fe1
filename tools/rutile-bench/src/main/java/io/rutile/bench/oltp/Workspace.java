package io.rutile.bench.oltp;

import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A temporary directory and the servers that use it. Both are also removed when a signal ends the
 * JVM.
 */
final class Workspace implements AutoCloseable {
  private final Path directory;
  private final List<Runnable> stopActions = new ArrayList<>();
  private final Thread shutdownHook = Thread.ofPlatform().unstarted(this::cleanUp);

  Workspace(String prefix) throws IOException {
    directory = TempDirectory.create(prefix);
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Starts a cluster, without waiting for its servers to be ready. */
  synchronized LocalCluster startCluster(
      Path distribution, int firstPort, int stores, LocalCluster.StoreOptions options)
      throws IOException {
    LocalCluster cluster =
        new LocalCluster(
            distribution, directory.resolve("at" + firstPort), firstPort, stores, options);
    stopActions.add(cluster::close);
    cluster.start();
    return cluster;
  }

  synchronized Process startEchoStore() throws IOException {
    Process echo = EchoStore.spawn(directory.resolve("floor.log"));
    stopActions.add(() -> echo.destroyForcibly().onExit().join());
    return echo;
  }

  private synchronized void cleanUp() {
    stopActions.forEach(Runnable::run);
    if (Files.exists(directory)) {
      Directories.delete(directory);
    }
  }

  @Override
  public void close() {
    cleanUp();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}
