package io.rutile.cli.backup;

import static io.rutile.cli.backup.SmallCluster.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.ErrorCategory;
import io.rutile.cli.CommandRun;
import io.rutile.client.kv.KvException;
import io.rutile.client.kv.RawClient;
import io.rutile.client.kv.Transaction;
import io.rutile.client.kv.TxnClient;
import io.rutile.client.kv.TxnOptions;
import io.rutile.client.pd.PdClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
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

/** Backups by command, of a cluster under load, and back into empty ones. */
class BackupCommandTest {
  private static final int ACCOUNTS = 40;
  private static final int START = 100;

  @TempDir static Path directory;

  private static SmallCluster source;

  @BeforeAll
  static void start() {
    source =
        new SmallCluster(
            directory.resolve("source"),
            Map.of(
                "backup.sst-max-size", "1KB",
                "log-backup.max-flush-interval", "1s",
                "log-backup.min-ts-interval", "200ms"));
    source.splitAtRaw("account-C", "account-M");
    long unused =
        patiently(() -> {
          Transaction all = source.transactions().begin(TxnOptions.DEFAULT);
          for (int i = 0; i < ACCOUNTS; i++) {
            all.put(account(i), balance(START));
          }
          return all.commit();
        });
  }

  @AfterAll
  static void stop() {
    source.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static void change(Consumer<Transaction> change) {
    long unused =
        patiently(() -> {
          Transaction transaction = source.transactions().begin(TxnOptions.DEFAULT);
          change.accept(transaction);
          return transaction.commit();
        });
  }

  private static byte[] account(int number) {
    return bytes("account-" + (char) ('A' + number));
  }

  /** Every third one is so long that it stands apart from its record. */
  private static byte[] balance(int amount) {
    return bytes(amount + (amount % 3 == 0 ? " ".repeat(300) : ""));
  }

  private static int amount(byte[] value) {
    return Integer.parseInt(new String(value, StandardCharsets.UTF_8).strip());
  }

  private static Map<String, Integer> balances(SmallCluster cluster, long timestamp) {
    Map<String, Integer> found = new TreeMap<>();
    for (RawClient.Pair pair :
        patiently(
            () -> cluster.transactions().snapshot(timestamp).scan(bytes("a"), bytes("b"), 1000))) {
      found.put(new String(pair.key(), StandardCharsets.UTF_8), amount(pair.value()));
    }
    return found;
  }

  private static void transfer(TxnClient client, SplittableRandom random) {
    TxnOptions options = random.nextBoolean() ? TxnOptions.DEFAULT : TxnOptions.ONE_PC;
    Transaction transaction = client.begin(options);
    int giver = random.nextInt(ACCOUNTS);
    int taker = (giver + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    try {
      int given = amount(transaction.get(account(giver)).orElseThrow());
      int taken = amount(transaction.get(account(taker)).orElseThrow());
      transaction.put(account(giver), balance(given - 1));
      transaction.put(account(taker), balance(taken + 1));
      transaction.commit();
    } catch (KvException e) {
      // Whether it took effect or not, the sum is the same.
      assertThat(e.category()).isEqualTo(ErrorCategory.RETRY_LATER);
    }
  }

  private static CommandRun run(SmallCluster cluster, String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--pd", cluster.endpoint()));
    CommandRun run = CommandRun.of(all.toArray(String[]::new));
    assertThat(run.err()).isEmpty();
    return run;
  }

  /** One that the command makes. */
  private static String folder(String name) {
    return directory.resolve(name).toString();
  }

  @Test
  void aFolderWithoutAPlaceIsNamed() {
    CommandRun run = CommandRun.of("backup", folder("no/where"), "--pd", source.endpoint());
    assertThat(run.err()).isEqualTo("rutile: directory " + folder("no") + " does not exist\n");
  }

  private static long timestampOf(CommandRun backup) {
    String out = backup.out();
    if (out.indexOf('(') < 0) {
      return 0;
    }
    return Long.parseLong(out.substring(out.indexOf('(') + 1, out.indexOf(')')));
  }

  @Test
  void aBankUnderLoadComesBackAsItWas() throws Exception {
    String full = folder("full");
    String later = folder("later");
    AtomicBoolean open = new AtomicBoolean(true);
    List<Future<?>> tellers = new ArrayList<>();
    long fullTs;
    long laterTs;
    change(transaction -> transaction.put(bytes("closed"), bytes("1")));
    try (ExecutorService threads = Executors.newFixedThreadPool(3)) {
      for (int i = 0; i < 3; i++) {
        SplittableRandom random = new SplittableRandom(i);
        tellers.add(
            threads.submit(() -> {
              TxnClient client = source.transactions();
              while (open.get()) {
                transfer(client, random);
              }
            }));
      }
      try {
        fullTs = timestampOf(run(source, "backup", full));
        change(transaction -> transaction.delete(bytes("closed")));
        laterTs = timestampOf(run(source, "backup", later, "--since", full));
      } finally {
        open.set(false);
      }
      for (Future<?> teller : tellers) {
        teller.get();
      }
    }
    try (SmallCluster target = new SmallCluster(directory.resolve("target"), Map.of())) {
      target.splitAtRaw("account-E");
      run(target, "restore", full, later);
      for (long timestamp : new long[] {fullTs, laterTs}) {
        Map<String, Integer> restored = balances(target, timestamp);
        assertThat(restored).hasSize(ACCOUNTS).isEqualTo(balances(source, timestamp));
        assertThat(restored.values().stream().mapToInt(i -> i).sum()).isEqualTo(ACCOUNTS * START);
      }
      assertThat(patiently(() -> target.transactions().snapshot(fullTs).get(bytes("closed"))))
          .isPresent();
      assertThat(patiently(() -> target.transactions().snapshot(laterTs).get(bytes("closed"))))
          .isEmpty();
      assertThat(PdClient.await(target.pd().scanRegions(Bytes.EMPTY, Bytes.EMPTY, 0)))
          .as("a region for each part of the backup")
          .hasSizeGreaterThan(1);
      CommandRun again = CommandRun.of("restore", full, "--pd", target.endpoint());
      assertThat(again.err()).contains("the cluster has data in the range of the backup");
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

  /** The log begins before the backup, and goes on after the moment that is wanted. */
  @Test
  void aLogBringsABackupUpToAMoment() throws Exception {
    String log = folder("log");
    String full = folder("before");
    TxnClient client = source.transactions();
    SplittableRandom random = new SplittableRandom(5);
    String method = "--log.crypter.method=aes128-ctr";
    String key = "--log.crypter.key=" + "5a".repeat(16);
    assertThat(CommandRun.of("log-backup", "start", log, key, "--pd", source.endpoint()).err())
        .contains("has no effect without --log.crypter.method");
    run(source, "log-backup", "start", log, method, key);
    assertThat(CommandRun.of("log-backup", "start", log, "--pd", source.endpoint()).err())
        .contains("a log backup task exists already");
    for (int i = 0; i < 20; i++) {
      transfer(client, random);
    }
    run(source, "backup", full);
    Map<Long, Map<String, Integer>> moments = new TreeMap<>();
    for (int i = 0; i < 20; i++) {
      transfer(client, random);
      long now = patiently(client::timestamp);
      moments.put(now, balances(source, now));
    }
    long moment = patiently(client::timestamp);
    for (int i = 0; i < 20; i++) {
      transfer(client, random);
    }
    long last = patiently(client::timestamp);
    await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> timestampOf(run(source, "log-backup", "status")) >= last);
    run(source, "log-backup", "stop");
    assertThat(run(source, "log-backup", "status").out()).contains("no log backup task is running");
    try (SmallCluster target = new SmallCluster(directory.resolve("moment"), Map.of())) {
      String to = Long.toUnsignedString(moment);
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
      assertThat(restored).isEqualTo(balances(source, moment)).isNotEqualTo(balances(source, last));
      moments.forEach((time, balances) -> {
        assertThat(balances(target, time)).isEqualTo(balances);
        assertThat(balances.values().stream().mapToInt(i -> i).sum()).isEqualTo(ACCOUNTS * START);
      });
    }
  }

  @Test
  void aPartOfTheKeysWithAKey() throws Exception {
    String place = folder("secret");
    String key = "00".repeat(16);
    String[] crypter = {"--crypter.method", "aes128-ctr", "--crypter.key", key};
    String start = HexFormat.of().formatHex(account(10));
    String end = HexFormat.of().formatHex(account(20));
    long timestamp =
        timestampOf(
            run(
                source,
                "backup",
                place,
                "--start",
                start,
                "--end",
                end,
                crypter[0],
                crypter[1],
                crypter[2],
                crypter[3]));
    assertThat(CommandRun.of("backup", "verify", place).err()).contains("needs its key");
    try (SmallCluster target = new SmallCluster(directory.resolve("second"), Map.of())) {
      run(target, "restore", place, crypter[0], crypter[1], crypter[2], crypter[3]);
      assertThat(balances(target, timestamp)).hasSize(10);
    }
  }

  @Test
  void rawPairsOfARangeWithTheirTime() throws Exception {
    String place = folder("raw");
    try (SmallCluster from =
        new SmallCluster(directory.resolve("raw1"), Map.of("storage.enable-ttl", "true"))) {
      for (int i = 0; i < 300; i++) {
        from.raw().put(bytes("key" + i), bytes("value" + i), i == 7 ? 10_000 : 0, false);
      }
      from.raw().put(bytes("other"), bytes("1"));
      String start = HexFormat.of().formatHex(bytes("key"));
      String end = HexFormat.of().formatHex(bytes("kez"));
      run(from, "backup", place, "--raw", "--start", start, "--end", end);
    }
    try (SmallCluster to =
        new SmallCluster(
            directory.resolve("raw2"),
            Map.of("log-backup.enable", "false", "storage.enable-ttl", "true"))) {
      assertThat(CommandRun.of("log-backup", "start", place, "--pd", to.endpoint()).err())
          .contains("log-backup.enable is false");
      run(to, "restore", place);
      assertThat(to.raw().scan(bytes("key"), bytes("kez"), 1000)).hasSize(300);
      assertThat(to.raw().get(bytes("key7"))).hasValue(bytes("value7"));
      assertThat(to.secondsLeft(bytes("key7"))).isBetween(1L, 10_000L);
      assertThat(to.secondsLeft(bytes("key8"))).isZero();
      assertThat(to.raw().get(bytes("other"))).isEmpty();
    }
  }
}
