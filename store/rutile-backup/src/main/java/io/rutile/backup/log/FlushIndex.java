package io.rutile.backup.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.log.LogArchive.LogFile;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.Metadata;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * A point-in-time listing of a log backup's flushes, checked against the {@link FlushReceipt}s that
 * prove each flush was written. Empty flushes, and those written by TiKV or by earlier releases,
 * have no receipts. Used by one thread.
 */
final class FlushIndex {
  private final ObjectStorage storage;
  private final long truncatedTs;
  private final SortedMap<String, FlushReceipt> receipts;
  private final NavigableSet<String> paths = new TreeSet<>();

  FlushIndex(ObjectStorage storage, long truncatedTs) {
    this.storage = storage;
    this.truncatedTs = truncatedTs;
    // Receipts are written last and listed first, so a flush in progress is never mistaken for a
    // lost one.
    this.receipts = FlushReceipt.list(storage);
    storage.list(LogLayout.METADATA).stream()
        .filter(path -> path.endsWith(".meta"))
        .forEach(paths::add);
  }

  /** Returns the paths of the metadata files. */
  NavigableSet<String> paths() {
    return paths;
  }

  SortedMap<String, FlushReceipt> receipts() {
    return receipts;
  }

  /** Fails if a flush with timestamps in [fromTs, toTs] has lost its metadata file. */
  void requireComplete(long fromTs, long toTs) {
    for (String path : receipts.keySet()) {
      // BR's truncation deletes flushes but leaves their receipts.
      if (!paths.contains(path)
          && FlushName.mayOverlap(path, Math.max(fromTs, truncatedTs), toTs)) {
        throw new LogBackupException(
            LogBackupException.Kind.CORRUPT, "the log is incomplete: " + path + " is missing");
      }
    }
  }

  /** Returns the data files that a metadata file describes. */
  List<LogFile> read(String path) {
    byte[] content = storage.read(path);
    FlushReceipt receipt = receipts.get(path);
    // BR's truncation rewrites the metadata of flushes that start below the truncation point.
    boolean isUnmodified = truncatedTs == 0 || !FlushName.mayOverlap(path, 0, truncatedTs);
    if (receipt != null && isUnmodified && receipt.checksum() != FlushReceipt.checksumOf(content)) {
      throw new LogBackupException(
          LogBackupException.Kind.CORRUPT, path + " is corrupt: checksum mismatch");
    }
    Metadata metadata;
    try {
      metadata = Metadata.parseFrom(content);
    } catch (InvalidProtocolBufferException e) {
      throw LogBackupException.corrupt(path, e);
    }
    List<LogFile> files = new ArrayList<>();
    metadata.getFilesList().forEach(info -> files.add(new LogFile(info.getPath(), info)));
    for (DataFileGroup group : metadata.getFileGroupsList()) {
      group.getDataFilesInfoList().forEach(info -> files.add(new LogFile(group.getPath(), info)));
    }
    return files;
  }
}
