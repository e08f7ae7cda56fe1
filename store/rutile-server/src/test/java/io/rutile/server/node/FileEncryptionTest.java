package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.backup.kms.CloudKms;
import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.Conversion;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileEncryptionTest {
  private static final String VALUE = "a value that nobody else may read";
  private static final byte[] COMMITTED = bytes("committed");
  private static final byte[] LOCKED = bytes("locked");

  @TempDir Path directory;

  @Test
  void aRegionMovesBetweenEncryptedStores() throws Exception {
    try (StoreGroup stores = StoreGroup.unreplicated(directory, 2, encryption("ab"))) {
      long committed = stores.commit(COMMITTED, stores.prewrite(COMMITTED, VALUE));
      long start = stores.prewrite(LOCKED, VALUE);
      long target =
          stores.nodes().stream()
              .map(StoreNode::storeId)
              .filter(store -> store != stores.leaderStore(COMMITTED))
              .findFirst()
              .orElseThrow();
      stores.addPeer(stores.regionOf(COMMITTED).getRegion().getId(), target);
      await().atMost(Duration.ofSeconds(40)).until(() -> isReplicated(stores.regionOf(COMMITTED)));
      stores.transferLeader(COMMITTED, target);

      assertThat(stores.get(stores.leader(COMMITTED), COMMITTED, committed).getValue())
          .isEqualTo(com.google.protobuf.ByteString.copyFromUtf8(VALUE));
      stores.commit(LOCKED, start);
      assertNoPlaintextOnDisk();
    }
    assertNoPlaintextOnDisk();
  }

  @Test
  void aStoreIsConvertedWhenItsSettingsChange() throws IOException {
    TikvConfig plain = config(Map.of());
    TikvConfig encrypted = config(encryption("ab"));
    try (RocksKvEngine engine = RocksKvEngine.open(plain.engineDir(), plain.rocks());
        WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, COMMITTED, bytes(VALUE));
      engine.write(batch, true);
    }
    FileKeys keys = FileEncryption.prepare(encrypted, Clock.system());
    assertNoPlaintextOnDisk();
    try (RocksKvEngine engine =
        RocksKvEngine.open(encrypted.engineDir(), encrypted.rocks(), Map.of(), keys)) {
      assertThat(engine.get(Cf.DEFAULT, COMMITTED)).isEqualTo(bytes(VALUE));
    }

    assertThatThrownBy(() -> FileEncryption.prepare(plain, Clock.system()))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("security.encryption.master-key is not set");
    assertThatThrownBy(() -> FileEncryption.prepare(config(encryption("cd")), Clock.system()))
        .hasMessageContaining("failed to decrypt with either master-key");

    assertThat(FileEncryption.prepare(decrypting(), Clock.system())).isNull();
    assertThat(FileEncryption.prepare(plain, Clock.system())).isNull();
    try (RocksKvEngine engine = RocksKvEngine.open(plain.engineDir(), plain.rocks())) {
      assertThat(engine.get(Cf.DEFAULT, COMMITTED)).isEqualTo(bytes(VALUE));
    }
  }

  @Test
  void anUnsupportedPlatformIsRejectedBeforeAnyFileChanges() throws IOException {
    TikvConfig encrypted = config(encryption("ab"));
    String architecture = System.setProperty("os.arch", "riscv64");
    try {
      assertRejected(encrypted, "needs Linux on x86-64 or arm64");
    } finally {
      System.setProperty("os.arch", architecture);
    }
    assertThat(directory.resolve("store")).doesNotExist();
  }

  @Test
  void conversionFollowsSymlinksAndSkipsForeignFiles() throws IOException {
    TikvConfig encrypted = config(encryption("ab"));
    Files.createDirectories(directory.resolve("store"));
    for (Path link :
        List.of(
            encrypted.engineDir(),
            encrypted.raftLogDir(),
            encrypted.snapshotDir(),
            encrypted.importDir())) {
      Path disk = Files.createDirectory(directory.resolve("disk-" + link.getFileName()));
      Files.createSymbolicLink(link, disk);
      Files.writeString(disk.resolve("notes.txt"), "foreign");
    }
    write(config(Map.of()));
    Path snapshot = Files.writeString(encrypted.snapshotDir().resolve("rev_2_5_6_lock.sst"), VALUE);
    Path upload =
        Files.writeString(
            encrypted.importDir().resolve(new UUID(1, 2) + "_2_1_1_write_2.sst"), VALUE);
    Files.writeString(encrypted.raftLogDir().resolve("0".repeat(20) + ".recycled"), VALUE);
    Path segment = anyFile(encrypted.raftLogDir(), ".raftlog");
    Files.createSymbolicLink(segment, Files.move(segment, directory.resolve("moved")));

    assertReadable(encrypted);
    assertNoPlaintextOnDisk();
    assertReadable(decrypting());
    assertReadable(config(Map.of()));

    assertThat(segment).isSymbolicLink();
    assertThat(List.of(snapshot, upload)).allSatisfy(file -> assertThat(file).hasContent(VALUE));
    assertThat(encrypted.engineDir().resolve("notes.txt")).hasContent("foreign");
  }

  @Test
  void aDirectoryMissingDuringDecryptionIsDecryptedLater() throws IOException {
    TikvConfig encrypted = config(encryption("ab"));
    write(encrypted);
    Path movedAside = Files.move(encrypted.engineDir(), directory.resolve("away"));
    FileEncryption.prepare(decrypting(), Clock.system());
    Files.move(movedAside, encrypted.engineDir());

    assertRejected(config(Map.of()), "security.encryption.master-key is not set");
    assertReadable(decrypting());
  }

  @Test
  void nothingIsConvertedWhileAFileOrAKeyIsMissing() throws IOException {
    TikvConfig encrypted = config(encryption("ab"));
    write(encrypted);
    Path segment = anyFile(encrypted.raftLogDir(), ".raftlog");
    Path movedAside = Files.move(segment, directory.resolve("away"));
    Files.createSymbolicLink(segment, directory.resolve("unmounted"));
    assertRejected(decrypting(), segment.toString());
    Files.move(movedAside, segment, StandardCopyOption.REPLACE_EXISTING);

    Path keys = directory.resolve("store/encryption.keys");
    Files.move(keys, movedAside);
    for (TikvConfig candidate : List.of(encrypted, decrypting(), config(Map.of()))) {
      assertRejected(candidate, keys + " is missing");
    }
    encrypted
        .encryption()
        .openKeys(directory.resolve("store"), Map.of(), CloudKms::new, Clock.system())
        .newHeader();
    assertRejected(decrypting(), "a data key that is not in " + keys);
    Files.move(movedAside, keys, StandardCopyOption.REPLACE_EXISTING);

    // Earlier releases gave every store's keys the same IDs, so a wrong key has the right ID.
    Path current = encrypted.engineDir().resolve("CURRENT");
    byte[] intact = Files.readAllBytes(current);
    byte[] garbled = intact.clone();
    garbled[FileKeys.HEADER_BYTES] ^= 1;
    Files.write(current, garbled);
    assertRejected(decrypting(), "the key file belongs to another store");
    Files.write(current, intact);

    assertNoPlaintextOnDisk();
    assertReadable(encrypted);
  }

  @Test
  void anInterruptedConversionResumesInEitherDirection() throws IOException {
    TikvConfig encrypted = config(encryption("ab"));
    write(encrypted);
    for (TikvConfig next : List.of(encrypted, decrypting())) {
      FileKeys keys = FileEncryption.engineKeys(encrypted, Clock.system());
      Conversion.run(encrypted.engineDir(), name -> name.endsWith(".sst"), keys, false);
      Path manifest = anyFile(encrypted.engineDir(), "MANIFEST");
      Path tempFile = Files.writeString(Path.of(manifest + ".new"), VALUE);
      Files.write(manifest, new byte[500], StandardOpenOption.APPEND);

      assertReadable(next);
      assertThat(tempFile).doesNotExist();
    }
  }

  @Test
  void aDecryptedStoreCanBeEncryptedUnderAnotherMasterKey() throws IOException {
    write(config(encryption("ab")));
    assertReadable(decrypting());
    assertThat(FileEncryption.engineKeys(config(Map.of()), Clock.system())).isNull();

    assertReadable(config(encryption("cd")));

    assertNoPlaintextOnDisk();
    assertThat(anyFile(directory.resolve("store"), ".old")).as("the old keys").isNotEmptyFile();
  }

  /** Leaves the value in an SST file, in the WAL and in the Raft log. */
  private static void write(TikvConfig config) throws IOException {
    FileKeys keys = FileEncryption.prepare(config, Clock.system());
    try (RocksKvEngine engine =
            RocksKvEngine.open(config.engineDir(), config.rocks(), Map.of(), keys);
        RaftLog log = SegmentRaftLog.open(config.raftLogDir(), config.raftLog(), keys)) {
      for (Cf cf : List.of(Cf.DEFAULT, Cf.WRITE)) {
        WriteBatch batch = engine.newWriteBatch();
        batch.put(cf, COMMITTED, bytes(VALUE));
        engine.write(batch, true);
      }
      engine.flush();
      RaftLogBatch state = log.newBatch();
      state.putState(1, bytes(VALUE));
      log.write(state, true);
    }
  }

  private static void assertReadable(TikvConfig config) throws IOException {
    FileKeys keys = FileEncryption.prepare(config, Clock.system());
    try (RocksKvEngine engine =
            RocksKvEngine.open(config.engineDir(), config.rocks(), Map.of(), keys);
        RaftLog log = SegmentRaftLog.open(config.raftLogDir(), config.raftLog(), keys)) {
      assertThat(engine.get(Cf.DEFAULT, COMMITTED)).isEqualTo(bytes(VALUE));
      assertThat(engine.get(Cf.WRITE, COMMITTED)).isEqualTo(bytes(VALUE));
      assertThat(log.state(1)).isEqualTo(bytes(VALUE));
    }
  }

  private static void assertRejected(TikvConfig config, String message) {
    assertThatThrownBy(() -> FileEncryption.prepare(config, Clock.system()))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining(message);
  }

  private static Path anyFile(Path directory, String namePart) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().contains(namePart))
          .findAny()
          .orElseThrow();
    }
  }

  private TikvConfig decrypting() throws IOException {
    Map<String, String> items = new HashMap<>(encryption("ab"));
    items.put("security.encryption.data-encryption-method", "plaintext");
    return config(items);
  }

  private static boolean isReplicated(RegionHeartbeatRequest report) {
    return report.getRegion().getPeersCount() == 2 && report.getPendingPeersCount() == 0;
  }

  private void assertNoPlaintextOnDisk() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
            .as(file.toString())
            .doesNotContain(VALUE);
      }
    }
  }

  private TikvConfig config(Map<String, String> items) {
    Map<String, String> all = TikvConfig.sharedMachine();
    all.put("storage.data-dir", directory.resolve("store").toString());
    all.putAll(items);
    return TikvConfig.load(null, all, Machine.current());
  }

  private Map<String, String> encryption(String digits) throws IOException {
    Path master = Files.writeString(directory.resolve(digits), digits.repeat(32) + "\n");
    return Map.of(
        "security.encryption.data-encryption-method", "aes256-ctr",
        "security.encryption.master-key.type", "file",
        "security.encryption.master-key.path", master.toString());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
