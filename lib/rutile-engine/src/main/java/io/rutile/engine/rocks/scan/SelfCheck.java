package io.rutile.engine.rocks.scan;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.Numbers;
import io.rutile.base.memory.OffHeap;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.LookAheadBatch;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.RocksMemEnv;
import org.rocksdb.Snapshot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the loaded RocksDB library behaves as {@link BlockReader} assumes: it must be the
 * audited version, and on a small in-memory database the reader must return what RocksDB's iterator
 * returns.
 *
 * <p>The check runs once per process, on its own thread so that it does not delay startup. The
 * first long scan waits for the result. If the check fails, all scans use RocksDB's iterator.
 */
final class SelfCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SelfCheck.class);

  private static final Path DIRECTORY = Path.of("/self-check");
  private static final int KEYS = 96;
  private static final int BLOCK_BYTES = 1024;
  private static final long MEMORY_BYTES = 1 << 20;

  /** Lengths that take one, two and three bytes as a varint. */
  private static final int[] VALUE_BYTES = {0, 9, 40, 200, 17, 3, 100, 60, 1, 25, 17_000};

  private static @Nullable CompletableFuture<Boolean> result;

  private final RocksDB database;
  private final BlockReader reader;

  private SelfCheck(RocksDB database, BlockReader reader) {
    this.database = database;
    this.reader = reader;
  }

  /** Whether the check passes. The first call starts it. */
  static synchronized CompletableFuture<Boolean> result() {
    if (result == null) {
      result =
          CompletableFuture.supplyAsync(
              () -> passes(RocksLibrary.version(), table -> {}),
              check -> Thread.ofPlatform().daemon().name("scan-self-check").start(check));
    }
    return result;
  }

  /**
   * Runs the check and logs a warning if it fails.
   *
   * @param format lets a test change how the files are written
   */
  static boolean passes(String version, Consumer<BlockBasedTableConfig> format) {
    try {
      require(
          version.equals(RocksLibrary.AUDITED_VERSION),
          "only RocksDB " + RocksLibrary.AUDITED_VERSION + " is supported");
      run(format);
      return true;
    } catch (RocksDBException | RuntimeException | LinkageError e) {
      LOG.atWarn()
          .addKeyValue("rocksdb_version", version)
          .addKeyValue("err", e.toString())
          .log("block reader self-check failed; scans use RocksDB's slower iterator");
      return false;
    }
  }

  private static void run(Consumer<BlockBasedTableConfig> format) throws RocksDBException {
    try (Env memory = new RocksMemEnv(Env.getDefault());
        Cache cache = new LRUCache(MEMORY_BYTES);
        DBOptions dbOptions = new DBOptions();
        ColumnFamilyOptions cfOptions = new ColumnFamilyOptions()) {
      BlockBasedTableConfig table =
          new BlockBasedTableConfig().setBlockCache(cache).setBlockSize(BLOCK_BYTES);
      BlockReader.pinOptions(cfOptions, table);
      format.accept(table);
      cfOptions.setTableFormatConfig(table).setWriteBufferSize(MEMORY_BYTES);
      dbOptions.setEnv(memory).setCreateIfMissing(true).setMaxFileOpeningThreads(1);
      dbOptions.setStatsDumpPeriodSec(0).setStatsPersistPeriodSec(0);
      try (Options options = new Options(dbOptions, cfOptions);
          RocksDB database = RocksDB.open(options, DIRECTORY.toString());
          BlockReader reader =
              new BlockReader(
                  new BlockReader.Dependencies(
                      DIRECTORY,
                      database,
                      new SstCatalog(DIRECTORY, database, () -> new Options().setEnv(memory)),
                      Map.of(Cf.DEFAULT, database.getDefaultColumnFamily()),
                      cache,
                      () -> new Options().setEnv(memory),
                      DataFiles.PLAIN),
                  () -> CompletableFuture.completedFuture(true))) {
        reader.setEnabled(true);
        new SelfCheck(database, reader).exercise();
      }
    }
  }

  private void exercise() throws RocksDBException {
    putEveryNthKey(1);
    flush();
    putEveryNthKey(7);
    database.delete(key(KEYS / 4));
    database.delete(key(KEYS / 4 + 2));
    flush();
    putEveryNthKey(13);
    require(scanMatchesIterator(), "the block reader fell back to the iterator on plain data");

    database.delete(key(KEYS / 2));
    require(!scanMatchesIterator(), "the block reader missed a tombstone in the memtable");

    database.deleteRange(key(1), key(KEYS / 2));
    flush();
    require(!scanMatchesIterator(), "the block reader missed a range tombstone in an SST file");
  }

  private void putEveryNthKey(int step) throws RocksDBException {
    for (int i = 0; i < KEYS; i += step) {
      // Only the oldest file has several blocks, so that no block starts with a tombstone.
      byte[] value = new byte[step == 1 ? VALUE_BYTES[i % VALUE_BYTES.length] : step];
      Arrays.fill(value, (byte) (i + step));
      database.put(key(i), value);
    }
  }

  private static byte[] key(int number) {
    return Arrays.copyOf(Numbers.longBytes(number), Long.BYTES + number % 5);
  }

  private void flush() throws RocksDBException {
    try (FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true)) {
      database.flush(flushOptions);
    }
  }

  /** Compares a scan with the iterator. Returns whether it finished without falling back. */
  private boolean scanMatchesIterator() {
    Snapshot snapshot = database.getSnapshot();
    try (RocksIterator expected = database.newIterator();
        LookAheadBatch batch = new LookAheadBatch();
        MergingIterator scan =
            reader.scan(
                Cf.DEFAULT,
                new byte[1],
                Bytes.EMPTY,
                ReadOptions.DEFAULT,
                snapshot,
                Integer.MAX_VALUE)) {
      if (scan == null) {
        return false;
      }
      expected.seekToFirst();
      while (scan.next()) {
        SortedRun run = scan.current();
        expect(expected, run.keyAddress, run.keyLength, run.valueAddress, run.valueLength);
        int count = scan.lookAhead(batch, 2);
        for (int i = 0; i < count; i++) {
          expect(
              expected,
              batch.keys()[i],
              batch.keyLengths()[i],
              batch.values()[i],
              batch.valueLengths()[i]);
        }
        if (count > 0) {
          scan.skip(batch, count);
        }
      }
      require(!expected.isValid(), "the block reader missed entries");
      return true;
    } catch (FallbackException e) {
      return false;
    } finally {
      database.releaseSnapshot(snapshot);
    }
  }

  /**
   * Checks an entry against the iterator's, and advances the iterator. Lengths are compared first,
   * so that a wrong length is never used to read memory.
   */
  private static void expect(
      RocksIterator expected, long key, int keyLength, long value, int valueLength) {
    require(
        expected.isValid()
            && contentEquals(key, keyLength, expected.key())
            && contentEquals(value, valueLength, expected.value()),
        "the block reader returned an entry that the iterator did not");
    expected.next();
  }

  private static boolean contentEquals(long address, int length, byte[] bytes) {
    return length == bytes.length && Arrays.equals(OffHeap.toArray(address, length), bytes);
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}
