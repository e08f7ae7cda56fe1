package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.rutile.base.error.RutileException;
import io.rutile.cli.testing.OneNode;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.proto.tikvpb.TikvGrpc.TikvBlockingStub;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.node.StoreNode;
import io.rutile.server.node.StoreRebuild;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests that a store with corrupt files refuses to start, and names the file. Corruption that only
 * a read can detect must fail that read and be logged.
 */
class CorruptDataTest {
  private static final int KEYS = 200;

  /**
   * A compaction would replace the files that are to be corrupted, or find the corruption first.
   */
  private static final Map<String, String> NO_COMPACTIONS =
      Map.of(
          "rocksdb.defaultcf.disable-auto-compactions", "true",
          "rocksdb.lockcf.disable-auto-compactions", "true",
          "rocksdb.writecf.disable-auto-compactions", "true",
          "rocksdb.raftcf.disable-auto-compactions", "true");

  @TempDir Path directory;

  private OneNode node;
  private Path data;

  /** Leaves a stopped store with data in its engine and its Raft log. */
  @BeforeEach
  void write() {
    node = OneNode.start(directory, NO_COMPACTIONS);
    data = directory.resolve("tikv");
    try (OneNode.Client client = node.client()) {
      for (int i = 0; i < KEYS; i++) {
        client.put(key(i), "value".repeat(200).getBytes(UTF_8));
      }
    }
    node.store.close();
  }

  @AfterEach
  void stop() {
    node.pd.close();
    assertThat(node.fatalErrors).isEmpty();
  }

  @Test
  void corruptionFailsStartupAndNamesTheFile() throws Exception {
    Path sst = largest(dataFiles());
    Path segment = files("raft-engine", ".raftlog").iterator().next();

    assertStartFails(segment, file -> flip(file, 200), segment.toString());
    assertStartFails(segment, file -> flip(file, 9), segment.toString());
    assertStartFails(
        sst, file -> truncate(file, Files.size(file) / 2), sst.getFileName().toString());
    assertStartFails(sst, Files::delete, sst.getFileName().toString());
    Path current = data.resolve("db").resolve("CURRENT");
    assertStartFails(current, file -> Files.writeString(file, "nonsense\n"), "CURRENT");
    Path format = data.resolve("db").resolve("RUTILE");
    assertStartFails(
        format, file -> Files.writeString(file, "rutile-engine 99\n"), "rutile-engine 99");
    restartStore().close();
  }

  @Test
  void storeWithTheOnlyReplicaIsNotRebuilt() throws Exception {
    Path segment = files("raft-engine", ".raftlog").iterator().next();
    flip(segment, 200);
    LiveConfig config =
        OneNode.storeConfig(node.pd, directory, Map.of("server.addr", node.store.address()));

    assertThatThrownBy(() -> StoreRebuild.startOrRebuild(config, (_, _) -> {}).close())
        .hasMessageContainingAll(segment.toString(), "has no majority without it");

    flip(segment, 200);
    restartStore().close();
  }

  @Test
  void aStoreWithoutItsEngineOrRaftLogRefusesToStart() throws Exception {
    for (String name : List.of("db", "raft-engine")) {
      Path missing = data.resolve(name);
      Path moved = Files.move(missing, directory.resolve("away"));
      Files.createSymbolicLink(missing, directory.resolve("unmounted"));
      assertThatThrownBy(() -> restartStore().close())
          .hasMessageContainingAll(missing.toString(), "symbolic link");
      Files.delete(missing);
      Files.createDirectory(missing);
      assertThatThrownBy(() -> restartStore().close())
          .hasMessageContainingAll(missing.toString(), "mount or restore");
      Files.move(moved, missing, StandardCopyOption.REPLACE_EXISTING);
    }
    Path current = data.resolve("db").resolve("CURRENT");
    byte[] contents = Files.readAllBytes(current);
    Files.delete(current);
    assertThatThrownBy(() -> engine().close()).hasMessageContaining(current + " is missing");
    Files.write(current, contents);

    Path foreign = Files.createDirectories(data.resolve("snap/lost+found/file"));
    Path backup = Files.createFile(data.resolve("backup/backupmeta"));
    Path stale = Files.createFile(data.resolve("snap/gen_2_5_6_lock.sst"));
    restartStore().close();
    assertThat(foreign).exists();
    assertThat(backup).exists();
    assertThat(stale).doesNotExist();
  }

