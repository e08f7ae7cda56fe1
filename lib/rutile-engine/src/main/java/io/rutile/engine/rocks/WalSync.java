package io.rutile.engine.rocks;

import io.rutile.base.text.Texts;
import io.rutile.engine.rocks.ffi.CurrentWal;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.MemTableInfo;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs a WAL file before anything is written to the next one. RocksDB leaves that sync to the
 * flush, which may be queued behind another flush. A power failure could then lose the end of one
 * file and keep the start of the next. Recovery does not notice such a hole, and the apply states
 * written after it would prevent the lost entries from being reapplied from the Raft log.
 *
 * <p>RocksDB calls this listener after each WAL switch, while all writers are still blocked. So the
 * listener tracks the current file instead of listing a directory with many thousands of SST files.
 */
final class WalSync extends AbstractEventListener {
  private static final Logger LOG = LoggerFactory.getLogger(WalSync.class);

  private final Path directory;

  /** The database's native handle, or 0 until it is open. Guarded by {@code this}. */
  private long database;

  /** The number of the WAL file that is being written, if known. Guarded by {@code this}. */
  private OptionalLong current = OptionalLong.empty();

  WalSync(Path directory) {
    super(EnabledEventCallback.ON_MEMTABLE_SEALED);
    this.directory = directory;
  }

  /**
   * Syncs the WAL files that a killed process left behind. Needed when recovery keeps them instead
   * of flushing their contents.
   */
  static void syncAll(Path directory) throws IOException {
    for (Path file : EngineDirectory.walFiles(directory)) {
      sync(file);
    }
  }

  /** Starts tracking the database's current WAL file. Call before the first write. */
  synchronized void onOpened(RocksDB opened) {
    database = opened.getNativeHandle();
    current = CurrentWal.number(database);
  }

  @Override
  public void onMemTableSealed(MemTableInfo memtable) {
    try {
      Optional<Path> previous = takePrevious();
      if (previous.isPresent()) {
        sync(previous.get());
      }
    } catch (NoSuchFileException e) {
      LOG.debug("the previous WAL file is already obsolete", e);
    } catch (IOException | DirectoryIteratorException e) {
      // If the disk has failed, RocksDB gets the same error when the flush syncs the file.
      LOG.warn("failed to sync the previous WAL file", e);
    }
  }

  /**
   * The WAL file that RocksDB has switched away from since the last call, if any. RocksDB does not
   * switch away from an empty file.
   */
  synchronized Optional<Path> takePrevious() throws IOException {
    OptionalLong previous = current;
    current = database == 0 ? OptionalLong.empty() : CurrentWal.number(database);
    if (previous.isEmpty()) {
      return EngineDirectory.walFiles(directory).stream().skip(1).findFirst();
    }
    return previous.equals(current)
        ? Optional.empty()
        : Optional.of(directory.resolve(Texts.format("%06d.log", previous.getAsLong())));
  }

  private static void sync(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      channel.force(false);
    }
  }
}
