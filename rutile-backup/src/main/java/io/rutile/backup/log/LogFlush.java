package io.rutile.backup.log;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.text.Texts;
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
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes the changes of one flush: first the data, then their description, so that nothing is ever
 * described that is not there. Used once, by one thread.
 */
final class LogFlush {
  private static final int TABLE_PREFIX_LENGTH = 9;

  /**
   * Changes that make one file.
   *
   * @param meta whether they are of a schema, which BR reads by itself
   * @param table 0 for keys of no table
   */
  private record FileKey(boolean meta, long table, long region, Cf cf) {
    static final Comparator<FileKey> ORDER =
        Comparator.comparing(FileKey::meta)
            .thenComparing(FileKey::table)
            .thenComparing(FileKey::region)
            .thenComparing(FileKey::cf);
  }

  /** A file's changes and the region that they are of. */
  private record FileChanges(Region region, List<LogChange> changes) {}

  private final ObjectStorage storage;
  private final long storeId;
  private final long flushTs;
  private final LogCipher cipher;

  /**
   * @param flushTs a timestamp of now, larger than that of the last flush
   */
  LogFlush(ObjectStorage storage, long storeId, long flushTs, LogCipher cipher) {
    this.cipher = cipher;
    this.storage = storage;
    this.storeId = storeId;
    this.flushTs = flushTs;
  }

  /**
   * @param checkpoint up to which everything that this store leads is in this flush or an earlier
   *     one
   */
  void write(List<RegionLog.Taken> regions, long checkpoint) {
    Map<FileKey, FileChanges> files = new TreeMap<>(FileKey.ORDER);
    for (RegionLog.Taken taken : regions) {
      for (LogChange change : taken.changes()) {
        byte[] userKey = userKey(change);
        if (userKey == null) {
          continue;
        }
        files
            .computeIfAbsent(
                new FileKey(
                    userKey.length > 0 && userKey[0] == 'm',
                    table(userKey),
                    taken.region().region().getId(),
                    change.cf()),
                key -> new FileChanges(taken.region().region(), new ArrayList<>()))
            .changes()
            .add(change);
      }
    }
    Metadata.Builder metadata =
        Metadata.newBuilder()
            .setStoreId(storeId)
            .setResolvedTs(checkpoint)
            .setMetaVersion(MetaVersion.V2);
    for (boolean meta : new boolean[] {false, true}) {
      DataFileGroup group = writeGroup(files, meta, checkpoint);
      if (group.getDataFilesInfoCount() > 0) {
        metadata.addFileGroups(group);
      }
    }
    List<DataFileGroup> groups = metadata.getFileGroupsList();
    long min = groups.stream().mapToLong(DataFileGroup::getMinTs).min().orElse(checkpoint);
    long max = groups.stream().mapToLong(DataFileGroup::getMaxTs).max().orElse(checkpoint);
    storage.write(
        name(groups, min, max), metadata.setMinTs(min).setMaxTs(max).build().toByteArray());
    storage.write("v1/global_checkpoint/" + storeId + ".ts", littleEndian(checkpoint));
  }

  static byte[] littleEndian(long timestamp) {
    return ByteBuffer.allocate(Long.BYTES).putLong(Long.reverseBytes(timestamp)).array();
  }

  /** BR reads the times out of the name, and then skips what it does not need. */
  private String name(List<DataFileGroup> groups, long min, long max) {
    long begin =
        groups.stream()
            .flatMap(group -> group.getDataFilesInfoList().stream())
            .filter(file -> file.getCf().equals("write"))
            .mapToLong(DataFileInfo::getMinBeginTsInDefaultCf)
            .min()
            .orElse(min);
    boolean schema =
        groups.stream()
            .flatMap(group -> group.getDataFilesInfoList().stream())
            .anyMatch(DataFileInfo::getIsMeta);
    int flags = groups.isEmpty() ? 2 : schema ? 0 : 1;
    return Texts.format(
        "v1/backupmeta/%016X%016X-d%016Xl%016Xu%016Xp%016X.meta",
        flushTs, storeId, begin, min, max, flags);
  }

