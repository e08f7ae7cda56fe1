package io.rutile.engine.rocks.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.EnvOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.SstFileWriter;

/** Tests the guards that keep the block reader away from data that it would misread. */
class BlockReaderTest {
  private static final int KEYS = 1000;
  private static final int DECLINED = -1;

  @TempDir Path directory;

  private final Cache cache = new LRUCache(1 << 20);

  /** Keeps the replayed WAL in the memtable, as after a start on a full disk. */
  private final Options options =
      new Options()
          .setCreateIfMissing(true)
          .setAvoidFlushDuringRecovery(true)
          .setTableFormatConfig(new BlockBasedTableConfig().setFormatVersion(5));

  @BeforeAll
  static void loadLibrary() {
    RocksLibrary.load();
  }

  @AfterEach
  void closeOptions() {
    options.close();
    cache.close();
  }

  @Test
  void replayedRangeDeletionDisablesTheReaderUntilFlushed() throws RocksDBException {
    try (RocksDB database = RocksDB.open(options, directory.toString())) {
      fill(database);
      database.deleteRange(Numbers.longBytes(100), Numbers.longBytes(KEYS));
    }
    try (RocksDB database = RocksDB.open(options, directory.toString());
        BlockReader reader = reader(database, true)) {
      assertThat(count(database, reader)).isEqualTo(DECLINED);
      database.put(Numbers.longBytes(1), new byte[1]);
      assertThat(count(database, reader)).isEqualTo(DECLINED);

      database.compactRange();
      database.put(Numbers.longBytes(2), new byte[1]);
      assertThat(count(database, reader)).isEqualTo(100);
    }
  }

  @Test
  void ingestedFileIsNotReadUntilIngestReturns() throws RocksDBException {
    String file = directory.resolve("external.sst").toString();
    try (EnvOptions environment = new EnvOptions();
        SstFileWriter writer = new SstFileWriter(environment, options)) {
      writer.open(file);
      writer.put(Numbers.longBytes(KEYS), new byte[10]);
      writer.finish();
    }
    try (RocksDB database = RocksDB.open(options, directory.toString());
        BlockReader reader = reader(database, true);
        IngestExternalFileOptions ingestOptions = new IngestExternalFileOptions()) {
      fill(database);
      database.ingestExternalFile(List.of(file), ingestOptions);

      reader.ingest(() -> assertThat(count(database, reader)).isEqualTo(DECLINED));
      assertThat(count(database, reader)).isEqualTo(KEYS + 1);
    }
  }

  @Test
  void aFailedSelfCheckDisablesTheReader() throws RocksDBException {
    try (RocksDB database = RocksDB.open(options, directory.toString());
        BlockReader passed = reader(database, true);
        BlockReader failed = reader(database, false)) {
      fill(database);
      assertThat(count(database, passed)).isEqualTo(KEYS);
      assertThat(count(database, failed)).isEqualTo(DECLINED);
    }
  }

  @Test
  void theSelfCheckDetectsAnotherVersionOrBlockLayout() {
    String audited = RocksLibrary.AUDITED_VERSION;
    assertThat(SelfCheck.passes(audited, table -> {})).isTrue();
    assertThat(SelfCheck.passes("99.0.0", table -> {})).isFalse();
    assertThat(SelfCheck.passes(audited, table -> table.setSeparateKeyValueInDataBlock(true)))
        .isFalse();
  }

  @Test
  void aFileWithoutWriterIdentityIsRecognised() throws IOException {
    Path file = directory.resolve("external.sst");
    try (RocksKvEngine engine = RocksKvEngine.open(directory.resolve("db"), RocksConfig.small());
        SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
      writer.put(new byte[1], new byte[1]);
      writer.finish();
    }
    assertThat(WriterIdentity.isPresent(DataFiles.PLAIN, file)).isTrue();

    String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
    for (String broken :
        new String[] {
          bytes.replace("session.identity", "session.whatever"),
          bytes.replace("file.number", "file.xxxxxx"),
          bytes.substring(0, bytes.length() / 2),
          ""
        }) {
      Files.writeString(file, broken, StandardCharsets.ISO_8859_1);
      assertThat(WriterIdentity.isPresent(DataFiles.PLAIN, file)).isFalse();
    }
  }

  private static void fill(RocksDB database) throws RocksDBException {
    for (int i = 0; i < KEYS; i++) {
      database.put(Numbers.longBytes(i), new byte[10]);
    }
    try (FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true)) {
      database.flush(flushOptions);
    }
  }

  private BlockReader reader(RocksDB database, boolean selfCheckPasses) {
    BlockReader reader =
        new BlockReader(
            new BlockReader.Dependencies(
                directory,
                database,
                new SstCatalog(directory, database, Options::new),
                Map.of(Cf.DEFAULT, database.getDefaultColumnFamily()),
                cache,
                Options::new,
                DataFiles.PLAIN),
            () -> CompletableFuture.completedFuture(selfCheckPasses));
    reader.setEnabled(true);
    return reader;
  }

  private static int count(RocksDB database, BlockReader reader) {
    Snapshot snapshot = database.getSnapshot();
    try (MergingIterator scan =
        reader.scan(Cf.DEFAULT, new byte[1], Bytes.EMPTY, ReadOptions.DEFAULT, snapshot, KEYS)) {
      if (scan == null) {
        return DECLINED;
      }
      int count = 0;
      while (scan.next()) {
        count++;
      }
      return count;
    } finally {
      database.releaseSnapshot(snapshot);
    }
  }
}
