package io.rutile.verify.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.base.testing.FirstSeed;
import io.rutile.client.Bytes;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Corrupts one file of one of three real stores under load, again and again. No acknowledged write
 * may be lost or read wrong, and the store either heals or refuses to start. {@code -Drutile.cases}
 * sets the number of cases.
 */
@Tag("night")
class CorruptionCampaignTest {
  private static final int CASES = Integer.getInteger("rutile.cases", 2);
  private static final int CASES_PER_CLUSTER = Integer.getInteger("rutile.casesPerCluster", 10);
  private static final int REGIONS = 4;
  private static final int FIRST_KEYS = 2_000;
  private static final int BATCH = 200;
  private static final Duration WRITE_PAUSE = Duration.ofMillis(50);

  /** Small buffers and files, so that a few megabytes fill several levels. */
  private static final String CONFIG =
      """

      [rocksdb.titan]
      enabled = true
      [rocksdb.defaultcf]
      write-buffer-size = "1MB"
      target-file-size-base = "1MB"
      level0-file-num-compaction-trigger = 3
      [rocksdb.defaultcf.titan]
      min-blob-size = "3KB"
      """;

  private static final String ENCRYPTION =
      """
      [security.encryption]
      data-encryption-method = "aes256-ctr"
      [security.encryption.master-key]
      type = "file"
      path = "%s"
      """;

  private enum Target {
    SST("db", "\\d+\\.sst"),
    BLOB("db", "\\d+\\.blob"),
    WAL("db", "\\d+\\.log"),
    MANIFEST("db", "MANIFEST-\\d+"),
    RAFT_LOG("raft-engine", ".*\\.raftlog");

    final String directory;
    final String names;

    Target(String directory, String names) {
      this.directory = directory;
      this.names = names;
    }
  }

  private enum Fault {
    FLIP,
    ZERO,
    TRUNCATE,
    DELETE
  }

  private enum Outcome {
    /** Unused bytes were hit, or recovery replayed what was lost. */
    UNNOTICED,
    REPLICAS_REPLACED,
    STORE_REBUILT,
    REFUSES_TO_START
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final long seed = FirstSeed.get();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final Map<Outcome, Integer> outcomes = new TreeMap<>();
  private int cases;

  @Test
  void noWriteIsLostAndNoValueIsWrong() throws IOException {
    System.out.println("seed " + seed);
    Path masterKey = Files.writeString(directory.resolve("master.key"), "ab".repeat(32) + "\n");
    for (boolean encrypted = random.nextBoolean(); cases < CASES; encrypted = !encrypted) {
      Path home = directory.resolve("from-case-" + cases);
      String config = CONFIG + (encrypted ? ENCRYPTION.formatted(masterKey) : "");
      try (ClusterProcesses cluster = ClusterProcesses.start(home, 3, 1, config);
          Connections connections = new Connections(cluster.pdEndpoint())) {
        new Round(cluster, connections, home, encrypted).run();
      }
      Directories.delete(home);
    }
    System.out.printf("RESULT corruption seed=%d cases=%d %s%n", seed, cases, outcomes);
  }

  /** The cases of one cluster. */
  private final class Round {
    private final ClusterProcesses cluster;
    private final Connections connections;
    private final Path home;
    private final boolean encrypted;
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicBoolean over = new AtomicBoolean();

    Round(ClusterProcesses cluster, Connections connections, Path home, boolean encrypted) {
      this.cluster = cluster;
      this.connections = connections;
      this.home = home;
      this.encrypted = encrypted;
    }

    void run() throws IOException {
      cluster.await("three replicas", () -> connections.replicated(3));
      for (int region = 1; region < REGIONS; region++) {
        byte[] start = String.valueOf(region).getBytes(UTF_8);
        cluster.await("a split", () -> connections.split(start));
      }
      while (acknowledged.get() < FIRST_KEYS) {
        write(BATCH);
      }
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(this::keepWriting, task -> Thread.ofPlatform().start(task));
      try {
        int end = Math.min(CASES, cases + CASES_PER_CLUSTER);
        Outcome last = Outcome.UNNOTICED;
        while (cases < end && last != Outcome.REFUSES_TO_START) {
          last = play();
          outcomes.merge(last, 1, Integer::sum);
          cases++;
        }
      } finally {
        over.set(true);
      }
      load.join();
    }

    private Outcome play() throws IOException {
      int store = random.nextInt(cluster.size());
      Target target = Target.values()[random.nextInt(Target.values().length)];
      Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
      // Only data files are read while the store runs.
      boolean running = (target == Target.SST || target == Target.BLOB) && random.nextBoolean();
      Path data = home.resolve("store-" + store);
      int logged = log(store).length();
      if (!running) {
        cluster.kill(store);
      }
      Path file = corrupt(data, target, fault, random.split());
      System.out.printf(
          "case %d: %s %s, running=%b, encrypted=%b%n", cases, fault, file, running, encrypted);
      if (!running) {
        cluster.restart(store);
      }
      readAll();
      Outcome outcome = Outcome.REFUSES_TO_START;
      if (recovers(store)) {
        String news = log(store).substring(logged);
        outcome =
            news.contains("corruption confirmed") ? Outcome.REPLICAS_REPLACED : Outcome.UNNOTICED;
        if (news.contains("starting the store empty")) {
          outcome = Outcome.STORE_REBUILT;
          Directories.delete(data.resolve("db/corrupt"));
          Directories.delete(data.resolve("raft-engine/corrupt"));
        }
      } else {
        String said =
            Files.readString(home.resolve("store-" + store + ".out"))
                + log(store).substring(logged);
        List<String> reasons =
            said.lines()
                .filter(line -> line.startsWith("rutile") || line.contains("[FATAL]"))
                .toList();
        assertThat(reasons).as("why store %d exits", store).isNotEmpty();
        System.out.println(reasons.getLast());
      }
      readAll();
      System.out.println("  " + outcome);
      for (int i = 0; i < cluster.size(); i++) {
        assertThat(log(i)).as("log of store %d", i).doesNotContain("replicas differ");
        assertThat(i == store || cluster.alive(i)).as("store %d runs", i).isTrue();
      }
      return outcome;
    }

