package io.rutile.verify.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bulk;
import io.rutile.client.Bytes;
import io.rutile.client.ImportException;
import io.rutile.client.KeyReader;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.internal.txn.GcHold;
import io.rutile.client.internal.txn.Txns;
import io.rutile.rpc.channel.HostPort;
import io.rutile.server.gateway.Gateway;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests export, import and range deletion, both in a keyspace with cluster-level GC and in one with
 * keyspace-level GC.
 */
@Timeout(180)
class BulkTest {
  private static final class Crash extends RuntimeException {}

  private static final LongConsumer CRASH =
      _ -> {
        throw new Crash();
      };

  /** Enough rows that an import takes two rounds and an export reports progress. */
  private static final int ROWS = 50;

  private static final String VALUE = "v".repeat(100_000);

  @TempDir static Path directory;
  private static OneNode cluster;
  private static Rutile db;
  private static Rutile staging;
  private static int testCount;

  @TempDir Path files;
  private String prefix;
  private Range range;

  @BeforeAll
  static void start() {
    cluster =
        OneNode.start(directory, Map.of("storage.api-version", "2", "storage.enable-ttl", "true"));
    db = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("DEFAULT"));
    try (PdHttp pd = new PdHttp(cluster.pd.clientUrl(), null)) {
      pd.post(
          "/pd/api/v2/keyspaces",
          Map.of("name", "staging", "config", Map.of("gc_management_type", "keyspace_level")));
    }
    staging = cluster.connect(OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("staging"));
  }

  @AfterAll
  static void stop() {
    staging.close();
    db.close();
    cluster.close();
  }

  @BeforeEach
  void chooseKeys() {
    prefix = testCount++ + "/";
    range = Range.prefix(Bytes.of(prefix));
  }

  private String line(Object key, String value) {
    return "{\"key\":\"" + prefix + key + "\",\"value\":\"" + value + "\"}\n";
  }

  private String largeRows() {
    return IntStream.range(100, 100 + ROWS)
        .mapToObj(i -> line(i, VALUE))
        .collect(Collectors.joining());
  }

  private static InputStream input(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }

  private String exported(Bulk bulk) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    bulk.exportTo(out, range);
    return out.toString(UTF_8);
  }

  /**
   * The timestamps of the GC barriers that exports have set, at the cluster level or at the
   * keyspace level.
   */
  private static List<Long> gcBarriers(boolean keyspaceLevel) {
    return cluster.pdClient().gcStates().join().getGcStatesList().stream()
        .filter(state -> state.getIsKeyspaceLevelGc() == keyspaceLevel)
        .flatMap(state -> state.getGcBarriersList().stream())
        .filter(barrier -> barrier.getBarrierId().startsWith("rutile-export-"))
        .map(barrier -> barrier.getBarrierTs())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void exportPreservesFilePermissions(boolean resumable) throws IOException {
    var ownerOnly = PosixFilePermissions.fromString("rw-------");
    Path file = Files.setPosixFilePermissions(Files.createFile(files.resolve("out")), ownerOnly);
    Bulk bulk = resumable ? Bulk.of(db).withCheckpoint(files.resolve("checkpoint")) : Bulk.of(db);

    bulk.exportTo(file, range);

    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(ownerOnly);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void exportedDataRoundTripsAndCanBeDeleted(boolean raw) throws IOException {
    SplittableRandom random = ScanChecks.random();
    NavigableMap<Bytes, Bytes> rows = ScanChecks.entries(Bytes.of(prefix), random, 100);
    Stream.of("", "\"\\\n\r\t", "Zoë 😀 \ufffd", "\ufeff", "\u202e\u007f", "\u2028")
        .forEach(text -> rows.put(Bytes.of(prefix + text + "."), Bytes.of(text)));
    Bytes outside = range.end();
    Bulk source = raw ? Bulk.ofRaw(db) : Bulk.of(db);
    Bulk target = raw ? Bulk.ofRaw(staging) : Bulk.of(staging);
    if (raw) {
      db.raw().putAll(rows);
      staging.raw().put(outside, outside);
    } else {
      db.update(txn -> rows.forEach(txn::put));
      staging.update(txn -> txn.put(outside, outside));
    }
    Path file = files.resolve("rows.jsonl");

    assertThat(source.exportTo(file, range).entries()).isEqualTo(rows.size());
    try (InputStream in = Files.newInputStream(file)) {
      assertThat(target.importFrom(in)).isEqualTo(rows.size());
    }

    assertThat(Files.readAllLines(file)).noneMatch(line -> line.matches(".*[\\p{C}\\p{Zl}].*"));
    KeyReader copy = raw ? staging.raw() : staging.snapshot();
    assertThat(copy.scan(range).stream().collect(Collectors.toMap(KeyValue::key, KeyValue::value)))
        .isEqualTo(rows);
    assertThat(target.deleteRange(range)).isEqualTo(rows.size());
    KeyReader afterDelete = raw ? staging.raw() : staging.snapshot();
    assertThat(afterDelete.scan(range)).isEmpty();
    assertThat(afterDelete.get(outside)).isPresent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anExportHoldsGcUntilItEnds(boolean keyspaceLevelGc) throws IOException {
    List<Long> barriers = new ArrayList<>();

    long timestamp =
        Bulk.of(keyspaceLevelGc ? staging : db)
            .withProgress(_ -> barriers.addAll(gcBarriers(keyspaceLevelGc)))
            .exportTo(OutputStream.nullOutputStream(), range)
            .timestamp()
            .orElseThrow();

    assertThat(barriers).contains(timestamp);
    await().until(() -> !gcBarriers(keyspaceLevelGc).contains(timestamp));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void emptyKeyRoundTrips(boolean raw) throws IOException {
    range = Range.of(Bytes.EMPTY, Bytes.fromHex("00"));
    if (raw) {
      db.raw().put(Bytes.EMPTY, Bytes.of("v"));
    } else {
      db.update(txn -> txn.put(Bytes.EMPTY, Bytes.of("v")));
    }

    String exported = exported(raw ? Bulk.ofRaw(db) : Bulk.of(db));
    (raw ? Bulk.ofRaw(staging) : Bulk.of(staging)).importFrom(input(exported));

    assertThat((raw ? staging.raw() : staging.snapshot()).get(Bytes.EMPTY)).contains(Bytes.of("v"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void bulkCallsWorkOnTheClientsOnlyExecutorThread(boolean raw) throws Exception {
    ExecutorService executor = Executors.newSingleThreadExecutor();
    try (Rutile client =
        cluster.connect(
            OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("DEFAULT").withExecutor(executor))) {
      Bulk bulk = raw ? Bulk.ofRaw(client) : Bulk.of(client);

      Future<Long> deleted =
          executor.submit(() -> {
            bulk.importFrom(input(line(1, "a")));
            return bulk.deleteRange(range);
          });

      assertThat(deleted).succeedsWithin(OneNode.LONG_TIMEOUT).isEqualTo(1L);
    } finally {
      executor.shutdownNow();
    }
  }

  @Test
  void gcHoldIsRenewed() {
    long timestamp = db.timestamp();
    String id = "rutile-export-renewed";
    GcHold hold =
        new Txns(cluster.router(), null)
            .snapshot(timestamp, OneNode.LONG_TIMEOUT)
            .holdGc(id, Duration.ofSeconds(2))
            .join();

    cluster.pdClient().updateServiceGcSafePoint(id, 0, timestamp).join();

    await().until(() -> gcBarriers(false).contains(timestamp));
    hold.release();
    await().until(() -> !gcBarriers(false).contains(timestamp));
  }

  @Test
  void anExportWorksThroughAGateway() throws Exception {
    String rows = largeRows();
    List<Long> barriers = new ArrayList<>();
    var config =
        new Gateway.Config(
            new HostPort("127.0.0.1", 0), null, List.of(cluster.pd.clientUrl()), null);
    try (Gateway gateway = Gateway.start(config);
        Rutile remote =
            Rutile.connect(
                "127.0.0.1:" + gateway.port(),
                OneNode.LONG_TIMEOUT_OPTIONS.withKeyspace("staging"))) {
      Bulk.of(remote).importFrom(input(rows));

      String exported =
          exported(Bulk.of(remote).withProgress(_ -> barriers.addAll(gcBarriers(true))));

      assertThat(exported.equals(rows)).isTrue();
      assertThat(barriers).isNotEmpty();
    }
  }

  @Test
  void aResumedExportIsStillOneSnapshot() throws IOException {
    String before = largeRows();
    Bulk.of(db).importFrom(input(before));
    Path file = files.resolve("rows.jsonl");
    Bulk resumable = Bulk.of(db).withCheckpoint(files.resolve("checkpoint"));
    long tooOld = db.timestamp();

    assertThatThrownBy(() -> resumable.withProgress(CRASH).exportTo(file, range))
        .isInstanceOf(Crash.class);
    assertThat(file).doesNotExist();
    try (Stream<Path> all = Files.list(files)) {
      Path partial =
          all.filter(path -> path.toString().endsWith(".partial")).findAny().orElseThrow();
      assertThat(Files.size(partial)).isPositive();
      Files.writeString(partial, "{\"key\":\"torn", StandardOpenOption.APPEND);
    }
    Bulk.of(db).deleteRange(range);
    long now = db.timestamp();
    long safePoint = cluster.pdClient().updateGcSafePoint(now).join();
    assertThat(safePoint).isStrictlyBetween(tooOld, now);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> resumable.exportTo(file, Range.all()))
        .withMessageContaining("another job");

    assertThat(resumable.exportTo(file, range).entries()).isEqualTo(ROWS);

    assertThat(Files.readString(file).equals(before)).isTrue();
    assertThatThrownBy(() -> Bulk.of(db).withTimestamp(tooOld).exportTo(file, range))
        .isInstanceOf(SnapshotTooOldException.class);
    assertThat(Files.size(file)).isEqualTo(before.length());
    assertThat(files.toFile().list()).containsExactly("rows.jsonl");
  }

  @Test
  void aResumedImportSkipsWhatItHasWritten() throws IOException {
    String rows = largeRows() + line(149, "the last line wins");
    Path checkpoint = files.resolve("checkpoint");
    Bulk resumable = Bulk.of(db).withCheckpoint(checkpoint);
    assertThatThrownBy(() -> resumable.withProgress(CRASH).importFrom(input(rows)))
        .isInstanceOf(Crash.class);
    db.update(txn -> txn.delete(Bytes.of(prefix + 100)));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> resumable.importFrom(input(line(0, "other") + rows)))
        .withMessageContaining("not those that were imported");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Bulk.of(staging).withCheckpoint(checkpoint).importFrom(input(rows)))
        .withMessageContaining("another job");
    assertThat(resumable.importFrom(input(rows))).isEqualTo(ROWS + 1);

    assertThat(db.snapshot().scan(range).keysOnly()).hasSize(ROWS - 1);
    assertThat(db.snapshot().get(Bytes.of(prefix + 149))).contains(Bytes.of("the last line wins"));
    assertThat(checkpoint).doesNotExist();
  }

  /** Pins the file format, which all later releases must be able to read. */
  @Test
  void linesAndAnImportsCheckpointKeepTheirFormat() throws IOException {
    range = Range.prefix(Bytes.of("format/"));
    String skipped = "{\"key\":\"format/\",\"value\":\"\"}\n";
    String lines =
        """
        {"key":"format/a","value":"Zoë \\"\\\\\\n"}
        {"key_hex":"666f726d61742fff","value_hex":"00ff"}
        """;
    Path checkpoint = checkpoint("import", "1 430029943");

    assertThat(Bulk.of(db).withCheckpoint(checkpoint).importFrom(input(skipped + lines)))
        .isEqualTo(3);

    assertThat(db.snapshot().scan(range))
        .containsExactly(
            new KeyValue(Bytes.of("format/a"), Bytes.of("Zoë \"\\\n")),
            new KeyValue(Bytes.fromHex("666f726d61742fff"), Bytes.fromHex("00ff")));
    assertThat(exported(Bulk.of(db))).isEqualTo(lines);
  }

  @Test
  void anExportsCheckpointAndPartialFileKeepTheirFormat() throws IOException {
    String partialContent = "{\"key\":\"x\",\"value\":\"\"}\n";
    long timestamp = db.timestamp();
    Path checkpoint = checkpoint("export of [78, 79)", timestamp + " 42");
    Files.writeString(files.resolve("rows.42.partial"), partialContent);

    Bulk.Export export =
        Bulk.of(db)
            .withCheckpoint(checkpoint)
            .exportTo(files.resolve("rows"), Range.prefix(Bytes.of("x")));

    assertThat(export.timestamp()).hasValue(timestamp);
    assertThat(files.resolve("rows")).hasContent(partialContent);
  }

  private Path checkpoint(String job, String state) throws IOException {
    String clusterId = Long.toUnsignedString(cluster.pdClient().clusterId());
    return Files.writeString(
        files.resolve("checkpoint"),
        "rutile checkpoint 1\n%s, transactional keys of cluster %s, keyspace 0\n%s\n"
            .formatted(job, clusterId, state));
  }

  @Test
  void rejectsAFileThatIsNotACheckpoint() throws IOException {
    Path data = Files.writeString(files.resolve("data"), line(1, "a"));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> Bulk.of(db).withCheckpoint(data).importFrom(input("")));
    assertThat(data).hasContent(line(1, "a"));
  }

  @Test
  void aDeletionResumesByRunningAgain() throws IOException {
    Bulk bulk = Bulk.of(db);
    bulk.importFrom(
        input(IntStream.range(0, 8200).mapToObj(i -> line(i, "")).collect(Collectors.joining())));

    assertThatThrownBy(() -> bulk.withProgress(CRASH).deleteRange(range)).isInstanceOf(Crash.class);

    assertThat(bulk.deleteRange(range)).isBetween(1L, 8199L);
    assertThat(db.snapshot().scan(range)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void byteOrderMarksCarriageReturnsAndEmptyLinesAreAccepted(Charset charset) throws IOException {
    String clean = line(1, "Zoë") + line(2, "Ċ") + line(3, VALUE);
    String saved = "\ufeff" + clean.strip().replace("\n", "\r\n \r\n");

    Bulk.of(db).importFrom(new ByteArrayInputStream(saved.getBytes(charset)));

    assertThat(exported(Bulk.of(db))).isEqualTo(clean);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"key\":\"a\",\"val | invalid JSON",
        "{\"key\":\"a\",\"value\":\"\"}{} | invalid JSON",
        "[] | one object per line",
        "{\"key\":\"a\"} | \"value\" is missing",
        "{\"key\":\"a\",\"value\":5} | not a JSON number",
        "{\"key\":\"a\",\"key_hex\":\"61\"} | given twice",
        "{\"key\":\"a\",\"value_hex\":\"6\"} | not hexadecimal",
        "{\"key\":\"\\ud800\",\"value\":\"\"} | not valid Unicode",
        "{\"key\":\"a\",\"value\":\"\",\"ttl\":\"1\"} | unknown field \"ttl\"",
        "{\"key\":\"Zoë\",\"value\":\"\"} | not valid UTF-8"
      })
  void importReportsAnInvalidLineAndWritesEarlierLines(String bad, String reason)
      throws IOException {
    String text = line(1, "a") + "\r\n" + bad + "\n" + line(2, "b");

    assertThatThrownBy(
            () -> Bulk.of(db).importFrom(new ByteArrayInputStream(text.getBytes(ISO_8859_1))))
        .isInstanceOfSatisfying(
            ImportException.class, e -> assertThat(e.linesWritten()).isEqualTo(2))
        .hasMessageStartingWith("line 3: ")
        .hasMessageContaining(reason)
        .hasMessageEndingWith("Lines 1 to 2 were written.");
    assertThat(exported(Bulk.of(db))).isEqualTo(line(1, "a"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void importReportsALineRejectedByTheStore(boolean raw) throws IOException {
    Bulk bulk = raw ? Bulk.ofRaw(db) : Bulk.of(db);
    String good = line(1, "a") + line(2, "b");

    assertThatThrownBy(
            () -> bulk.importFrom(input(good + line("k".repeat(9000), "") + line(3, "c"))))
        .hasMessageStartingWith("line 3: ")
        .hasMessageContaining("Lines 1 to 2 were written");
    assertThat(exported(bulk)).startsWith(good);
  }
}
