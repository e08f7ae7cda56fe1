package io.rutile.bench.raft;

import io.rutile.base.clock.Clock;
import io.rutile.base.file.Directories;
import io.rutile.base.log.LogConfig;
import io.rutile.base.log.Logging;
import io.rutile.store.settings.RaftstoreConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/**
 * A process of its own for each side of {@link MicroRaftComparison}. Arguments: {@code rutile} or
 * {@code microraft}, and the number of regions. For every line with a number it loads its cluster
 * for so many seconds and answers with the writes of a second; it ends with its input.
 */
final class ReplicationProcess {
  private ReplicationProcess() {}

  public static void main(String[] arguments) throws Exception {
    Logging.start(LogConfig.quiet());
    int regions = Integer.parseInt(arguments[1]);
    Path directory = Files.createTempDirectory("rutile-replication");
    try {
      if (arguments[0].equals("rutile")) {
        try (RaftCluster cluster =
            new RaftCluster(
                directory,
                3,
                StateMachine.COUNTING,
                RaftstoreConfig.defaults()
                    .with("raftstore.store-pool-size", 1)
                    .with("raftstore.apply-pool-size", 1))) {
          cluster.populate(regions);
          serve(cluster::writes);
        }
      } else {
        try (MicroRaftCluster cluster = new MicroRaftCluster(directory, regions)) {
          serve(cluster::writes);
        }
      }
    } finally {
      Directories.delete(directory);
    }
  }

  /** Makes the writes of a given size. */
  private interface Writes {
    LongFunction<? extends CompletableFuture<?>> ofSize(int entryBytes);
  }

  private static void serve(Writes writes) throws IOException {
    LoadOptions options = new LoadOptions();
    options.inFlight = 512;
    options.entryBytes = 256;
    var write = writes.ofSize(options.entryBytes);
    BufferedReader orders =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
    System.out.println("ready");
    for (String line = orders.readLine(); line != null; line = orders.readLine()) {
      options.durationSeconds = Integer.parseInt(line);
      System.out.println(new RaftLoad(options, Clock.system(), write).run());
    }
  }
}