    /** Scrubs until nothing more is found. Like a supervisor, restarts a store that has exited. */
    private boolean recovers(int store) {
      int restarts = 0;
      while (true) {
        cluster.await("the store is whole or gone", () -> !cluster.alive(store) || isWhole(store));
        if (!cluster.alive(store)) {
          if (restarts++ > 0) {
            return false;
          }
          cluster.restart(store);
          continue;
        }
        int found = count(store, "corruption confirmed");
        IntStream.range(0, cluster.size()).forEach(this::scrub);
        if (isWhole(store) && count(store, "corruption confirmed") == found) {
          return true;
        }
      }
    }

    private boolean isWhole(int store) {
      return cluster.statusPage(store, "GET", "/metrics").contains("\nrutile_corruptions 0")
          && cluster.statusPage(store, "GET", "/scrub").contains("running")
          && connections.replicated(3);
    }

    /** A store that restarts itself meanwhile forgets the request, so it is repeated. */
    private void scrub(int store) {
      int finished = count(store, "scrub finished");
      cluster.await(
          "a scrub",
          () -> {
            if (cluster.statusPage(store, "GET", "/scrub").contains("\"running\":false")
                && count(store, "scrub finished") > finished) {
              return true;
            }
            cluster.statusPage(store, "POST", "/scrub");
            LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
            return !cluster.alive(store);
          });
    }

    private int count(int store, String line) {
      return log(store).split(line, -1).length - 1;
    }

    private String log(int store) {
      try {
        return new String(Files.readAllBytes(cluster.log(store)), UTF_8);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void keepWriting() {
      while (!over.get()) {
        write(1);
        LockSupport.parkNanos(WRITE_PAUSE.toNanos());
      }
    }

    /** A key has only one value, so a retry that arrives late does no harm. */
    private void write(int count) {
      Map<Bytes, Bytes> entries = entries(acknowledged.get(), acknowledged.get() + count);
      Connections.patiently(() -> {
        connections.raw().putAll(entries);
        return true;
      });
      acknowledged.addAndGet(count);
    }

    private void readAll() {
      int end = acknowledged.get();
      for (int from = 0; from < end; from += BATCH) {
        Map<Bytes, Bytes> expected = entries(from, Math.min(end, from + BATCH));
        Map<Bytes, Bytes> found =
            Connections.patiently(() -> connections.raw().getAll(expected.keySet()));
        assertThat(
                expected.keySet().stream().filter(key -> !expected.get(key).equals(found.get(key))))
            .as("lost or wrong in case %d of seed %d", cases, seed)
            .isEmpty();
      }
    }
  }

  private Map<Bytes, Bytes> entries(int from, int to) {
    Map<Bytes, Bytes> entries = new HashMap<>();
    for (int i = from; i < to; i++) {
      SplittableRandom contents = new SplittableRandom(seed + i);
      byte[] value = new byte[100 + contents.nextInt(4_000)];
      contents.nextBytes(value);
      entries.put(Bytes.of(i % REGIONS + "/" + i), Bytes.of(value));
    }
    return entries;
  }

  /** Chooses again if a compaction deletes the file first. */
  private static Path corrupt(Path data, Target target, Fault fault, SplittableRandom random)
      throws IOException {
    while (true) {
      List<Path> files;
      try (Stream<Path> all = Files.list(data.resolve(target.directory))) {
        files =
            all.filter(file -> file.getFileName().toString().matches(target.names))
                .sorted()
                .toList();
      }
      assertThat(files).as("%s files in %s", target, data).isNotEmpty();
      Path file = files.get(random.nextInt(files.size()));
      try {
        apply(fault, file, usedOffset(file, random));
        return file;
      } catch (NoSuchFileException e) {
        System.out.println(file + " was compacted away");
      }
    }
  }

  /** A random offset before the zeros of preallocation. */
  private static int usedOffset(Path file, SplittableRandom random) throws IOException {
    byte[] contents = Files.readAllBytes(file);
    int used = contents.length;
    while (used > 0 && contents[used - 1] == 0) {
      used--;
    }
    return random.nextInt(Math.max(1, used));
  }

  private static void apply(Fault fault, Path path, int offset) throws IOException {
    if (fault == Fault.DELETE) {
      Files.delete(path);
      return;
    }
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(offset);
      if (fault == Fault.TRUNCATE) {
        file.setLength(offset);
      } else if (fault == Fault.ZERO) {
        file.write(new byte[(int) Math.min(4_096, file.length() - offset)]);
      } else {
        int old = file.read();
        file.seek(offset);
        file.write(old ^ 4);
      }
    }
  }
}
