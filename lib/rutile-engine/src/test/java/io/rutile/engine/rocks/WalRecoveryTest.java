package io.rutile.engine.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.testing.SeedRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.DataCipher;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.MasterKey;
import io.rutile.engine.logformat.LogFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that after any WAL corruption the engine either opens with a prefix of its writes or fails
 * to open.
 */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // RocksDB may loop forever.
class WalRecoveryTest {
  private static final List<Cf> CFS = List.of(Cf.DEFAULT, Cf.LOCK, Cf.WRITE);
  private static final int SECTOR_BYTES = 512;
  private static final int LARGE_BYTES = 100_000;

  @Parameter boolean encrypted;
  @TempDir Path directory;
  private @Nullable FileKeys keys;
  private Path db;

  @BeforeEach
  void setUp() throws IOException {
    db = directory.resolve("db");
    if (encrypted) {
      MasterKey master =
          MasterKey.read(Files.writeString(directory.resolve("master"), "ab".repeat(32) + "\n"));
      keys =
          FileKeys.open(
              directory,
              master,
              Optional.empty(),
              DataCipher.AES256_CTR,
              Duration.ofDays(7),
              Clock.system());
    }
  }

  @Test
  void randomCorruptionLeavesNoGap() {
    SeedRange.of(20)
        .forEach(seed -> {
          try {
            db = directory.resolve("db" + seed);
            corruptAndReopen(new SplittableRandom(seed));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private void corruptAndReopen(SplittableRandom random) throws IOException {
    int written = 0;
    try (RocksKvEngine engine = open()) {
      for (int wals = random.nextInt(1, 4); wals > 0; wals--) {
        for (int i = random.nextInt(1, 6); i > 0; i--) {
          write(engine, written++, random.nextInt(6) == 0 ? LARGE_BYTES : random.nextInt(1000));
        }
        if (wals > 1 || random.nextBoolean()) {
          engine.flush(random.nextBoolean() ? Cf.DEFAULT : Cf.WRITE);
        }
      }
    }
    boolean closedWalIsCorrupt = false;
    for (Path wal : wals()) {
      if (random.nextBoolean()) {
        corrupt(wal, random);
        closedWalIsCorrupt |= !wal.equals(wals().getLast());
      }
    }
    try (RocksKvEngine engine = open()) {
      int recovered = recovered(engine, Cf.LOCK, written).size();
      for (Cf cf : CFS) {
        assertThat(recovered(engine, cf, written))
            .as(cf.wireName())
            .isEqualTo(IntStream.range(0, recovered).boxed().toList());
      }
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e) || !closedWalIsCorrupt) {
        // Corruption of the newest WAL looks like a power loss, so it must not fail the open.
        throw e;
      }
    }
  }

  private void corrupt(Path wal, SplittableRandom random) throws IOException {
    byte[] bytes = Files.readAllBytes(wal);
    List<Integer> headers = headers(wal);
    if (headers.isEmpty()) {
      return;
    }
    int header = headers.get(random.nextInt(headers.size()));
    int offset = random.nextBoolean() ? header : random.nextInt(headers.getFirst(), bytes.length);
    switch (random.nextInt(5)) {
      case 0 -> Arrays.fill(bytes, offset, Math.min(bytes.length, offset + SECTOR_BYTES), (byte) 0);
      case 1 -> Arrays.fill(bytes, offset, bytes.length, (byte) 0);
      case 2 -> bytes[header + random.nextInt(7)] ^= (byte) (1 << random.nextInt(8));
      case 3 -> bytes[offset] ^= (byte) (1 << random.nextInt(8));
      default -> bytes = Arrays.copyOf(bytes, offset);
    }
    Files.write(wal, bytes);
  }

  @Test
  void zeroedSectorInAPartlyFlushedWalFailsOpen() throws IOException {
    Path wal = writePartlyFlushed();
    byte[] bytes = Files.readAllBytes(wal);
    Arrays.fill(bytes, headers(wal).getLast(), bytes.length, (byte) 0);
    Files.write(wal, bytes);

    assertOpenReportsCorruption();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostSyncedWriteFailsOpenUntilTheMarkIsDeleted(boolean syncedWithTheWrite)
      throws IOException {
    try (RocksKvEngine engine = open();
        WriteBatch last = engine.newWriteBatch()) {
      write(engine, 0, 100);
      last.put(Cf.LOCK, key(1), key(1));
      engine.write(last, syncedWithTheWrite);
      if (!syncedWithTheWrite) {
        engine.sync();
      }
    }
    Path wal = wals().getLast();
    flip(wal, headers(wal).getLast(), 1);

    assertOpenReportsCorruption();
    assertThatThrownBy(() -> open().close()).hasMessageContaining(EngineDirectory.WAL_MARK);
    Files.delete(db.resolve(EngineDirectory.WAL_MARK));
    try (RocksKvEngine engine = open()) {
      assertThat(recovered(engine, Cf.LOCK, 2)).containsExactly(0);
    }
  }

  /**
   * The sequence number must survive the deletion of the WAL and of the SST files that held the
   * last writes.
   */
  @Test
  void fullyDeletedWritesAreNotMistakenForDataLoss() {
    for (int keyCount : new int[] {0, 1, 5_000}) {
      try (RocksKvEngine engine = open();
          WriteBatch deletion = engine.newWriteBatch()) {
        IntStream.range(0, keyCount).forEach(i -> write(engine, i, 1));
        for (Cf cf : CFS) {
          deletion.deleteRange(cf, key(0), key(keyCount));
          deletion.deleteRange(cf, key(0), key(0));
        }
        engine.write(deletion, true);
        engine.flush();
        CFS.forEach(cf -> engine.compactRange(cf, Bytes.EMPTY, Bytes.EMPTY, true));
        engine.sync();
      }
      try (RocksKvEngine engine = open()) {
        assertThat(engine.integrity().files()).isEmpty();
      }
    }
  }

  @Test
  void aHeaderThatLooksRecycledEndsTheReplay() throws IOException {
    try (RocksKvEngine engine = open()) {
      write(engine, 0, 100);
      write(engine, 1, 100);
    }
    Path wal = wals().getLast();
    flip(wal, headers(wal).getLast() + LogFormat.TYPE_OFFSET, 4);

    assertThat(FileCheck.corruptFiles(db, keys)).as("the offline check").hasSize(1);
    try (RocksKvEngine engine = open()) {
      assertThat(recovered(engine, Cf.LOCK, 2)).containsExactly(0);
    }
  }

  @Test
  void manifestHeaderThatLooksRecycledFailsOpen() throws IOException {
    writePartlyFlushed();
    Path manifest = ManifestEdits.currentManifest(db, files());
    flip(manifest, headers(manifest).getLast() + LogFormat.TYPE_OFFSET, 4);
    Files.delete(db.resolve("SYNCED"));

    assertOpenReportsCorruption();
  }

  @Test
  void missingManifestFailsOpenEvenWithoutAMark() throws IOException {
    writePartlyFlushed();
    Files.delete(ManifestEdits.currentManifest(db, files()));
    Files.delete(db.resolve("SYNCED"));

    assertOpenReportsCorruption();
  }

  @Test
  void missingOlderWalFailsOpen() throws IOException {
    Path wal = writePartlyFlushed();
    assertThat(FileCheck.corruptFiles(db, keys)).as("the offline check").isEmpty();
    Files.delete(wal);

    assertOpenReportsCorruption();
  }

  @Test
  void partlyFlushedWalThatLostSyncedBytesFailsOpen() throws IOException {
    Path wal = writePartlyFlushed();
    Files.write(wal, Arrays.copyOf(Files.readAllBytes(wal), headers(wal).getLast()));

    assertOpenReportsCorruption();
  }

  /** The record is truncated in its first, a middle or its last fragment. */
  @Test
  void tornRecordInPartlyFlushedWalIsIgnored() throws IOException {
    for (int kilobytes : new int[] {8, 60, 97}) {
      db = directory.resolve("db" + kilobytes);
      Path wal = writePartlyFlushed();
      Files.write(wal, Arrays.copyOf(buildWal(100, 100, 33_000), kilobytes << 10));
      try (RocksKvEngine engine = open()) {
        assertThat(recovered(engine, Cf.LOCK, 3)).containsExactly(0, 1);
      }
    }
  }

  @Test
  void corruptLengthIsNotMistakenForTornRecord() throws IOException {
    try (RocksKvEngine engine = open()) {
      write(engine, 0, 898);
      write(engine, 1, 91);
      engine.flush(Cf.DEFAULT);
    }
    Path wal = wals().getFirst();
    assertThat(files().size(wal)).as("a size that a full disk can leave").isEqualTo(3 << 10);
    flip(wal, headers(wal).getFirst() + LogFormat.LENGTH_OFFSET + 1, 0x10);

    assertOpenReportsCorruption();
  }

  @Test
  void aTornFirstRecordDoesNotHideTheCorruptionOfAnOlderWal() throws IOException {
    Path older = writePartlyFlushed();
    flip(older, headers(older).getFirst() + LogFormat.LENGTH_OFFSET + 1, 0x10);
    Files.write(wals().getLast(), Arrays.copyOf(buildWal(LARGE_BYTES), 80 << 10));

    assertOpenReportsCorruption();
  }

  private void assertOpenReportsCorruption() {
    assertThatThrownBy(() -> open().close()).matches(EngineException::isCorruption);
  }

  /**
   * Writes and flushes only the default CF. Returns the WAL that the lock CF still needs; the next
   * WAL is empty.
   */
  private Path writePartlyFlushed() throws IOException {
    try (RocksKvEngine engine = open()) {
      write(engine, 0, 100);
      write(engine, 1, 100);
      engine.flush(Cf.DEFAULT);
    }
    return wals().getFirst();
  }

  /** Returns the WAL of a separate engine after one write of each size. */
  private byte[] buildWal(int... valueBytes) throws IOException {
    Path otherDb = Files.createTempDirectory(directory, "twin");
    try (RocksKvEngine engine = RocksKvEngine.open(otherDb, RocksConfig.small(), Map.of(), keys)) {
      for (int i = 0; i < valueBytes.length; i++) {
        write(engine, i, valueBytes[i]);
      }
    }
    return Files.readAllBytes(EngineDirectory.walFiles(otherDb).getFirst());
  }

  /** Returns the on-disk offsets of the fragment headers in an intact log file. */
  private List<Integer> headers(Path log) throws IOException {
    byte[] bytes;
    try (InputStream in = files().read(log)) {
      bytes = in.readAllBytes();
    }
    int prefix = (int) Files.size(log) - bytes.length;
    ByteBuffer contents = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    List<Integer> headers = new ArrayList<>();
    int offset = 0;
    while (offset < bytes.length) {
      if (LogFormat.BLOCK_BYTES - offset % LogFormat.BLOCK_BYTES < LogFormat.HEADER_BYTES) {
        offset++;
      } else {
        headers.add(prefix + offset);
        offset += LogFormat.HEADER_BYTES + contents.getShort(offset + LogFormat.LENGTH_OFFSET);
      }
    }
    return headers;
  }

  private static void flip(Path file, int offset, int bits) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[offset] ^= (byte) bits;
    Files.write(file, bytes);
  }

  private static void write(RocksKvEngine engine, int number, int valueBytes) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      CFS.forEach(cf -> batch.put(cf, key(number), new byte[valueBytes]));
      engine.write(batch, false);
    }
  }

  private static List<Integer> recovered(RocksKvEngine engine, Cf cf, int written) {
    return IntStream.range(0, written).filter(i -> engine.get(cf, key(i)) != null).boxed().toList();
  }

  private static byte[] key(int number) {
    return ("key" + (1000 + number)).getBytes(UTF_8);
  }

  /** Returns the WAL files, oldest first. */
  private List<Path> wals() throws IOException {
    return EngineDirectory.walFiles(db).reversed();
  }

  private DataFiles files() {
    return keys == null ? DataFiles.PLAIN : new EncryptedFiles(keys);
  }

  private RocksKvEngine open() {
    return RocksKvEngine.open(db, RocksConfig.small(), Map.of(), keys);
  }
}
