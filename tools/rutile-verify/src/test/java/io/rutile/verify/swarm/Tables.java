package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.testing.Nightly;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.metapb.Peer;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.verify.cluster.Endpoints;
import io.rutile.verify.cluster.ProcessTables;
import io.rutile.verify.pairs.PairCounts;
import io.rutile.verify.workload.Keys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A workload that combines every kind of data change with every way to read data, using the clients
 * and the model of {@code DataMovementSim}. It outlives the other workloads, because it also checks
 * the loss of a majority. Owned by: the test thread.
 */
final class Tables implements AutoCloseable {
  /** A cluster can be restored only once, so each restore has its own target. */
  private static final int RESTORES = 3;

  /** Long enough for a few backups, whole-table operations and GC rounds, except in CI. */
  private static final Duration MIN_RUN_TIME = Duration.ofSeconds(Nightly.rounds(0, 60));

  private final Testbed bed;
  private final Supervisor supervisor;
  private final Path storage;
  private final ProcessTables tables;

  Tables(Testbed bed) {
    this.bed = bed;
    supervisor = bed.supervisor();
    Endpoints endpoints =
        new Endpoints(
            bed.api().version,
            bed.connections().pd(),
            bed.admin()::sendToPdOrThrow,
            bed.cluster().security.channelOptions(),
            storeId -> bed.channel(Peer.newBuilder().setStoreId(storeId).build()));
    storage = bed.directory().resolve("backups");
    tables = new ProcessTables(endpoints, bed.plan().coverage(), storage, bed.plan().seed());
  }

  List<ByteString> splitKeys() {
    return tables.splitKeys();
  }

  long progress() {
    return tables.progress();
  }

  void start() throws IOException {
    Files.createDirectory(storage);
    if (tables.needsRetention()) {
      supervisor.await(
          "stores refuse reads below the safe point",
          () -> bed.admin().pd("POST", "config", Map.of("gc.retention", "1000h")).isPresent());
    }
    supervisor.watch(tables::check);
    supervisor.runWithTimeout("the clients of the tables start", tables::start);
  }

  void stop() throws IOException {
    supervisor.runWithTimeout("the clients of the tables finish", () -> tables.stop(MIN_RUN_TIME));
  }

  void destroyTable() throws IOException {
    supervisor.await(
        "no replica moves",
        () ->
            bed.admin().pauseSchedulers(Supervisor.TIMEOUT)
                && bed.admin()
                    .pd("GET", "operators", Map.of())
                    .filter(operators -> Admin.json(Optional.of(operators)).isEmpty())
                    .isPresent());
    supervisor.runWithTimeout("a table is destroyed", tables::destroyTable);
  }

  void checkAcross(MajorityLoss loss) throws IOException {
    supervisor.runWithTimeout("the history of the tables is complete", tables::beforeLoss);
    loss.execute();
    supervisor.runWithTimeout("the tables have only values that were committed", tables::afterLoss);
  }

  /** Returns the combinations of a data change and a read path that the run has covered. */
  PairCounts verify() throws IOException {
    if (bed.api() != Api.V1TTL) {
      resolveForeignLocks();
    }
    supervisor.runWithTimeout("the tables agree with their history", tables::verify);
    for (int i = 0; i < Nightly.rounds(1, RESTORES); i++) {
      Path directory = bed.directory().resolve("restored-" + i);
      supervisor.runWithTimeout("a restore agrees with the history", () -> restoreInto(directory));
    }
    supervisor.log("verified " + tables.progress() + " versions, in " + tables.pairs() + " pairs");
    return tables.pairs();
  }

  /** A lock would hold back the feeds and watches, which span all keys. */
  private void resolveForeignLocks() throws IOException {
    for (int range = 0; range < Testbed.RANGES; range++) {
      KeyRange keys = KeyRange.withPrefix(Arrays.copyOf(Keys.key("", range), 2));
      supervisor.await(
          "the locks of other workloads are resolved",
          () -> bed.connections().resolveLocks(bed.api().keyspace(false), keys));
    }
  }

  private void restoreInto(Path directory) {
    try (OneNode target = OneNode.start(directory, bed.api().settings);
        PdHttp http = new PdHttp(target.endpoint(), null)) {
      tables.restoreInto(
          new Endpoints(
              bed.api().version,
              target.pdClient(),
              http::send,
              ChannelOptions.DEFAULT,
              _ -> target.channel()));
    }
  }

  @Override
  public void close() {
    tables.close();
  }
}
