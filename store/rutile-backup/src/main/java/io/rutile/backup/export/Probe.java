package io.rutile.backup.export;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.backup.File;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.record.WriteCodec;
import io.rutile.txn.record.WriteType;
import java.util.Optional;

/**
 * Implements {@link ScanMode#PROBE} for one region: finds the first entry that could conflict with
 * restored data. Stateless.
 */
final class Probe {
  private static final ReadOptions NO_CACHE = ReadOptions.DEFAULT.withFillCache(false);

  private Probe() {}

  /**
   * Returns the first lock, or else the first write record after the timestamp that is not a
   * rollback.
   */
  static Optional<File> transactional(RegionSnapshot snapshot, KeyRange range, long afterTs) {
    try (EngineIterator locks = snapshot.iterator(Cf.LOCK, range.start(), range.end(), NO_CACHE)) {
      if (locks.seekToFirst()) {
        return Optional.of(toFile(Cf.LOCK, KeyCodec.decodeBound(locks.key())));
      }
    }
    try (EngineIterator writes =
        snapshot.iterator(Cf.WRITE, range.start(), range.end(), NO_CACHE)) {
      for (boolean valid = writes.seekToFirst(); valid; valid = writes.next()) {
        byte[] key = writes.key();
        // A lock record counts too: its last-change hint would make readers skip restored versions.
        if (Long.compareUnsigned(KeyCodec.timestamp(key), afterTs) > 0
            && WriteCodec.decode(writes.value()).type() != WriteType.ROLLBACK) {
          return Optional.of(
              toFile(Cf.WRITE, KeyCodec.decodeBound(KeyCodec.truncateTimestamp(key))));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the first raw entry of API V2, where a deleted or expired version hides older ones. */
  static Optional<File> versionedRaw(RegionSnapshot snapshot, KeyRange range) {
    try (EngineIterator entries =
        snapshot.iterator(Cf.DEFAULT, range.start(), range.end(), NO_CACHE)) {
      return entries.seekToFirst()
          ? Optional.of(
              toFile(Cf.DEFAULT, KeyCodec.decodeBound(KeyCodec.truncateTimestamp(entries.key()))))
          : Optional.empty();
    }
  }

  /** Returns the first visible row. */
  static Optional<File> first(Rows rows) {
    return rows.next().stream().findFirst().map(row -> toFile(row.checksumCf(), row.userKey()));
  }

  private static File toFile(Cf cf, byte[] userKey) {
    return File.newBuilder()
        .setCf(cf.wireName())
        .setStartKey(ByteString.copyFrom(userKey))
        .setTotalKvs(1)
        .build();
  }
}
