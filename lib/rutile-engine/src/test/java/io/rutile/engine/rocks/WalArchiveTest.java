package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the deletion of WAL files whose writes have been flushed. */
class WalArchiveTest {
  private static final byte[] KEY = {'k'};
  private static final int VALUE_BYTES = 3 << 20;

  @TempDir Path directory;

  @Test
  void maintenanceDeletesArchivedWalsAndClosingRemovesTheArchive() throws IOException {
    Path archive = directory.resolve("archive");
    try (RocksKvEngine engine = open(directory)) {
      Path wal = write(engine, directory);
      engine.flush();
      await().until(() -> Files.exists(archive.resolve(wal.getFileName())));

      engine.maintain();

      assertThat(archive).isEmptyDirectory();
    }
    assertThat(archive).doesNotExist();
    try (RocksKvEngine engine = open(directory)) {
      assertThat(engine.get(Cf.DEFAULT, KEY)).hasSize(VALUE_BYTES);
    }
  }

  @Test
  void aWalLeftInTheArchiveIsDeletedWithoutBeingReplayed() throws IOException {
    Path data = directory.resolve("db");
    Path leftoverWal;
    try (RocksKvEngine engine = open(data)) {
      Path wal = write(engine, data);
      leftoverWal = Files.copy(wal, directory.resolve(wal.getFileName()));
      try (WriteBatch batch = engine.newWriteBatch()) {
        batch.delete(Cf.DEFAULT, KEY);
        engine.write(batch, true);
      }
      engine.flush();
    }
    Path archive = Files.createDirectory(data.resolve("archive"));
    Files.move(leftoverWal, archive.resolve(leftoverWal.getFileName()));

    try (RocksKvEngine engine = open(data)) {
      engine.maintain();

      assertThat(archive).isEmptyDirectory();
      assertThat(engine.get(Cf.DEFAULT, KEY)).isNull();
    }
  }

  @Test
  void aRemovedArchiveIsRecreated() throws IOException {
    Path archive = directory.resolve("archive");
    try (RocksKvEngine engine = open(directory)) {
      Files.delete(archive);
      engine.maintain();

      Path wal = write(engine, directory);
      engine.flush();

      await().until(() -> Files.exists(archive.resolve(wal.getFileName())));
      assertThat(wal).doesNotExist();
    }
  }

  @Test
  void aHardLinkKeepsItsContents() throws IOException {
    Path data = directory.resolve("db");
    Path link = directory.resolve("copy.log");
    try (RocksKvEngine engine = open(data)) {
      Files.createLink(link, write(engine, data));
      engine.flush();
    }

    assertThat(Files.getAttribute(link, "unix:nlink")).isEqualTo(1);
    assertThat(Files.size(link)).isGreaterThan(VALUE_BYTES);
  }

  private static RocksKvEngine open(Path data) {
    return RocksKvEngine.open(data, RocksConfig.defaults(8 << 20));
  }

  /** Writes a value and returns the WAL file that contains it. */
  private static Path write(RocksKvEngine engine, Path data) throws IOException {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, KEY, new byte[VALUE_BYTES]);
      engine.write(batch, true);
    }
    try (Stream<Path> files = Files.list(data)) {
      return files.filter(file -> file.toString().endsWith(".log")).findAny().orElseThrow();
    }
  }
}
