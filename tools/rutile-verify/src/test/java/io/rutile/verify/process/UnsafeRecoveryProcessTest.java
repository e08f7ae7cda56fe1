package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.verify.workload.Connections;
import io.rutile.verify.workload.Keys;
import io.rutile.verify.workload.PutLatency;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests unsafe recovery after the permanent loss of two of three stores: online with {@code pd-ctl
 * unsafe remove-failed-stores}, and offline with {@code tikv-ctl unsafe-recover}. The surviving
 * store's raw and transactional data must be readable and writable again. After two empty stores
 * join, every region must have three replicas, none on a lost store.
 */
class UnsafeRecoveryProcessTest {
  private static final int KEYS = 40;
  private static final Pattern APPLIED = Pattern.compile("\"applied_index\"\\s*:\\s*(\\d+)");
  private static final Bytes ACCOUNT = Bytes.of("z-account");

  private static final Bytes NEW_VALUE = Bytes.of("fresh");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private int runs;

  /** A loaded three-store cluster whose second and third stores have been killed permanently. */
  private static final class DegradedCluster implements AutoCloseable {
    final ClusterProcesses cluster;
    final Connections connections;
    final List<byte[]> keys;
    final List<Long> lostStores;

    DegradedCluster(Path directory) {
      cluster = ClusterProcesses.start(directory, 3);
      connections = new Connections(cluster.pdEndpoint());
      cluster.await("three replicas", () -> connections.isReplicated(3));
      for (byte[] key : Keys.SPLITS) {
        cluster.await("a split", () -> connections.split(key));
      }
      keys = new PutLatency(connections, "kept", KEYS).keys();
      keys.forEach(key -> connections.raw().put(Bytes.of(key), Bytes.of(key)));
      commit(connections, "100");
      cluster.await("all replicas have caught up", () -> appliedIndexesMatch(cluster, connections));
      lostStores =
          List.of(
              connections.storeIdByAddress(cluster.address(1)),
              connections.storeIdByAddress(cluster.address(2)));
      cluster.kill(1);
      cluster.kill(2);
      for (long store : lostStores) {
        cluster.await(
            "PD marks the store disconnected",
            () -> cluster.stateInPd(store).equals("Disconnected"));
      }
    }

    /** Checks that the surviving store's data can be read and overwritten. */
    void assertReadableAndWritable() {
      for (byte[] key : keys) {
        assertThat(connections.raw().get(Bytes.of(key))).hasValue(Bytes.of(key));
      }
      assertThat(read(connections)).isEqualTo("100");
      commit(connections, "70");
      assertThat(read(connections)).isEqualTo("70");
      keys.forEach(key -> connections.raw().put(Bytes.of(key), NEW_VALUE));
      for (byte[] key : keys) {
        assertThat(connections.raw().get(Bytes.of(key))).hasValue(NEW_VALUE);
      }
    }

    /**
     * Adds two empty stores, and checks that every region gets three replicas, none on a lost
     * store.
     */
    long addReplacementStores() {
      long startNanos = System.nanoTime();
      cluster.addStore();
      cluster.addStore();
      cluster.await("three replicas again", () -> connections.isReplicated(3));
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      assertThat(connections.regions())
          .allSatisfy(region ->
              assertThat(region.region().getPeersList())
                  .noneMatch(peer -> lostStores.contains(peer.getStoreId())));
      for (byte[] key : keys) {
        assertThat(connections.raw().get(Bytes.of(key))).hasValue(NEW_VALUE);
      }
      return millis;
    }

    @Override
    public void close() {
      connections.close();
      cluster.close();
    }
  }

