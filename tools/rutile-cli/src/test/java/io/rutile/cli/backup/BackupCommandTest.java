package io.rutile.cli.backup;

import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.cli.CommandRun;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.ConflictException;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.RawKv;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.pd.PdClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backs up a cluster under load and restores it into empty ones, through the commands. */
class BackupCommandTest {
  private static final int ACCOUNTS = 40;
  private static final int INITIAL_BALANCE = 100;

  @TempDir static Path directory;

  private static OneNode source;

  @BeforeAll
  static void start() {
    source =
        OneNode.start(
            directory.resolve("source"),
            Map.of(
                "backup.sst-max-size", "1KB",
                "log-backup.max-flush-interval", "1s",
                "log-backup.min-ts-interval", "200ms"));
    source.splitAtRaw("account-C", "account-M");
    long unused =
        withRetries(() -> {
          Transaction all = source.db().begin();
          for (int i = 0; i < ACCOUNTS; i++) {
            all.put(account(i), balance(INITIAL_BALANCE));
          }
          return all.commit();
        });
  }

  @AfterAll
  static void stop() {
    source.close();
  }

  private static void change(Consumer<Transaction> change) {
    long unused =
        withRetries(() -> {
          Transaction transaction = source.db().begin();
          change.accept(transaction);
          return transaction.commit();
        });
  }

  private static Bytes account(int number) {
    return Bytes.of("account-" + (char) ('A' + number));
  }

  /** Every third value is too long to be inlined in its write record. */
  private static Bytes balance(int amount) {
    return Bytes.of(amount + (amount % 3 == 0 ? " ".repeat(300) : ""));
  }

  private static int amount(Bytes value) {
    return Integer.parseInt(value.toUtf8().strip());
  }

  private static Map<String, Integer> balances(OneNode cluster, long timestamp) {
    Map<String, Integer> balances = new TreeMap<>();
    for (KeyValue pair :
        withRetries(
            () -> cluster.db().snapshot(timestamp).scan(Range.prefix(Bytes.of("a"))).toList())) {
      balances.put(pair.key().toUtf8(), amount(pair.value()));
    }
    return balances;
  }

