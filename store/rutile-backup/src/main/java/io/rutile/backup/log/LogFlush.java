package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.DataFileGroup;
import io.rutile.proto.backup.DataFileInfo;
import io.rutile.proto.backup.FileType;
import io.rutile.proto.backup.MetaVersion;
import io.rutile.proto.backup.Metadata;
import io.rutile.proto.metapb.Region;
import io.rutile.txn.raw.Crc64;
import io.rutile.txn.record.WriteCodec;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes one flush of a log backup: the data, then its metadata, then the {@link FlushReceipt}, so
 * that nothing ever refers to a missing object. Files and objects are split by size, which bounds
 * the memory needed on top of the changes themselves. Used once, by one thread.
 */
final class LogFlush {
  private static final int TABLE_PREFIX_LENGTH = 9;
  private static final int FILE_BYTES = 4 << 20;
  private static final int OBJECT_BYTES = 8 << 20;

  /**
   * The key by which changes are grouped into data files.
   *
   * @param meta whether the changes are to schema keys, which BR reads itself
   * @param table the table ID, or 0 for keys outside any table
   */
  private record FileKey(boolean meta, long table, Region region, Cf cf) {
    static final Comparator<FileKey> ORDER =
        Comparator.comparing(FileKey::meta)
            .thenComparingLong(FileKey::table)
            .thenComparingLong(key -> key.region().getId())
            .thenComparingLong(key -> key.region().getRegionEpoch().getVersion())
            .thenComparing(FileKey::cf);
  }

  private final ObjectStorage storage;
  private final long storeId;
  private final long flushTs;
  private final LogCipher cipher;
  private final List<DataFileGroup> groups = new ArrayList<>();
  private final ByteArrayOutputStream object = new ByteArrayOutputStream();
  private final List<DataFileInfo> objectFiles = new ArrayList<>();
  private long checkpoint;

  /**
   * @param flushTs a timestamp fetched after the changes were taken from their buffers
   */
  LogFlush(ObjectStorage storage, long storeId, long flushTs, LogCipher cipher) {
    this.cipher = cipher;
    this.storage = storage;
    this.storeId = storeId;
    this.flushTs = flushTs;
  }

  /** Flushes the regions, of which there must be at least one. */
  void write(List<RegionLog.FlushBatch> regions) {
    checkpoint =
        regions.stream().mapToLong(RegionLog.FlushBatch::newCheckpoint).min().orElseThrow();
    Map<FileKey, List<LogChange>> files = new TreeMap<>(FileKey.ORDER);

    for (RegionLog.FlushBatch batch : regions) {
      for (LogChange change : batch.changes()) {
        FileKey key = fileKey(batch.log().region(), change);
        if (key != null) {
          files.computeIfAbsent(key, _ -> new ArrayList<>()).add(change);
        }
      }
    }
    files.forEach(this::addFiles);
    writeObject();
    writeMetadata();
  }

  /** Returns a change's file; null for API V1 RawKV data, as the log holds only transactions. */
  private static @Nullable FileKey fileKey(Region region, LogChange change) {
    byte[] userKey;
    try {
      userKey =
          MemComparable.decode(change.key(), 0, change.key().length - KeyCodec.TIMESTAMP_LENGTH);
      startTs(change);
    } catch (CorruptionException e) {
      return null;
    }
    boolean isTable = userKey.length >= TABLE_PREFIX_LENGTH && userKey[0] == 't';
    return new FileKey(
        userKey.length > 0 && userKey[0] == 'm',
        isTable ? ByteBuffer.wrap(userKey).getLong(1) ^ Long.MIN_VALUE : 0,
        region,
        change.cf());
  }

  private static long startTs(LogChange change) {
    return change.cf() == Cf.WRITE
        ? WriteCodec.decode(change.value()).startTs()
        : KeyCodec.timestamp(change.key());
  }

  private void addFiles(FileKey key, List<LogChange> buffered) {
    if (!objectFiles.isEmpty() && objectFiles.getFirst().getIsMeta() != key.meta()) {
      writeObject();
    }
    List<LogChange> changes = lastOfEachKey(buffered);
    int from = 0;
    int size = 0;
    for (int i = 0; i < changes.size(); i++) {
      size += new LogEvent(changes.get(i).key(), changes.get(i).value()).size();
      if (size >= FILE_BYTES || i == changes.size() - 1) {
        addFile(key, changes.subList(from, i + 1), size);
        from = i + 1;
        size = 0;
      }
    }
  }