  @Test
  @Tag("night")
  void onlineRecoveryRestoresServiceOnOneStore() {
    try (DegradedCluster degraded = new DegradedCluster(directory)) {
      ClusterProcesses cluster = degraded.cluster;
      long startNanos = System.nanoTime();
      PdCtlRunner ctl = new PdCtlRunner(directory, cluster.pdEndpoints());
      String lostStores = degraded.lostStores.get(0) + "," + degraded.lostStores.get(1);
      ctl.run("unsafe", "remove-failed-stores", lostStores, "--dry-run");
      cluster.await("the plan", () -> stage(ctl).contains("Dry run finished"));
      assertThat(stage(ctl)).contains("comes from region").doesNotContain("is recreated empty");
      assertThat(degraded.lostStores)
          .noneMatch(store -> cluster.stateInPd(store).equals("Tombstone"));
      ctl.run("unsafe", "remove-failed-stores", lostStores);
      cluster.await("the recovery ends", () -> stage(ctl).contains("Unsafe recovery f"));
      assertThat(stage(ctl)).contains("Unsafe recovery finished");
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      degraded.assertReadableAndWritable();
      long refillMillis = degraded.addReplacementStores();
      System.out.printf(
          "RESULT unsafe-recovery regions=%d keys=%d millis=%d refillMillis=%d%n",
          degraded.connections.regions().size(), KEYS, millis, refillMillis);
      assertThat(degraded.lostStores)
          .allMatch(store -> cluster.stateInPd(store).equals("Tombstone"));
    }
  }

  @Test
  @Tag("night")
  void offlineRecoveryRestoresServiceOnOneStore() {
    try (DegradedCluster degraded = new DegradedCluster(directory)) {
      ClusterProcesses cluster = degraded.cluster;
      String lostStores = degraded.lostStores.get(0) + "," + degraded.lostStores.get(1);
      String[] subcommand = {
        "unsafe-recover", "remove-fail-stores", "-s", lostStores, "--all-regions"
      };
      assertThat(tikvCtl(1, subcommand)).contains("is open in another process");
      cluster.stop(0);
      long startNanos = System.nanoTime();
      assertThat(tikvCtl(0, "bad-regions")).contains("all regions are healthy");
      assertThat(tikvCtl(0, subcommand)).contains("removed the failed stores from");
      cluster.restart(0);
      cluster.awaitServing();
      degraded.assertReadableAndWritable();
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      System.out.printf(
          "RESULT offline-recovery regions=%d keys=%d millis=%d refillMillis=%d%n",
          degraded.connections.regions().size(), KEYS, millis, degraded.addReplacementStores());
    }
  }

  /** Runs a tikv-ctl subcommand on the first store's data, and returns its output. */
  private String tikvCtl(int exitCode, String... arguments) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("tikv-ctl", "--data-dir", directory.resolve("store-0").toString()));
    command.addAll(List.of(arguments));
    Path output = directory.resolve("tikv-ctl-" + runs++ + ".out");
    try (RutileProcess process = RutileProcess.start(output, command)) {
      process.await();
      assertThat(process.exitCode()).as(process.output()).isEqualTo(exitCode);
      return process.output();
    }
  }

  private static String stage(PdCtlRunner ctl) {
    return ctl.run("unsafe", "remove-failed-stores", "show");
  }

  private static void commit(Connections connections, String balance) {
    connections.db().update(txn -> txn.put(ACCOUNT, Bytes.of(balance)));
  }

  private static String read(Connections connections) {
    return connections.db().snapshot().get(ACCOUNT).orElseThrow().toUtf8();
  }

  /** Whether all stores have applied the same entries of every region. */
  private static boolean appliedIndexesMatch(ClusterProcesses cluster, Connections connections) {
    return connections.regions().stream()
        .allMatch(region -> {
          long id = region.region().getId();
          long first = appliedIndex(cluster.regionPage(0, id));
          return first > 0
              && first == appliedIndex(cluster.regionPage(1, id))
              && first == appliedIndex(cluster.regionPage(2, id));
        });
  }

  private static long appliedIndex(String page) {
    Matcher index = APPLIED.matcher(page);
    return index.find() ? Long.parseLong(index.group(1)) : -1;
  }
}
