package io.rutile.engine.rocks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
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
final class WalSwitchSync extends AbstractEventListener {
  private static final Logger LOG = LoggerFactory.getLogger(WalSwitchSync.class);

  private final Path directory;

  WalSwitchSync(Path directory) {
    super(EnabledEventCallback.ON_MEMTABLE_SEALED);
    this.directory = directory;
  }

  @Override
  public void onMemTableSealed(MemTableInfo memtable) {
    try {
      Optional<Path> previous = previousWal();
      if (previous.isPresent()) {
        try (FileChannel file = FileChannel.open(previous.get())) {
          file.force(false);
        }
      }
    } catch (NoSuchFileException e) {
      LOG.debug("the previous WAL file is already obsolete", e);
    } catch (IOException | UncheckedIOException e) {
      // RocksDB gets a disk's error too, when the flush syncs the file.
      LOG.warn("failed to sync the previous WAL file", e);
    }
  }

  private Optional<Path> previousWal() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log") && name.matches("\\d+\\.log"))
          .sorted(Comparator.comparingInt(String::length).thenComparing(name -> name).reversed())
          .skip(1)
          .findFirst()
          .map(directory::resolve);
    }
  }
}
