package io.rutile.engine.rocks;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ManualClock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.Conversion;
import io.rutile.engine.crypt.DataCipher;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.crypt.TornWrites;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EncryptedEngineTest {
  private static final String SECRET = "plaintext that must be encrypted";

  @TempDir Path directory;

  @Test
  void noPlaintextIsOnDisk() throws IOException {
    Path db = directory.resolve("db");
    try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys("ab"))) {
      for (int round = 0; round < 3; round++) {
        WriteBatch batch = engine.newWriteBatch();
        for (int i = 0; i < 2000; i++) {
          batch.put(Cf.DEFAULT, bytes(SECRET + " " + i), bytes(SECRET + round));
        }
        engine.write(batch, true);
        if (round < 2) {
          engine.flush();
        }
      }
      engine.compactRange(Cf.DEFAULT, new byte[0], new byte[0], true);
      assertThat(engine.get(Cf.DEFAULT, bytes(SECRET + " 7"))).isEqualTo(bytes(SECRET + 2));
    }
    assertThat(filesWithPlaintext(db)).isEmpty();
    try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys("ab"))) {
      assertThat(engine.get(Cf.DEFAULT, bytes(SECRET + " 1999"))).isEqualTo(bytes(SECRET + 2));
    }
  }

  /** RocksJava leaks JNI local references on a thread that the cipher has attached to the JVM. */
  @Test
  void flushEventsDoNotAccumulateOnTheHeap() throws IOException, JMException {
    Path db = directory.resolve("db");
    int flushes = 12;
    try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys("ab"))) {
      long before = liveTableProperties();
      for (int i = 0; i < flushes; i++) {
        put(engine, "key");
        engine.flush();
      }
      assertThat(liveTableProperties() - before).isLessThan(flushes);
    }
  }

  private static long liveTableProperties() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    return histogram
        .toString()
        .lines()
        .map(String::strip)
        .filter(line -> line.endsWith(" org.rocksdb.TableProperties"))
        .mapToLong(line -> Long.parseLong(line.split(" +", -1)[1]))
        .sum();
  }

  /**
   * Snapshots and imports are ingested through a hard link, and the same file is ingested again
   * after a crash.
   */
  @Test
  void ingestingALinkLeavesTheFileUnchanged() throws IOException {
    Path db = directory.resolve("db");
    Path file = directory.resolve("received.sst");
    try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys("ab"))) {
      try (SstWriter writer = engine.newSstWriter(Cf.DEFAULT, file)) {
        writer.put(bytes("key"), bytes(SECRET));
        writer.finish();
      }
      byte[] written = Files.readAllBytes(file);
      for (int attempt = 0; attempt < 2; attempt++) {
        Path link = Files.createLink(directory.resolve("link.sst"), file);
        engine.ingest(Cf.DEFAULT, KeyRange.ALL, List.of(link), true);
        assertThat(file).hasBinaryContent(written);
      }
    }
    Files.delete(file);
    try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys("ab"))) {
      assertThat(engine.get(Cf.DEFAULT, bytes("key"))).isEqualTo(bytes(SECRET));
    }
  }

  @Test
  void aPlainEngineCanBeEncryptedAndDecrypted() throws IOException {
    Path db = directory.resolve("db");
    try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small())) {
      put(engine, "flushed");
      engine.flush();
      put(engine, "logged");
    }
    FileKeys keys = keys("ab");
    for (boolean encrypted : new boolean[] {true, true, false}) {
      Conversion.run(db, EngineDirectory::isEncryptable, keys, encrypted);
      try (RocksKvEngine engine =
          RocksKvEngine.open(db, RocksConfig.small(), Map.of(), encrypted ? keys : null)) {
        assertThat(engine.get(Cf.DEFAULT, bytes("flushed"))).isEqualTo(bytes(SECRET));
        assertThat(engine.get(Cf.DEFAULT, bytes("logged"))).isEqualTo(bytes(SECRET));
      }
      assertThat(filesWithPlaintext(db).isEmpty()).isEqualTo(encrypted);
    }
  }

  @Test
  void newFilesUseANewKeyAfterTheRotationPeriod() throws IOException {
    ManualClock clock = new ManualClock(0);
    FileKeys keys = keys("ab", Optional.empty(), clock);
    Path old = directory.resolve("old");
    write(keys, old);
    clock.advanceMillis(Duration.ofDays(8).toMillis());
    Path recent = directory.resolve("recent");
    write(keys, recent);

    assertThat(Files.readAllBytes(old)[15]).isEqualTo((byte) 1);
    assertThat(Files.readAllBytes(recent)[15]).isEqualTo((byte) 2);
    DataFiles reopened = new EncryptedFiles(keys("ab"));
    for (Path file : List.of(old, recent)) {
      try (InputStream in = reopened.read(file)) {
        assertThat(in.readAllBytes()).isEqualTo(bytes(SECRET));
      }
    }
  }

  @Test
  void theMasterKeyCanBeReplaced() throws IOException {
    Path file = directory.resolve("file");
    write(keys("ab"), file);
    keys("cd", Optional.of(master("ab")), Clock.system());

    try (InputStream in = new EncryptedFiles(keys("cd")).read(file)) {
      assertThat(in.readAllBytes()).isEqualTo(bytes(SECRET));
    }
    assertThatThrownBy(() -> keys("ab")).isInstanceOf(EngineException.class);
  }

  @Test
  void rejectsAWrongMasterKey() throws IOException {
    RocksKvEngine.open(directory.resolve("db"), RocksConfig.small(), Map.of(), keys("ab")).close();
    assertThatThrownBy(() -> keys("cd"))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("failed to decrypt with either master-key");
  }

  /** The states in which a power loss can leave unsynced data. */
  enum TornWrite {
    WAL_OF_ZEROS,
    WAL_WITHOUT_ITS_FIRST_PAGE,
    WAL_TRUNCATED_IN_ITS_FIRST_PAGE,
    EMPTY_WAL,
    ZEROS_AFTER_THE_WAL,
    ZEROS_AFTER_THE_MANIFEST,
    UNFINISHED_FILES
  }

  @ParameterizedTest
  @EnumSource
  void plainAndEncryptedEnginesRecoverFromTornWrites(TornWrite tear) throws IOException {
    for (FileKeys keys : new FileKeys[] {null, keys("ab")}) {
      Path db = directory.resolve(keys == null ? "plain" : "encrypted");
      try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys)) {
        put(engine, "flushed");
        engine.flush();
        put(engine, "logged");
      }
      tear(db, tear);
      for (String newKey : List.of("first", "second")) {
        try (RocksKvEngine engine = RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys)) {
          put(engine, newKey);
          for (String key : List.of("flushed", "logged", "first")) {
            assertThat(engine.get(Cf.DEFAULT, bytes(key)))
                .as("%s in %s", key, db)
                .isEqualTo(bytes(SECRET));
          }
        }
      }
    }
  }

  private static void tear(Path db, TornWrite tear) throws IOException {
    Path wal = newest(db, ".log");
    Path nextWal = db.resolve("000900.log");
    byte[] start = Arrays.copyOf(Files.readAllBytes(wal), 10);
    switch (tear) {
      case WAL_OF_ZEROS -> Files.write(nextWal, new byte[50_000]);
      case WAL_WITHOUT_ITS_FIRST_PAGE ->
          Files.write(nextWal, Bytes.concat(new byte[4096], bytes(SECRET)));
      case WAL_TRUNCATED_IN_ITS_FIRST_PAGE -> Files.write(nextWal, start);
      case EMPTY_WAL -> Files.createFile(nextWal);
      case ZEROS_AFTER_THE_WAL -> Files.write(wal, new byte[5000], APPEND);
      case ZEROS_AFTER_THE_MANIFEST ->
          Files.write(newest(db, "MANIFEST"), new byte[40_000], APPEND);
      case UNFINISHED_FILES -> {
        Files.write(db.resolve("000901.sst"), start);
        Files.write(db.resolve("000902.sst"), new byte[9000]);
        Files.write(db.resolve("MANIFEST-000903"), new byte[100]);
        Files.write(db.resolve("000903.dbtmp"), start);
      }
    }
  }

  /**
   * One record in 256 ends with a zero byte of ciphertext, which must not be mistaken for part of
   * the torn tail.
   */
  @Test
  void zerosAreTruncatedFromAManifestOnlyAfterItsLastRecord() throws IOException {
    FileKeys keys = keys("ab");
    Path manifest = directory.resolve("MANIFEST-000001");
    byte[] prefix = keys.newHeader();
    byte[] record = new byte[7 + 20];
    record[4] = 20;
    keys.cipher(prefix).apply(prefix.length, record, 0, record.length);
    Arrays.fill(record, record.length - 2, record.length, (byte) 0);
    byte[] synced = Bytes.concat(prefix, record);
    Files.write(manifest, Bytes.concat(synced, new byte[100]));

    TornWrites.repair(directory, keys);

    assertThat(manifest).hasBinaryContent(synced);
  }

  private static Path newest(Path db, String nameFragment) throws IOException {
    try (Stream<Path> files = Files.list(db)) {
      return files
          .filter(file -> file.getFileName().toString().contains(nameFragment))
          .max(Path::compareTo)
          .orElseThrow();
    }
  }

  private static void put(RocksKvEngine engine, String key) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, bytes(key), bytes(SECRET));
      engine.write(batch, true);
    }
  }

  private static void write(FileKeys keys, Path file) throws IOException {
    try (OutputStream out = new EncryptedFiles(keys).write(file)) {
      out.write(bytes(SECRET));
    }
  }

  private static List<Path> filesWithPlaintext(Path directory) throws IOException {
    List<Path> readable = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains(SECRET)) {
          readable.add(file);
        }
      }
    }
    return readable;
  }

  private FileKeys keys(String hexByte) throws IOException {
    return keys(hexByte, Optional.empty(), Clock.system());
  }

  private FileKeys keys(String hexByte, Optional<MasterKey> previous, Clock clock)
      throws IOException {
    return FileKeys.open(
        directory, master(hexByte), previous, DataCipher.AES256_CTR, Duration.ofDays(7), clock);
  }

  private MasterKey master(String hexByte) throws IOException {
    return MasterKey.read(
        Files.writeString(directory.resolve("master"), hexByte.repeat(32) + "\n"));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