  /**
   * Sorts the changes by key and keeps the last one for each key. One request may write a key
   * twice, and the engine keeps the last write.
   */
  private static List<LogChange> lastOfEachKey(List<LogChange> changes) {
    changes.sort((a, b) -> Bytes.compare(a.key(), b.key())); // The sort is stable.
    List<LogChange> last = new ArrayList<>(changes.size());
    for (LogChange change : changes) {
      if (!last.isEmpty() && Arrays.equals(last.getLast().key(), change.key())) {
        last.removeLast();
      }
      last.add(change);
    }
    return last;
  }

  private void addFile(FileKey key, List<LogChange> changes, int size) {
    long minTs = Long.MAX_VALUE;
    long maxTs = 0;
    long minBeginTs = Long.MAX_VALUE;
    long checksum = 0;
    ByteBuffer plain = ByteBuffer.allocate(size);
    for (LogChange change : changes) {
      long timestamp = KeyCodec.timestamp(change.key());
      minTs = Math.min(minTs, timestamp);
      maxTs = Math.max(maxTs, timestamp);
      minBeginTs = Math.min(minBeginTs, startTs(change));
      checksum ^= new Crc64().update(change.key()).update(change.value()).value();
      new LogEvent(change.key(), change.value()).write(plain);
    }
    DataFileInfo.Builder file = DataFileInfo.newBuilder();
    byte[] storedBytes = cipher.encrypt(LogFileReader.compress(plain.array()), file);
    objectFiles.add(
        file.setSha256(ByteString.copyFrom(Sha256.of(plain.array())))
            .setNumberOfEntries(changes.size())
            .setMinTs(minTs)
            .setMaxTs(maxTs)
            .setResolvedTs(checkpoint)
            .setRegionId(key.region().getId())
            .setStartKey(ByteString.copyFrom(changes.getFirst().key()))
            .setEndKey(ByteString.copyFrom(changes.getLast().key()))
            .setCf(key.cf().wireName())
            .setType(FileType.Put)
            .setIsMeta(key.meta())
            .setTableId(key.table())
            .setLength(size)
            .setMinBeginTsInDefaultCf(minBeginTs)
            .setRangeOffset(object.size())
            .setRangeLength(storedBytes.length)
            .setCompressionType(CompressionType.ZSTD)
            .setCrc64Xor(checksum)
            .setRegionStartKey(key.region().getStartKey())
            .setRegionEndKey(key.region().getEndKey())
            .addRegionEpoch(key.region().getRegionEpoch())
            .build());
    object.writeBytes(storedBytes);
    if (object.size() >= OBJECT_BYTES) {
      writeObject();
    }
  }

  private void writeObject() {
    if (objectFiles.isEmpty()) {
      return;
    }
    long minTs = objectFiles.stream().mapToLong(DataFileInfo::getMinTs).min().orElseThrow();
    long maxTs = objectFiles.stream().mapToLong(DataFileInfo::getMaxTs).max().orElseThrow();
    boolean meta = objectFiles.getFirst().getIsMeta();
    String path = LogLayout.dataObject(storeId, flushTs, groups.size(), meta, minTs, maxTs);
    storage.write(path, object.toByteArray());
    groups.add(
        DataFileGroup.newBuilder()
            .addAllDataFilesInfo(objectFiles)
            .setPath(path)
            .setMinTs(minTs)
            .setMaxTs(maxTs)
            .setMinResolvedTs(checkpoint)
            .setLength(object.size())
            .build());
    object.reset();
    objectFiles.clear();
  }

  private void writeMetadata() {
    List<DataFileInfo> files =
        groups.stream().flatMap(group -> group.getDataFilesInfoList().stream()).toList();
    long minTs = files.stream().mapToLong(DataFileInfo::getMinTs).min().orElse(checkpoint);
    long maxTs = files.stream().mapToLong(DataFileInfo::getMaxTs).max().orElse(checkpoint);
    long minBeginTs =
        files.stream().mapToLong(DataFileInfo::getMinBeginTsInDefaultCf).min().orElse(minTs);
    long flags =
        files.isEmpty()
            ? FlushName.EMPTY
            : files.stream().anyMatch(DataFileInfo::getIsMeta) ? 0 : FlushName.NO_SCHEMA_FILES;
    String path = new FlushName(flushTs, storeId, minBeginTs, minTs, maxTs, flags).path();
    byte[] metadata =
        Metadata.newBuilder()
            .setStoreId(storeId)
            .setResolvedTs(checkpoint)
            .setMetaVersion(MetaVersion.V2)
            .addAllFileGroups(groups)
            .setMinTs(minTs)
            .setMaxTs(maxTs)
            .build()
            .toByteArray();
    storage.write(path, metadata);
    if (!files.isEmpty()) {
      storage.write(
          new FlushReceipt(path, FlushReceipt.checksumOf(metadata), false).path(), Bytes.EMPTY);
    }
  }
}
