package io.rutile.engine.rocks;

import io.rutile.base.file.MarkFile;
import io.rutile.base.text.Texts;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a MANIFEST that has lost its tail. RocksDB mistakes a truncated file, or a record with a
 * corrupt length, for an interrupted write. It then forgets the SST files that later flushes and
 * ingestions added, deletes them, and replays the newest WAL on top, which leaves a hole in the
 * data. So after each flush and ingestion, this class records the MANIFEST's number, length and
 * checksum (the <em>mark</em>) in a separate {@link MarkFile}. Compactions need not be recorded: if
 * their edits are lost, RocksDB notices that their input files are missing.
 *
 * <p>Thread-safe; RocksDB's threads report the flushes.
 */
final class ManifestMark extends AbstractEventListener {
  private static final Logger LOG = LoggerFactory.getLogger(ManifestMark.class);
  private static final String PREFIX = "MANIFEST-";
  private static final int CHUNK_BYTES = 16 << 10;

  private final Path directory;
  private final DataFiles files;

  /** Guarded by {@code this}, like the fields below, which describe what has been read so far. */
  private final MarkFile mark;

  private final CRC32C checksum = new CRC32C();
  private long number;
  private long length;

  ManifestMark(Path directory, DataFiles files) {
    super(EnabledEventCallback.ON_FLUSH_COMPLETED);
    this.directory = directory;
    this.files = files;
    this.mark = new MarkFile(directory, 3);
  }

  /**
   * Verifies the MANIFEST against the mark. Call before the database is opened.
   *
   * @throws EngineException of kind CORRUPTION if synced bytes are missing or corrupt
   */
  synchronized void check() throws IOException {
    long[] synced = mark.read().orElse(null);
    if (synced == null) {
      return;
    }
    if (!EngineDirectory.exists(directory) || currentNumber() != synced[0]) {
      mark.delete();
      return;
    }
    try {
      readUpTo(synced[0], synced[1]);
    } catch (NoSuchFileException e) {
      throw new EngineException(EngineException.Kind.CORRUPTION, manifest() + " is missing", e);
    }
    if (length != synced[1] || checksum.getValue() != synced[2]) {
      throw new EngineException(
          EngineException.Kind.CORRUPTION,
          Texts.format(
              "%s: its first %d bytes were synced, but are corrupt or missing. %s",
              manifest(), synced[1], mark.overrideHint()));
    }
  }

  @Override
  public void onFlushCompleted(RocksDB database, FlushJobInfo flush) {
    advance();
  }

  /**
   * Records the MANIFEST's current length and checksum. Syncs the file first, because RocksDB may
   * be appending to it.
   */
  synchronized void advance() {
    try {
      readUpTo(currentNumber(), Long.MAX_VALUE);
      try (FileChannel file = FileChannel.open(manifest(), StandardOpenOption.READ)) {
        file.force(false);
      }
      mark.write(number, length, checksum.getValue());
    } catch (NoSuchFileException e) {
      LOG.debug("the MANIFEST was replaced while it was read", e);
    } catch (IOException | EngineException e) {
      LOG.warn("failed to record the synced length of the MANIFEST", e);
    }
  }

  private void readUpTo(long manifestNumber, long limit) throws IOException {
    if (manifestNumber != number) {
      number = manifestNumber;
      length = 0;
      checksum.reset();
    }
    try (InputStream in = files.read(manifest())) {
      in.skipNBytes(length);
      byte[] chunk;
      do {
        chunk = in.readNBytes((int) Math.min(CHUNK_BYTES, limit - length));
        checksum.update(chunk);
        length += chunk.length;
      } while (chunk.length > 0);
    }
  }

  private long currentNumber() throws IOException {
    return Long.parseLong(ManifestEdits.currentName(directory, files).substring(PREFIX.length()));
  }

  private Path manifest() {
    return directory.resolve(Texts.format(PREFIX + "%06d", number));
  }

  @Override
  public synchronized void close() {
    mark.close();
    super.close();
  }
}