  @Test
  void aCorruptRegionStateFailsStartupAndNamesTheRegion() throws Exception {
    byte[] start = {0x01, 0x03};
    byte[] key;
    byte[] state;
    try (RocksKvEngine engine = engine()) {
      try (EngineIterator it =
          engine.iterator(Cf.RAFT, start, new byte[] {0x01, 0x04}, ReadOptions.DEFAULT)) {
        assertThat(it.seekToFirst()).isTrue();
        key = it.key();
        state = it.value();
      }
      put(engine, key, new byte[] {(byte) 0xFF, 0x7F});
    }
    long region = ByteBuffer.wrap(key, 2, Long.BYTES).getLong();
    assertThatThrownBy(() -> restartStore().close())
        .isInstanceOf(RutileException.class)
        .hasMessageContaining("region " + region)
        .hasMessageContaining(data.toString());
    try (RocksKvEngine engine = engine()) {
      put(engine, key, state);
    }
    restartStore().close();
  }

  @Test
  void aCorruptBlockFailsTheReadAndIsLogged() throws Exception {
    flip(largest(dataFiles()), 100);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    log.start();
    root.addAppender(log);
    StoreNode store = restartStore();
    try (OneNode.Client client = node.client()) {
      RawGetRequest get =
          RawGetRequest.newBuilder()
              .setContext(client.context(key(0)))
              .setKey(ByteString.copyFrom(key(0)))
              .build();
      TikvBlockingStub stub = TikvGrpc.newBlockingStub(client.channels.channel(store.address()));
      // The error is logged at most once a second, and another read may have just hit it.
      Awaitility.await()
          .untilAsserted(() -> {
            assertThat(stub.rawGet(get).getError()).contains("checksum", ".sst");
            assertThat(List.copyOf(log.list)).anySatisfy(CorruptDataTest::assertNamesAnSst);
          });
    } finally {
      store.close();
      root.detachAppender(log);
    }
  }

  /** Corrupts a file, checks that startup fails with an error that names it, and restores it. */
  private void assertStartFails(Path file, Corruption corruption, String expectedMessage)
      throws IOException {
    byte[] original = Files.readAllBytes(file);
    corruption.apply(file);
    assertThatThrownBy(() -> restartStore().close())
        .as(file.toString())
        .isInstanceOf(RutileException.class)
        .hasMessageContaining(expectedMessage);
    Files.write(file, original);
  }

  private interface Corruption {
    void apply(Path file) throws IOException;
  }

  private StoreNode restartStore() {
    LiveConfig config = OneNode.storeConfig(node.pd, directory, NO_COMPACTIONS);
    return StoreNode.start(config, (reason, cause) -> node.fatalErrors.add(reason + ": " + cause));
  }

  private RocksKvEngine engine() {
    return RocksKvEngine.open(data.resolve("db"), node.config.current().rocks());
  }

  private static void put(RocksKvEngine engine, byte[] key, byte[] value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, key, value);
      engine.write(batch, true);
    }
  }

  private Set<Path> dataFiles() throws IOException {
    return files("db", ".sst");
  }

  private Set<Path> files(String subdirectory, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(data.resolve(subdirectory))) {
      return new TreeSet<>(files.filter(file -> file.toString().endsWith(suffix)).toList());
    }
  }

  /** The largest SST has the user data; the others have the store's metadata. */
  private static Path largest(Set<Path> files) throws IOException {
    Path largest = files.iterator().next();
    for (Path file : files) {
      largest = Files.size(file) > Files.size(largest) ? file : largest;
    }
    return largest;
  }

  private static void flip(Path file, long offset) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer buffer = ByteBuffer.allocate(1);
      channel.read(buffer, offset);
      buffer.put(0, (byte) ~buffer.get(0)).rewind();
      channel.write(buffer, offset);
    }
  }

  private static void truncate(Path file, long size) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(size);
    }
  }

  private static byte[] key(int i) {
    return ("key-" + i).getBytes(UTF_8);
  }

  private static void assertNamesAnSst(ILoggingEvent event) {
    assertThat(event.getLevel()).isEqualTo(Level.ERROR);
    assertThat(event.getThrowableProxy()).isNotNull();
    assertThat(event.getThrowableProxy().getMessage()).contains(".sst");
  }
}