  private static void transfer(Rutile client, SplittableRandom random) {
    boolean fast = random.nextBoolean();
    TransactionOptions options =
        TransactionOptions.OPTIMISTIC.withAsyncCommit(fast).withOnePhaseCommit(fast);
    Transaction transaction = client.begin(options);
    int payer = random.nextInt(ACCOUNTS);
    int payee = (payer + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    try {
      int payerBalance = amount(transaction.get(account(payer)).orElseThrow());
      int payeeBalance = amount(transaction.get(account(payee)).orElseThrow());
      transaction.put(account(payer), balance(payerBalance - 1));
      transaction.put(account(payee), balance(payeeBalance + 1));
      transaction.commit();
    } catch (ConflictException | UnavailableException | UndeterminedException e) {
      // Whether it took effect or not, the sum is the same.
    }
  }

  private static CommandRun run(OneNode cluster, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--pd", cluster.endpoint()));
    CommandRun run = CommandRun.of(all.toArray(String[]::new));
    assertThat(run.err()).isEmpty();
    return run;
  }

  /** Returns a path that does not exist yet; the command creates it. */
  private static String pathOf(String name) {
    return directory.resolve(name).toString();
  }

  @Test
  void missingParentDirectoryIsReported() {
    CommandRun run = CommandRun.of("backup", pathOf("no/where"), "--pd", source.endpoint());
    assertThat(run.err()).isEqualTo("rutile: directory " + pathOf("no") + " does not exist\n");
  }

  private static long timestampOf(CommandRun backup) {
    String out = backup.out();
    if (out.indexOf('(') < 0) {
      return 0;
    }
    return Long.parseLong(out.substring(out.indexOf('(') + 1, out.indexOf(')')));
  }

  @Test
  void backupUnderLoadRestoresAConsistentSnapshot() throws Exception {
    String full = pathOf("full");
    String incremental = pathOf("later");
    AtomicBoolean running = new AtomicBoolean(true);
    List<Future<?>> workers = new ArrayList<>();
    long fullTs;
    long incrementalTs;
    change(transaction -> transaction.put(Bytes.of("closed"), Bytes.of("1")));
    try (ExecutorService threads = Executors.newFixedThreadPool(3)) {
      for (int i = 0; i < 3; i++) {
        SplittableRandom random = new SplittableRandom(i);
        workers.add(
            threads.submit(() -> {
              Rutile client = source.db();
              while (running.get()) {
                transfer(client, random);
              }
            }));
      }
      try {
        fullTs = timestampOf(run(source, "backup", full));
        change(transaction -> transaction.delete(Bytes.of("closed")));
        incrementalTs = timestampOf(run(source, "backup", incremental, "--since", full));
      } finally {
        running.set(false);
      }
      for (Future<?> worker : workers) {
        worker.get();
      }
    }
    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of())) {
      target.splitAtRaw("account-E");
      run(target, "restore", full, incremental);
      for (long timestamp : new long[] {fullTs, incrementalTs}) {
        Map<String, Integer> restored = balances(target, timestamp);
        assertThat(restored).hasSize(ACCOUNTS).isEqualTo(balances(source, timestamp));
        assertThat(restored.values().stream().mapToInt(i -> i).sum())
            .isEqualTo(ACCOUNTS * INITIAL_BALANCE);
      }
      assertThat(withRetries(() -> target.db().snapshot(fullTs).get(Bytes.of("closed"))))
          .isPresent();
      assertThat(withRetries(() -> target.db().snapshot(incrementalTs).get(Bytes.of("closed"))))
          .isEmpty();
      assertThat(PdClient.await(target.pdClient().scanRegions(new byte[0], new byte[0], 0)))
          .as("a region for each part of the backup")
          .hasSizeGreaterThan(1);
      CommandRun secondRestore = CommandRun.of("restore", full, "--pd", target.endpoint());
      assertThat(secondRestore.err()).contains("the cluster has data in the range of the backup");
    }
    assertThat(CommandRun.of("backup", "verify", full).out()).contains("files verified");
    Path file;
    try (Stream<Path> files = Files.walk(Path.of(full))) {
      file = files.filter(path -> path.toString().endsWith("write.sst")).findFirst().orElseThrow();
    }
    byte[] content = Files.readAllBytes(file);
    content[content.length / 2] ^= 1;
    Files.write(file, content);
    assertThat(CommandRun.of("backup", "verify", full).err()).contains("is corrupt");
    assertThat(CommandRun.of("backup", full, "--pd", source.endpoint()).err())
        .contains("already contains a backup");
  }

  /** The log starts before the backup and continues past the restore point. */
  @Test
  void logRestoresToAPointInTime() throws Exception {
    String log = pathOf("log");
    String full = pathOf("before");
    Rutile client = source.db();
    SplittableRandom random = new SplittableRandom(5);
    String method = "--log.crypter.method=aes128-ctr";
    String key = "--log.crypter.key=" + "5a".repeat(16);
    assertThat(CommandRun.of("log-backup", "start", log, key, "--pd", source.endpoint()).err())
        .contains("has no effect without --log.crypter.method");
    run(source, "log-backup", "start", log, method, key);
    assertThat(CommandRun.of("log-backup", "start", log, "--pd", source.endpoint()).err())
        .contains("a log backup task already exists");
    for (int i = 0; i < 20; i++) {
      transfer(client, random);
    }
    run(source, "backup", full);
    Map<Long, Map<String, Integer>> balancesByTs = new TreeMap<>();
    for (int i = 0; i < 20; i++) {
      transfer(client, random);
      long now = withRetries(client::timestamp);
      balancesByTs.put(now, balances(source, now));
    }
    long restoreTs = withRetries(client::timestamp);
    for (int i = 0; i < 20; i++) {
      transfer(client, random);
    }
    long last = withRetries(client::timestamp);
    await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> timestampOf(run(source, "log-backup", "status")) >= last);
    run(source, "log-backup", "stop");
    assertThat(run(source, "log-backup", "status").out()).contains("no log backup task is running");
    try (OneNode target = OneNode.start(directory.resolve("moment"), Map.of())) {
      String to = Long.toUnsignedString(restoreTs);
      assertThat(CommandRun.of("restore", full, "--log", log, "--pd", target.endpoint()).err())
          .contains("the log is encrypted, but no key was given");
      String wrongKey = "--log.crypter.key=" + "00".repeat(16);
      assertThat(
              CommandRun.of(
                      "restore", full, "--log", log, method, wrongKey, "--pd", target.endpoint())
                  .err())
          .contains("another key");
      assertThat(balances(target, last)).isEmpty();
      run(target, "restore", full, "--log", log, "--to", to, method, key);
      Map<String, Integer> restored = balances(target, last);
      assertThat(restored)
          .isEqualTo(balances(source, restoreTs))
          .isNotEqualTo(balances(source, last));
      balancesByTs.forEach((time, balances) -> {
        assertThat(balances(target, time)).isEqualTo(balances);
        assertThat(balances.values().stream().mapToInt(i -> i).sum())
            .isEqualTo(ACCOUNTS * INITIAL_BALANCE);
      });
    }
  }

  @Test
  void encryptedBackupOfAKeyRangeRestores() throws Exception {
    String location = pathOf("secret");
    String key = "00".repeat(16);
    String[] crypter = {"--crypter.method", "aes128-ctr", "--crypter.key", key};
    String start = account(10).toHex();
    String end = account(20).toHex();
    long timestamp =
        timestampOf(
            run(
                source,
                "backup",
                location,
                "--start",
                start,
                "--end",
                end,
                crypter[0],
                crypter[1],
                crypter[2],
                crypter[3]));
    assertThat(CommandRun.of("backup", "verify", location).err()).contains("needs its key");
    try (OneNode target = OneNode.start(directory.resolve("second"), Map.of())) {
      run(target, "restore", location, crypter[0], crypter[1], crypter[2], crypter[3]);
      assertThat(balances(target, timestamp)).hasSize(10);
    }
  }

  @Test
  void rawBackupOfAKeyRangeKeepsTtls() throws Exception {
    String location = pathOf("raw");
    try (OneNode from =
        OneNode.start(directory.resolve("raw1"), Map.of("storage.enable-ttl", "true"))) {
      for (int i = 0; i < 300; i++) {
        RawKv raw = i == 7 ? from.raw().withTtl(Duration.ofSeconds(10_000)) : from.raw();
        raw.put(Bytes.of("key" + i), Bytes.of("value" + i));
      }
      from.raw().put(Bytes.of("other"), Bytes.of("1"));
      String start = Bytes.of("key").toHex();
      String end = Bytes.of("kez").toHex();
      run(from, "backup", location, "--raw", "--start", start, "--end", end);
    }
    try (OneNode to =
        OneNode.start(
            directory.resolve("raw2"),
            Map.of("log-backup.enable", "false", "storage.enable-ttl", "true"))) {
      assertThat(CommandRun.of("log-backup", "start", location, "--pd", to.endpoint()).err())
          .contains("log-backup.enable is false");
      run(to, "restore", location);
      assertThat(to.raw().scan(Range.prefix(Bytes.of("key")))).hasSize(300);
      assertThat(to.raw().get(Bytes.of("key7"))).hasValue(Bytes.of("value7"));
      assertThat(to.raw().ttl(Bytes.of("key7")).orElseThrow().toSeconds()).isBetween(1L, 10_000L);
      assertThat(to.raw().ttl(Bytes.of("key8"))).isEmpty();
      assertThat(to.raw().get(Bytes.of("other"))).isEmpty();
    }
  }
}
