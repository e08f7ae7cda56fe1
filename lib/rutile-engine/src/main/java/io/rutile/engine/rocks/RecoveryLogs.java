package io.rutile.engine.rocks;

import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.logformat.LogFormat;
import io.rutile.engine.rocks.LogScan.BadHeader;
import io.rutile.engine.rocks.LogScan.End;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the WAL and MANIFEST of a closed database for recovery. RocksDB must replay the WAL up
 * to its first invalid byte, and refuse to open if a column family was flushed beyond that. It gets
 * this wrong in three cases:
 *
 * <ul>
 *   <li>It mistakes a zeroed header for preallocated space, skips the rest of the block, and
 *       replays what follows.
 *   <li>It loops forever on a corrupt header whose type is that of a recycled file.
 *   <li>It forgets the first corruption in the WAL if a later file does not start with a valid
 *       record.
 * </ul>
 *
 * <p>For the first two cases, this class gives the header a type that RocksDB reports as corrupt.
 * For the third, it empties the later file, provided that it is the newest. It changes nothing that
 * RocksDB could have replayed.
 */
final class RecoveryLogs {
  private static final Logger LOG = LoggerFactory.getLogger(RecoveryLogs.class);
  private static final Set<Integer> RECYCLED_TYPES = Set.of(5, 6, 7, 8, 11, 131);
  private static final byte UNKNOWN_TYPE = 127;

  private final List<LogScan> wals;

  private RecoveryLogs(List<LogScan> wals) {
    this.wals = wals;
  }

  /**
   * Repairs the WAL and MANIFEST files as described above.
   *
   * @throws EngineException of kind CORRUPTION if RocksDB could overlook a gap in the WAL
   */
  static RecoveryLogs prepare(Path directory, DataFiles files) throws IOException {
    // Zeroed MANIFEST headers need no repair: ManifestMark has verified the part that matters.
    markAsCorrupt(
        LogScan.of(ManifestEdits.currentManifest(directory, files), files),
        RecoveryLogs::looksRecycled);
    List<LogScan> wals = new ArrayList<>();
    for (Path file : EngineDirectory.walFiles(directory).reversed()) {
      LogScan wal = LogScan.of(file, files);
      markAsCorrupt(
          wal, header -> looksRecycled(header) || (header.type() == 0 && header.length() == 0));
      wals.add(wal);
    }
    RecoveryLogs logs = new RecoveryLogs(wals);
    logs.keepFirstCorruptionVisible();
    return logs;
  }

  /** A read-only check that throws if RocksDB would loop forever on a WAL or MANIFEST file. */
  static void requireReadable(Path directory, DataFiles files) throws IOException {
    List<Path> logs = new ArrayList<>(EngineDirectory.walFiles(directory));
    logs.add(ManifestEdits.currentManifest(directory, files));
    for (Path log : logs) {
      if (LogScan.of(log, files).badHeaders().stream().anyMatch(RecoveryLogs::looksRecycled)) {
        throw new EngineException(
            EngineException.Kind.CORRUPTION, log + ": a record is torn or corrupt");
      }
    }
  }

  /** Whether the WAL has invalid records, all of them partial records as left by a full disk. */
  boolean hasOnlyPartialRecords() {
    return wals.stream().noneMatch(wal -> wal.end() == End.GARBAGE)
        && wals.stream().anyMatch(wal -> wal.end() == End.PARTIAL_RECORD);
  }

  private void keepFirstCorruptionVisible() throws IOException {
    List<LogScan> fromFirstCorrupt =
        wals.stream().dropWhile(wal -> wal.end() != End.GARBAGE).toList();
    for (int i = 1; i < fromFirstCorrupt.size(); i++) {
      LogScan later = fromFirstCorrupt.get(i);
      if (!later.hasTornStart()) {
        continue;
      }
      if (i < fromFirstCorrupt.size() - 1) {
        throw new EngineException(
            EngineException.Kind.CORRUPTION,
            "the WAL files "
                + fromFirstCorrupt.getFirst().file()
                + " and "
                + later.file()
                + " are corrupt");
      }
      try (RandomAccessFile file = new RandomAccessFile(later.file().toFile(), "rw")) {
        file.setLength(later.emptyBytes());
        file.getFD().sync();
      }
      LOG.atWarn()
          .addKeyValue("path", later.file())
          .log("emptied a WAL file whose first record is invalid");
    }
  }

  private static boolean looksRecycled(BadHeader header) {
    return RECYCLED_TYPES.contains(Byte.toUnsignedInt(header.type()));
  }

  private static void markAsCorrupt(LogScan log, Predicate<BadHeader> isMisread)
      throws IOException {
    List<BadHeader> headers = log.badHeaders().stream().filter(isMisread).toList();
    if (headers.isEmpty()) {
      return;
    }
    try (RandomAccessFile file = new RandomAccessFile(log.file().toFile(), "rw")) {
      for (BadHeader header : headers) {
        file.seek(header.offset() + LogFormat.TYPE_OFFSET);
        int stored = file.read();
        file.seek(header.offset() + LogFormat.TYPE_OFFSET);
        // This also works for an encrypted file: in CTR mode, flipping a ciphertext bit flips the
        // same plaintext bit.
        file.write(stored ^ header.type() ^ UNKNOWN_TYPE);
      }
    }
    LOG.atWarn()
        .addKeyValue("path", log.file())
        .addKeyValue("offset", headers.getFirst().offset())
        .log("marked a torn or corrupt log record as invalid");
  }
}
