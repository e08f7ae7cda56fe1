package io.rutile.engine.rocks;

import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.ffi.NativeObjects;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Reads an SST file that is not part of the database. Its cursors depend on its native table
 * reader, so they are closed with it.
 */
final class RocksSstReader extends NativeChild implements SstReader {
  private final Path file;
  private final Options options;
  private final org.rocksdb.ReadOptions readOptions =
      new org.rocksdb.ReadOptions().setVerifyChecksums(true).setFillCache(false);
  private final SstFileReader reader;
  private final Set<RocksCursor> cursors = ConcurrentHashMap.newKeySet();

  /**
   * @param options the options, which are freed with the reader
   */
  RocksSstReader(RocksKvEngine engine, Options options, Path file) {
    super(engine, new UseGate(file.toString(), 1));
    this.file = file;
    this.options = options;
    this.reader = new SstFileReader(options);
    try {
      reader.open(file.toString());
    } catch (RocksDBException e) {
      closeNow();
      throw RocksErrors.translate(file.toString(), e);
    }
  }

  @Override
  public EngineIterator iterator() {
    int slot = gate().enter();
    try {
      SstFileReaderIterator handle = reader.newIterator(readOptions);
      RocksCursor cursor = engine().register(new RocksCursor(engine(), handle, List.of()));
      cursors.add(cursor);
      return cursor;
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public void verifyChecksum() {
    int slot = gate().enter();
    try {
      reader.verifyChecksum();
    } catch (RocksDBException e) {
      throw RocksErrors.translate(file.toString(), e);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  public long entryCount() {
    int slot = gate().enter();
    try {
      return reader.getTableProperties().getNumEntries();
    } catch (RocksDBException e) {
      throw RocksErrors.translate(file.toString(), e);
    } finally {
      gate().exit(slot);
    }
  }

  @Override
  void free() {
    cursors.forEach(RocksCursor::close);
    NativeObjects.closeAll(List.of(reader, readOptions, options));
  }
}
