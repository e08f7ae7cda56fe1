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
  private static final class Loss implements AutoCloseable {
    final ClusterProcesses cluster;
    final Connections connections;
    final List<byte[]> keys;
    final List<Long> lost;

    Loss(Path directory) {
      cluster = ClusterProcesses.start(directory, 3);
      connections = new Connections(cluster.pdEndpoint());
      cluster.await("three replicas", () -> connections.replicated(3));
      for (byte[] key : Keys.SPLITS) {
        cluster.await("a split", () -> connections.split(key));
      }
      keys = new PutLatency(connections, "kept", KEYS).keys();
      keys.forEach(key -> connections.raw().put(Bytes.of(key), Bytes.of(key)));
      commit(connections, "100");
      cluster.await("all replicas have caught up", () -> equallyApplied(cluster, connections));
      lost =
          List.of(connections.storeAt(cluster.address(1)), connections.storeAt(cluster.address(2)));
      cluster.kill(1);
      cluster.kill(2);
      for (long store : lost) {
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
    long refill() {
      long from = System.nanoTime();
      cluster.addStore();
      cluster.addStore();
      cluster.await("three replicas again", () -> connections.replicated(3));
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - from);
      assertThat(connections.regions())
          .allSatisfy(region ->
              assertThat(region.region().getPeersList())
                  .noneMatch(peer -> lost.contains(peer.getStoreId())));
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
    try (Loss loss = new Loss(directory)) {
      ClusterProcesses cluster = loss.cluster;
      long from = System.nanoTime();
      PdCtlRun ctl = new PdCtlRun(directory, cluster.pdEndpoints());
      String lost = loss.lost.get(0) + "," + loss.lost.get(1);
      ctl.run("unsafe", "remove-failed-stores", lost, "--dry-run");
      cluster.await("the plan", () -> stage(ctl).contains("Dry run finished"));
      assertThat(stage(ctl)).contains("comes from region").doesNotContain("is recreated empty");
      assertThat(loss.lost).noneMatch(store -> cluster.stateInPd(store).equals("Tombstone"));
      ctl.run("unsafe", "remove-failed-stores", lost);
      cluster.await("the recovery ends", () -> stage(ctl).contains("Unsafe recovery f"));
      assertThat(stage(ctl)).contains("Unsafe recovery finished");
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - from);
      loss.assertReadableAndWritable();
      long refillMillis = loss.refill();
      System.out.printf(
          "RESULT unsafe-recovery regions=%d keys=%d millis=%d refillMillis=%d%n",
          loss.connections.regions().size(), KEYS, millis, refillMillis);
      assertThat(loss.lost).allMatch(store -> cluster.stateInPd(store).equals("Tombstone"));
    }
  }

  @Test
  @Tag("night")
  void offlineRecoveryRestoresServiceOnOneStore() {
    try (Loss loss = new Loss(directory)) {
      ClusterProcesses cluster = loss.cluster;
      String lost = loss.lost.get(0) + "," + loss.lost.get(1);
      String[] subcommand = {"unsafe-recover", "remove-fail-stores", "-s", lost, "--all-regions"};
      assertThat(tikvCtl(1, subcommand)).contains("is open in another process");
      cluster.stop(0);
      long from = System.nanoTime();
      assertThat(tikvCtl(0, "bad-regions")).contains("all regions are healthy");
      assertThat(tikvCtl(0, subcommand)).contains("removed the failed stores from");
      cluster.restart(0);
      cluster.awaitServing();
      loss.assertReadableAndWritable();
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - from);
      System.out.printf(
          "RESULT offline-recovery regions=%d keys=%d millis=%d refillMillis=%d%n",
          loss.connections.regions().size(), KEYS, millis, loss.refill());
    }
  }

  /** Runs a tikv-ctl subcommand on the first store's data, and returns its output. */
  private String tikvCtl(int exitCode, String... words) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("tikv-ctl", "--data-dir", directory.resolve("store-0").toString()));
    command.addAll(List.of(words));
    Path output = directory.resolve("tikv-ctl-" + runs++ + ".out");
    try (RutileProcess process = RutileProcess.start(output, command)) {
      process.await();
      assertThat(process.exitCode()).as(process.output()).isEqualTo(exitCode);
      return process.output();
    }
  }

  private static String stage(PdCtlRun ctl) {
    return ctl.run("unsafe", "remove-failed-stores", "show");
  }

  private static void commit(Connections connections, String balance) {
    connections.db().update(txn -> txn.put(ACCOUNT, Bytes.of(balance)));
  }

  private static String read(Connections connections) {
    return connections.db().snapshot().get(ACCOUNT).orElseThrow().toUtf8();
  }

  /** Whether all stores have applied the same entries of every region. */
  private static boolean equallyApplied(ClusterProcesses cluster, Connections connections) {
    return connections.regions().stream()
        .allMatch(region -> {
          long id = region.region().getId();
          long first = applied(cluster.regionPage(0, id));
          return first > 0
              && first == applied(cluster.regionPage(1, id))
              && first == applied(cluster.regionPage(2, id));
        });
  }

  private static long applied(String page) {
    Matcher index = APPLIED.matcher(page);
    return index.find() ? Long.parseLong(index.group(1)) : -1;
  }
}
