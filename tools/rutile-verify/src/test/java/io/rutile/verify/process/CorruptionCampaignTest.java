package io.rutile.verify.process;

import static io.rutile.verify.process.CorruptionCase.SERVERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.base.testing.FirstSeed;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Corrupts one file of one of three stores and three PD members under load, again and again. No
 * acknowledged write may be lost or read wrong, and the server either heals or refuses to start.
 *
 * <p>Runs the cases from {@code -Drutile.firstCase} up to {@code -Drutile.cases}, and prints a line
 * for each. Cases share a cluster; after a failure its files stay, and a new one takes over.
 */
@Tag("night")
class CorruptionCampaignTest {
  private static final int FIRST_CASE = Integer.getInteger("rutile.firstCase", 0);
  private static final int CASES = Integer.getInteger("rutile.cases", 2);

  /** Every other cluster is encrypted. */
  private static final int CASES_PER_CLUSTER = 20;

  /** Small buffers and files, so that a megabyte fills several of each kind. */
  private static final String CONFIG =
      """
      [raft-engine]
      target-file-size = "1MB"
      [rocksdb.titan]
      enabled = true
      [rocksdb.defaultcf]
      write-buffer-size = "256KB"
      target-file-size-base = "256KB"
      level0-file-num-compaction-trigger = 3
      [rocksdb.defaultcf.titan]
      min-blob-size = "1KB"
      """;

  private static final String ENCRYPTION =
      """
      [security.encryption]
      data-encryption-method = "aes256-ctr"
      [security.encryption.master-key]
      type = "file"
      path = "%s"
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final long seed = FirstSeed.get();
  private final Map<CorruptedCluster.Outcome, Integer> outcomes = new TreeMap<>();
  private final List<Throwable> failures = new ArrayList<>();
  private int number = FIRST_CASE;

  @Test
  void noWriteIsLostAndNoValueIsWrong() throws IOException {
    Path masterKey = Files.writeString(directory.resolve("master.key"), "ab".repeat(32) + "\n");
    while (number < CASES) {
      boolean encrypted = (seed + number / CASES_PER_CLUSTER) % 2 == 0;
      Path home = directory.resolve("from-case-" + number);
      try {
        playOneCluster(
            home, CONFIG + (encrypted ? ENCRYPTION.formatted(masterKey) : ""), encrypted);
        Directories.delete(home);
      } catch (RuntimeException | AssertionError e) {
        failures.add(e);
        report(CorruptionCase.of(seed, number++), encrypted, "FAILED in " + home + ": " + e);
      }
    }
    System.out.printf(
        "RESULT corruption seed=%d cases=%d %s%n", seed, CASES - FIRST_CASE, outcomes);
    assertThat(failures).as("seed %d", seed).isEmpty();
  }

  private void playOneCluster(Path home, String config, boolean encrypted) throws IOException {
    try (ClusterProcesses processes = ClusterProcesses.start(home, SERVERS, SERVERS, config);
        Connections connections = new Connections(processes.pdEndpoints());
        CorruptedCluster cluster = new CorruptedCluster(processes, connections, seed)) {
      do {
        long start = System.nanoTime();
        CorruptionCase next = CorruptionCase.of(seed, number);
        CorruptedCluster.Result result = cluster.play(next);
        outcomes.merge(result.outcome(), 1, Integer::sum);
        long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
        report(next, encrypted, result.outcome() + " " + seconds + "s " + result.detail());
      } while (++number < CASES && number % CASES_PER_CLUSTER != 0);
    }
  }

  private void report(CorruptionCase played, boolean encrypted, String result) {
    System.out.printf(
        "case %d seed=%d %s %s server=%d running=%b encrypted=%b: %s%n",
        played.number(),
        seed,
        played.fault(),
        played.target(),
        played.server(),
        played.running(),
        encrypted,
        result.replaceAll("\\s+", " "));
  }
}
