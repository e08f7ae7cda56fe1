package io.rutile.backup.log;

import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.text.Texts;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A log's file layout. Everything outside {@code rutile/} is in BR's layout, and BR ignores that
 * directory. Stateless.
 *
 * <pre>
 * backupmeta                           cluster id and start ts
 * v1/DATE/HOUR/STORE/*.log             data files, several to an object
 * v1/backupmeta/*.meta                 the metadata of each flush, see {@link FlushName}
 * v1/global_checkpoint/*.ts            checkpoints of the whole cluster; BR takes the largest
 * v1_stream_trancate_safepoint.txt     the truncation point, in BR's spelling
 * rutile/flushes/*                     see {@link FlushReceipt}
 * rutile/gaps/*.json                   see {@link GapRecord}
 * rutile/keyspaces/*                   the {@link KeyspaceFile} at each time that it changed
 * </pre>
 */
final class LogLayout {
  static final String BACKUP_META = "backupmeta";
  static final String LOCK = "backup.lock";
  static final String DATA = "v1/";
  static final String METADATA = "v1/backupmeta/";
  static final String RECEIPTS = "rutile/flushes/";
  static final String GAPS = "rutile/gaps/";
  static final String KEYSPACES = "rutile/keyspaces/";

  private static final String TRUNCATION = "v1_stream_trancate_safepoint.txt";
  private static final String CENTRAL = "v1/global_checkpoint/central_global";
  private static final String SHARED_CHECKPOINT = CENTRAL + ".ts";
  private static final String ADVANCER_CHECKPOINTS = CENTRAL + "_";
  private static final String WRITE_ONCE_CHECKPOINTS = ADVANCER_CHECKPOINTS + "at_";
  private static final Pattern DATA_OBJECT =
      Pattern.compile("v1/\\d{8}/\\d\\d/\\d+/(?:schema-meta/)?\\d+-([0-9a-f]{16})(?:-\\d+)?\\.log");

  private LogLayout() {}

  /**
   * @param meta whether the object holds schema keys
   * @param index the object's position among the objects of the flush
   */
  static String dataObject(
      long storeId, long flushTs, int index, boolean meta, long minTs, long maxTs) {
    return Texts.format(
        "v1/%1$tY%1$tm%1$td/%1$tH/%2$d/%3$s%4$d-%5$016x-%6$d.log",
        Instant.ofEpochMilli(TimeStamp.physicalMillis(maxTs)).atZone(ZoneOffset.UTC),
        storeId,
        meta ? "schema-meta/" : "",
        minTs,
        flushTs,
        index);
  }

  /** Returns the ts of the flush that wrote a data object; empty for any other object. */
  static OptionalLong parseFlushTs(String object) {
    Matcher name = DATA_OBJECT.matcher(object);
    return name.matches()
        ? OptionalLong.of(Long.parseUnsignedLong(name.group(1), 16))
        : OptionalLong.empty();
  }

  /** Returns the name of a keyspace file. The names sort by timestamp. */
  static String keyspaceFile(long timestamp) {
    return KEYSPACES + Texts.format("%016X", timestamp);
  }

  static String gapFile(long timestamp) {
    return GAPS + Texts.format("%016X.json", timestamp);
  }

  /**
   * Raises the checkpoint in external storage. Each advancer writes its own file, so a slow
   * advancer cannot lower the highest checkpoint. It also updates the shared file, which TiDB
   * writes and earlier releases read. If objects cannot be overwritten, as under a retention
   * policy, each checkpoint gets a new file.
   */
  static void raiseCheckpoint(ObjectStorage storage, long storeId, long checkpoint) {
    byte[] content =
        ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).putLong(checkpoint).array();
    for (String name : List.of(ADVANCER_CHECKPOINTS + storeId + ".ts", SHARED_CHECKPOINT)) {
      if (!storage.exists(name)) {
        storage.write(name, content);
      } else if (readCheckpoint(storage, name) < checkpoint
          && !tryOverwrite(storage, name, content)
          && !storage.exists(writeOnceCheckpoint(checkpoint))) {
        storage.write(writeOnceCheckpoint(checkpoint), content);
      }
    }
  }

  /** Overwrites an object. Returns false if the storage rejects that with a permanent error. */
  private static boolean tryOverwrite(ObjectStorage storage, String name, byte[] content) {
    try {
      storage.write(name, content);
      return true;
    } catch (StorageException e) {
      if (e.category().isTransient()) {
        throw e;
      }
      return false;
    }
  }

  /** Names a write-once checkpoint. These sort by checkpoint, after the advancers' own files. */
  private static String writeOnceCheckpoint(long checkpoint) {
    return WRITE_ONCE_CHECKPOINTS + Texts.format("%016X.ts", checkpoint);
  }

  /** Deletes the write-once checkpoints below a timestamp that the log has reached. */
  static void deleteCheckpointsBefore(ObjectStorage storage, long timestamp) {
    String bound = writeOnceCheckpoint(timestamp);
    storage.list(WRITE_ONCE_CHECKPOINTS).stream()
        .filter(name -> name.compareTo(bound) < 0)
        .forEach(storage::delete);
  }

  /**
   * Returns the timestamp up to which the log is complete, or 0 if it has no checkpoint yet. The
   * shared file is used only for logs of earlier releases, because TiDB raises it without regard to
   * {@code LogGap}s. Files named after a store are ignored, because earlier releases wrote that
   * store's own checkpoint there.
   */
  static long checkpoint(ObjectStorage storage) {
    List<String> names = storage.list(ADVANCER_CHECKPOINTS);
    return names.stream()
        .filter(name -> !name.startsWith(WRITE_ONCE_CHECKPOINTS) || name.equals(names.getLast()))
        .mapToLong(name -> readCheckpoint(storage, name))
        .max()
        .orElseGet(() ->
            storage.exists(SHARED_CHECKPOINT) ? readCheckpoint(storage, SHARED_CHECKPOINT) : 0);
  }

  private static long readCheckpoint(ObjectStorage storage, String name) {
    byte[] content = storage.read(name);
    if (content.length != Long.BYTES) {
      throw new LogBackupException(LogBackupException.Kind.CORRUPT, name + " is corrupt");
    }
    return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN).getLong();
  }

  static long truncatedTs(ObjectStorage storage) {
    if (!storage.exists(TRUNCATION)) {
      return 0;
    }
    try {
      return Long.parseUnsignedLong(
          new String(storage.read(TRUNCATION), StandardCharsets.US_ASCII).strip());
    } catch (NumberFormatException e) {
      throw LogBackupException.corrupt(TRUNCATION, e);
    }
  }

  static void setTruncatedTs(ObjectStorage storage, long timestamp) {
    storage.write(TRUNCATION, Long.toUnsignedString(timestamp).getBytes(StandardCharsets.US_ASCII));
  }
}
