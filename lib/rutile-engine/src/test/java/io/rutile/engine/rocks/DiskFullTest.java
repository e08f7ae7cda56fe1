package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.codec.Numbers;
import io.rutile.base.file.Directories;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.DataCipher;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Simulates a full disk with a small tmpfs. Needs permission to mount one. */
@Tag("night")
class DiskFullTest {
  private static final int DISK_BYTES = 48 << 20;
  private static final int INODES = 200;
  private static final int BALLAST_BYTES = 16 << 20;
  private static final int VALUE_BYTES = 16 << 10;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path tempDir;
  private Path disk;
  private boolean mounted;

  @BeforeEach
  void mount() throws IOException, InterruptedException {
    disk = Files.createDirectory(tempDir.resolve("disk"));
    String limits = "size=" + DISK_BYTES + ",nr_inodes=" + INODES;
    mounted = run("mount", "-t", "tmpfs", "-o", limits, "none", disk.toString());
    assumeTrue(mounted, "no permission to mount a file system");
    Files.write(disk.resolve("ballast"), new byte[BALLAST_BYTES]);
  }

  @AfterEach
  void unmount() throws IOException, InterruptedException {
    if (mounted) {
      assertThat(run("umount", disk.toString())).isTrue();
    }
  }

  @Test
  void engineRejectsWritesServesReadsAndResumes() throws Exception {
    RocksConfig config = RocksConfig.small();
    int acknowledged = 0;
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      EngineException noSpace = null;
      while (noSpace == null && acknowledged < DISK_BYTES / VALUE_BYTES * 2) {
        try {
          put(engine, acknowledged);
          acknowledged++;
        } catch (EngineException e) {
          noSpace = e;
        }
      }
      assertThat(noSpace).isNotNull();
      assertThat(noSpace.kind()).isEqualTo(EngineException.Kind.NO_SPACE);
      for (int i = 0; i < acknowledged; i++) {
        assertThat(engine.get(Cf.DEFAULT, key(i))).isEqualTo(value(i));
      }
      Files.delete(disk.resolve("ballast"));
      acknowledged = putUntilAccepted(engine, acknowledged);
    }
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      for (int i = 0; i < acknowledged; i++) {
        assertThat(engine.get(Cf.DEFAULT, key(i))).isEqualTo(value(i));
      }
    }
  }

  /** RocksDB would treat the sync of a WAL whose last append failed as a fatal error. */
  @Test
  void syncAfterAFailedWriteReportsNoSpaceAndTheEngineResumes() throws Exception {
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), RocksConfig.small())) {
      Path filler = fillDisk();
      List<Runnable> operations = List.of(() -> put(engine, 0), engine::sync, engine::sync);
      for (Runnable operation : operations) {
        assertThatThrownBy(operation::run)
            .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);
      }

      Files.delete(filler);
      putUntilAccepted(engine, 0);
      engine.sync();
      assertThat(engine.get(Cf.DEFAULT, key(0))).isEqualTo(value(0));
    }
  }

  /** RocksDB never recovers from a failure to write the prefix of a new WAL file. */
  @Test
  void anEncryptedEngineResumesAfterAFlushOnAFullDisk() throws Exception {
    FileKeys keys = keys(Duration.ofDays(7));
    try (KvEngine engine =
        RocksKvEngine.open(disk.resolve("db"), RocksConfig.defaults(8 << 20), Map.of(), keys)) {
      for (int i = 0; i < (17 << 20) / VALUE_BYTES; i++) {
        put(engine, i);
      }
      Path filler = fillDisk();
      for (int second = 0; second < 30; second++) {
        engine.maintain(); // Maintenance flushes idle memtables.
      }
      List<Runnable> operations =
          List.of(engine::flush, () -> engine.compactRange(Cf.DEFAULT, key(0), key(1), false));
      for (Runnable operation : operations) {
        assertThatThrownBy(operation::run)
            .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);
      }

      Files.delete(filler);
      Files.delete(disk.resolve("ballast"));
      putUntilAccepted(engine, 0);
      engine.flush();
    }
  }

  @Test
  void anEncryptedEngineResumesAfterAMemtableFillsOnAFullDisk() throws Exception {
    RocksConfig config = RocksConfig.small();
    try (KvEngine engine =
        RocksKvEngine.open(disk.resolve("db"), config, Map.of(), keys(Duration.ofDays(7)))) {
      WriteBatch batch = engine.newWriteBatch();
      batch.put(Cf.RAFT, key(0), new byte[6 << 20]);
      engine.write(batch, true); // The next write switches the WAL.
      Path filler = fillDisk();
      assertThatThrownBy(() -> put(engine, 1))
          .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);

      Files.delete(filler);
      Files.delete(disk.resolve("ballast"));
      putUntilAccepted(engine, 1);
      assertThat(engine.get(Cf.DEFAULT, key(1))).isEqualTo(value(1));
    }
  }

  /** A writer that blocked inside RocksDB would prevent error recovery from flushing. */
  @Test
  void theEngineResumesAfterTheDiskFillsDuringAWriteStall() throws Exception {
    RocksConfig config =
        tinyMemtables()
            .with(
                Map.of(
                    "rocksdb.defaultcf.max-write-buffer-number", "2",
                    "rocksdb.writable-file-max-buffer-size", "4KB",
                    "rocksdb.rate-bytes-per-sec", "64KB"));
    try (RocksKvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      AtomicInteger acknowledged = new AtomicInteger();
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> {
            while (true) {
              put(engine, acknowledged.get());
              acknowledged.incrementAndGet();
            }
          });
      await()
          .atMost(TIMEOUT)
          .until(() -> Files.readString(disk.resolve("db/LOG")).contains("Stopping writes"));
      Path filler = fillDisk();
      await().atMost(TIMEOUT).until(writer::isDone);
      assertThat(writer.exceptionNow())
          .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);

      engine.configure(config.with(Map.of("rocksdb.rate-bytes-per-sec", "0")));
      Files.delete(filler);
      int count = putUntilAccepted(engine, acknowledged.get());
      for (int i = 0; i < count; i++) {
        assertThat(engine.get(Cf.DEFAULT, key(i))).isEqualTo(value(i));
      }
    }
  }

  /** On XFS, even an empty WAL file needs space. */
  @Test
  void unencryptedEngineDoesNotStartFlushOnFullDisk() throws IOException {
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), tinyMemtables())) {
      put(engine, 0);
      Path files = exhaustInodes();
      Path filler = disk.resolve("ballast");
      Files.write(
          filler, new byte[BALLAST_BYTES + (int) Files.getFileStore(disk).getUsableSpace()]);
      assertThatThrownBy(engine::flush)
          .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);

      Directories.delete(files);
      Files.delete(filler);
      put(engine, 1);
      engine.flush();
    }
  }

  @Test
  void anEngineThatCannotResumeReportsAnIoErrorAndReopens() throws IOException {
    ManualClock clock = new ManualClock(0);
    Path db = disk.resolve("db");
    try (KvEngine engine = RocksKvEngine.open(db, tinyMemtables(), Map.of(), null, clock)) {
      put(engine, 0);
      Path files = exhaustInodes();
      assertThatThrownBy(engine::flush).as("no new WAL").isInstanceOf(EngineException.class);
      Directories.delete(files);
      Path filler = fillDisk();
      for (int i = 0; i < 2; i++) {
        clock.advanceNanos(WriteGuard.RESUME_TIMEOUT.toNanos());
        assertThatThrownBy(() -> put(engine, 1))
            .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);
      }

      Files.delete(filler);
      assertThatThrownBy(() -> put(engine, 1))
          .hasFieldOrPropertyWithValue("kind", EngineException.Kind.NO_SPACE);
      // The timeout starts over while RocksDB's own attempt to recover is flushing.
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            clock.advanceNanos(WriteGuard.RESUME_TIMEOUT.toNanos());
            assertThatThrownBy(() -> put(engine, 1))
                .hasFieldOrPropertyWithValue("kind", EngineException.Kind.IO)
                .hasMessageContaining("restart the store");
          });
    }
    try (KvEngine engine = RocksKvEngine.open(db, tinyMemtables())) {
      assertThat(engine.get(Cf.DEFAULT, key(0))).isEqualTo(value(0));
      put(engine, 1);
    }
  }

  @Test
  void aDataKeyThatExpiresOnAFullDiskStaysInUse() throws IOException {
    FileKeys keys = keys(Duration.ZERO);
    keys.newHeader();
    Path filler = fillDisk();
    byte[] prefix = keys.newHeader();

    assertThat(keys(Duration.ZERO).cipher(prefix)).as("after a restart").isNotNull();
    Files.delete(filler);
    long before = Files.size(disk.resolve("encryption.keys"));
    keys.newHeader();
    assertThat(Files.size(disk.resolve("encryption.keys"))).isGreaterThan(before);
  }

  @Test
  void longScansHonourARangeDeletionThatStaysInTheMemtable() throws IOException {
    RocksConfig config = RocksConfig.defaults(8 << 20);
    int count = 10_000;
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      WriteBatch rows = engine.newWriteBatch();
      for (int i = 0; i < count; i++) {
        rows.put(Cf.WRITE, Numbers.longBytes(i), new byte[1]);
      }
      engine.write(rows, true);
      engine.flush();
      for (int i = 0; i < (8 << 20) / VALUE_BYTES; i++) {
        put(engine, i);
      }
      WriteBatch deletion = engine.newWriteBatch();
      deletion.deleteRange(Cf.WRITE, Numbers.longBytes(0), Numbers.longBytes(count - 1));
      engine.write(deletion, true);
    }
    Files.write(
        disk.resolve("more"),
        new byte[(int) Files.getFileStore(disk).getUsableSpace() - (2 << 20)]);
    ReadOptions longScan = ReadOptions.DEFAULT.withEntries(count);
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config);
        EngineSnapshot snapshot = engine.snapshot();
        InPlaceCursor cursor =
            snapshot.inPlaceCursor(Cf.WRITE, Numbers.longBytes(100), new byte[0], longScan)) {
      cursor.hold();
      assertThat(cursor.seekToFirst()).isTrue();
      assertThat(cursor.key()).isEqualTo(Numbers.longBytes(count - 1));
      cursor.release();
    }
  }

  @Test
  void theEngineOpensWithoutSpaceToFlushItsWal() throws IOException {
    RocksConfig config = RocksConfig.defaults(8 << 20);
    int count = (8 << 20) / VALUE_BYTES;
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      for (int i = 0; i < count; i++) {
        put(engine, i);
      }
    }
    Path filler = disk.resolve("more");
    Files.write(filler, new byte[(int) Files.getFileStore(disk).getUsableSpace() - (2 << 20)]);
    for (int start = 0; start < 2; start++) {
      try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
        for (int i = 0; i < count; i++) {
          assertThat(engine.get(Cf.DEFAULT, key(i))).as("value %d", i).isEqualTo(value(i));
        }
        WriteBatch batch = engine.newWriteBatch();
        batch.delete(Cf.DEFAULT, key(--count));
        engine.write(batch, true);
      }
    }
    Files.delete(filler);
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      assertThat(engine.get(Cf.DEFAULT, key(0))).isEqualTo(value(0));
      assertThat(engine.get(Cf.DEFAULT, key(count))).isNull();
    }
  }

  /** Otherwise a power cut could keep the new WAL file and lose the end of the old one. */
  @Test
  void aWalThatIsKeptForLackOfSpaceIsSynced() throws IOException {
    RocksConfig config = RocksConfig.defaults(8 << 20);
    try (KvEngine engine = RocksKvEngine.open(disk.resolve("db"), config)) {
      for (int i = 0; i < (8 << 20) / VALUE_BYTES; i++) {
        put(engine, i);
      }
    }
    Files.write(
        disk.resolve("more"),
        new byte[(int) Files.getFileStore(disk).getUsableSpace() - (2 << 20)]);
    Path events = tempDir.resolve("syncs.jfr");
    try (Recording syncs = new Recording()) {
      syncs.enable("jdk.FileForce").withoutThreshold();
      syncs.start();
      RocksKvEngine.open(disk.resolve("db"), config).close();
      syncs.dump(events);
    }
    assertThat(RecordingFile.readAllEvents(events))
        .anyMatch(event ->
            event.hasField("path") && String.valueOf(event.getString("path")).endsWith(".log"));
  }

  /**
   * If a rejected frame stayed in the file, it would have the same sequence number as the next
   * segment's first frame.
   */
  @Test
  void raftLogAcceptsAFrameWhenOnlyPreallocationFails() throws IOException {
    RaftLogConfig config = new RaftLogConfig(4 << 20, 1 << 30, false, 0);
    try (RaftLog log = SegmentRaftLog.open(disk.resolve("log"), config)) {
      append(log, 1, new byte[(4 << 20) - 200_000]);
      Path filler = fillDisk();
      append(log, 2, new byte[100]);
      Files.delete(filler);
      append(log, 3, new byte[250_000]);
    }
    try (RaftLog log = SegmentRaftLog.open(disk.resolve("log"), config)) {
      assertThat(log.entry(1, 2)).hasSize(100);
      assertThat(log.lastIndex(1)).isEqualTo(3);
    }
  }

  @Test
  void raftLogRejectsBatchesServesReadsAndResumes() throws IOException {
    RaftLogConfig config = new RaftLogConfig(4 << 20, 1 << 30, false, 0);
    long last = 0;
    try (RaftLog log = SegmentRaftLog.open(disk.resolve("log"), config)) {
      EngineException noSpace = null;
      while (noSpace == null) {
        try {
          append(log, last + 1);
          last++;
        } catch (EngineException e) {
          noSpace = e;
        }
      }
      assertThat(noSpace.kind()).isEqualTo(EngineException.Kind.NO_SPACE);
      assertThat(log.lastIndex(1)).isEqualTo(last);
      long next = last + 1;
      assertThatThrownBy(() -> append(log, next)).isInstanceOf(EngineException.class);
      for (long index = 1; index <= last; index++) {
        assertThat(log.entry(1, index)).isEqualTo(value((int) index));
      }
      Files.delete(disk.resolve("ballast"));
      append(log, ++last);
    }
    try (RaftLog log = SegmentRaftLog.open(disk.resolve("log"), config)) {
      assertThat(log.lastIndex(1)).isEqualTo(last);
      for (long index = 1; index <= last; index++) {
        assertThat(log.entry(1, index)).isEqualTo(value((int) index));
      }
    }
  }

  /** Uses up all free space, even while the engine is writing. Returns the filler file. */
  private Path fillDisk() throws IOException {
    Path filler = disk.resolve("filler");
    assertThatThrownBy(() -> Files.write(filler, new byte[DISK_BYTES]))
        .isInstanceOf(IOException.class);
    return filler;
  }

  private Path exhaustInodes() throws IOException {
    Path files = Files.createDirectory(disk.resolve("files"));
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < INODES; i++) {
                Files.createFile(files.resolve("file-" + i));
              }
            })
        .isInstanceOf(IOException.class);
    return files;
  }

  private static RocksConfig tinyMemtables() {
    Map<String, String> sizes = new HashMap<>();
    for (Cf cf : Cf.values()) {
      sizes.put("rocksdb." + cf.wireName() + "cf.write-buffer-size", "1MB");
    }
    return RocksConfig.small().with(sizes);
  }

  private FileKeys keys(Duration rotation) throws IOException {
    MasterKey master =
        MasterKey.read(Files.writeString(tempDir.resolve("master"), "ab".repeat(32) + "\n"));
    return FileKeys.open(
        disk, master, Optional.empty(), DataCipher.AES256_CTR, rotation, Clock.system());
  }

  private static int putUntilAccepted(KvEngine engine, int acknowledged)
      throws InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        put(engine, acknowledged);
        return acknowledged + 1;
      } catch (EngineException e) {
        assertThat(e.kind()).isEqualTo(EngineException.Kind.NO_SPACE);
        assertThat(System.nanoTime()).as("writes still fail: %s", e).isLessThan(deadline);
        TimeUnit.MILLISECONDS.sleep(100);
      }
    }
  }

  private static void put(KvEngine engine, int i) {
    WriteBatch batch = engine.newWriteBatch();
    batch.put(Cf.DEFAULT, key(i), value(i));
    engine.write(batch, true);
  }

  private static void append(RaftLog log, long index) {
    append(log, index, value((int) index));
  }

  private static void append(RaftLog log, long index, byte[] entry) {
    RaftLogBatch batch = log.newBatch();
    batch.append(1, index, List.of(entry));
    log.write(batch, true);
  }

  private static byte[] key(int i) {
    return ByteBuffer.allocate(4).putInt(i).array();
  }

  private static byte[] value(int i) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(i).nextBytes(value);
    return value;
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }
}
