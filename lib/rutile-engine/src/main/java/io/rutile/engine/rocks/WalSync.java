package io.rutile.engine.rocks;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.MemTableInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs a WAL file before anything is written to the next. RocksDB leaves that to the flush, which
 * may wait behind another. A power cut could then lose the end of one file and keep the start of
 * the next. Recovery does not notice such a hole, and the apply states behind it would keep the
 * Raft log from filling it.
 *
 * <p>RocksDB calls this after each switch of the WAL, while it still holds back all writers.
 */
final class WalSync extends AbstractEventListener {
  private static final Logger LOG = LoggerFactory.getLogger(WalSync.class);

  private final Path directory;

  WalSync(Path directory) {
    super(EnabledEventCallback.ON_MEMTABLE_SEALED);
    this.directory = directory;
  }

  /** For the files that a killed process left, if the next one keeps them instead of flushing. */
  static void syncAll(Path directory) throws IOException {
    for (Path file : EngineDirectory.walFiles(directory)) {
      sync(file);
    }
  }

  @Override
  public void onMemTableSealed(MemTableInfo memtable) {
    try {
      List<Path> files = EngineDirectory.walFiles(directory);
      if (files.size() > 1) {
        sync(files.get(1));
      }
    } catch (NoSuchFileException e) {
      LOG.debug("the previous WAL file is already obsolete", e);
    } catch (IOException | DirectoryIteratorException e) {
      // RocksDB gets a disk's error too, when the flush syncs the file.
      LOG.warn("failed to sync the previous WAL file", e);
    }
  }

  private static void sync(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      channel.force(false);
    }
  }
}