  /** Null for a raw pair that lies among the rows: the log is of transactions. */
  private static byte @Nullable [] userKey(LogChange change) {
    byte[] key = change.key();
    try {
      return MemComparable.decode(key, 0, key.length - KeyCodec.TIMESTAMP_LENGTH);
    } catch (CorruptionException e) {
      return null;
    }
  }

  private static long table(byte[] userKey) {
    boolean isTable = userKey.length >= TABLE_PREFIX_LENGTH && userKey[0] == 't';
    return isTable ? ByteBuffer.wrap(userKey).getLong(1) ^ Long.MIN_VALUE : 0;
  }

  private DataFileGroup writeGroup(Map<FileKey, FileChanges> files, boolean meta, long checkpoint) {
    ByteArrayOutputStream object = new ByteArrayOutputStream();
    DataFileGroup.Builder group = DataFileGroup.newBuilder();
    files.forEach((key, file) -> {
      if (key.meta() == meta) {
        group.addDataFilesInfo(writeFile(key, file, checkpoint, object));
      }
    });
    if (object.size() == 0) {
      return group.build();
    }
    List<DataFileInfo> infos = group.getDataFilesInfoList();
    long min = infos.stream().mapToLong(DataFileInfo::getMinTs).min().orElse(0);
    long max = infos.stream().mapToLong(DataFileInfo::getMaxTs).max().orElse(0);
    ZonedDateTime day = Instant.ofEpochMilli(TimeStamp.physicalMillis(max)).atZone(ZoneOffset.UTC);
    String path =
        Texts.format(
            "v1/%04d%02d%02d/%02d/%d/%s%d-%016x.log",
            day.getYear(),
            day.getMonthValue(),
            day.getDayOfMonth(),
            day.getHour(),
            storeId,
            meta ? "schema-meta/" : "",
            min,
            flushTs);
    storage.write(path, object.toByteArray());
    return group
        .setPath(path)
        .setMinTs(min)
        .setMaxTs(max)
        .setMinResolvedTs(checkpoint)
        .setLength(object.size())
        .build();
  }

  private DataFileInfo writeFile(
      FileKey key, FileChanges file, long checkpoint, ByteArrayOutputStream object) {
    List<LogChange> changes = file.changes();
    changes.sort((a, b) -> Bytes.compare(a.key(), b.key()));
    long minTs = Long.MAX_VALUE;
    long maxTs = 0;
    long begin = Long.MAX_VALUE;
    long checksum = 0;
    int size = 0;
    for (LogChange change : changes) {
      long timestamp = KeyCodec.timestamp(change.key());
      minTs = Math.min(minTs, timestamp);
      maxTs = Math.max(maxTs, timestamp);
      begin =
          Math.min(
              begin,
              key.cf() == Cf.WRITE ? WriteCodec.decode(change.value()).startTs() : timestamp);
      checksum ^= new Crc64().update(change.key()).update(change.value()).value();
      size += new LogEvent(change.key(), change.value()).size();
    }
    ByteBuffer plain = ByteBuffer.allocate(size);
    changes.forEach(change -> new LogEvent(change.key(), change.value()).write(plain));
    DataFileInfo.Builder description = DataFileInfo.newBuilder();
    byte[] packed = cipher.encrypt(LogFrame.compress(plain.array()), description);
    int offset = object.size();
    object.writeBytes(packed);
    Region region = file.region();
    return description
        .setSha256(ByteString.copyFrom(Sha256.of(plain.array())))
        .setNumberOfEntries(changes.size())
        .setMinTs(minTs)
        .setMaxTs(maxTs)
        .setResolvedTs(checkpoint)
        .setRegionId(region.getId())
        .setStartKey(ByteString.copyFrom(changes.getFirst().key()))
        .setEndKey(ByteString.copyFrom(changes.getLast().key()))
        .setCf(key.cf().wireName())
        .setType(FileType.Put)
        .setIsMeta(key.meta())
        .setTableId(key.table())
        .setLength(size)
        .setMinBeginTsInDefaultCf(begin)
        .setRangeOffset(offset)
        .setRangeLength(packed.length)
        .setCompressionType(CompressionType.ZSTD)
        .setCrc64Xor(checksum)
        .setRegionStartKey(region.getStartKey())
        .setRegionEndKey(region.getEndKey())
        .addRegionEpoch(region.getRegionEpoch())
        .build();
  }
}
