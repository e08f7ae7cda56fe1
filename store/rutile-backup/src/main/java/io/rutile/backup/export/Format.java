package io.rutile.backup.export;

import io.rutile.backup.limit.MemoryReservation;
import io.rutile.backup.storage.StorageException;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.raw.RawEntries;

/** Converts keys between their forms in a backup request, regions and backup files. Immutable. */
final class Format {
  private final BackupRequest request;
  private final RawEntries entries;
  private final boolean convertToV2;

  /**
   * @throws io.rutile.base.error.RutileException for an unknown column family
   */
  Format(BackupRequest request, APIVersion storeVersion) {
    this.request = request;
    this.entries = new RawEntries(storeVersion);
    this.convertToV2 = request.getIsRawKv() && request.getDstApiVersion() != storeVersion;
    if (convertToV2 && request.getDstApiVersion() != APIVersion.V2) {
      throw StorageException.invalidRequest(
          "invalid backup version, cur: " + storeVersion + ", dst: " + request.getDstApiVersion());
    }
    if (request.getIsRawKv()) {
      rawCf();
    }
  }

  /** Returns the CF of a raw backup. API V2 has only the default CF, but BR still names it. */
  private Cf rawCf() {
    boolean isV2Default = entries.version() == APIVersion.V2 && request.getCf().equals("default");
    return isV2Default ? Cf.DEFAULT : entries.resolveCf(request.getCf());
  }

  /** Encodes a range of user keys. Empty bounds stay empty. */
  KeyRange encode(byte[] start, byte[] end) {
    return new KeyRange(encode(start), encode(end));
  }

  private byte[] encode(byte[] userKey) {
    if (userKey.length == 0) {
      return userKey;
    }
    return request.getIsRawKv() ? entries.encodedKey(userKey) : KeyCodec.encode(userKey);
  }

  /** Returns the first user key at or after a region boundary. An empty bound stays empty. */
  byte[] userKey(byte[] bound) {
    boolean unencoded = request.getIsRawKv() && entries.version() != APIVersion.V2;
    return unencoded ? bound : KeyCodec.decodeBound(bound);
  }

  /** Returns false if no user key is in the range, as region boundaries are arbitrary bytes. */
  boolean canHoldUserKey(KeyRange range) {
    return range.end().length == 0
        || Bytes.compare(userKey(range.start()), userKey(range.end())) < 0;
  }

  /** Converts a range bound to the key format of the backup files. */
  byte[] toFileKey(byte[] userKey) {
    return convertToV2 ? RawRows.addV2Prefix(userKey) : userKey;
  }

  /** Returns the row's key, encoded like a region boundary, as the start of the next file. */
  byte[] boundary(Row row) {
    byte[] key = row.entries().getLast().key();
    if (!request.getIsRawKv()) {
      return KeyCodec.truncateTimestamp(key);
    }
    return convertToV2
        ? entries.encodedKey(RawRows.stripV2Prefix(row.userKey()))
        : entries.encodedKeyOf(key);
  }

  /**
   * Opens the rows of a range.
   *
   * @param nowSeconds the time at which TTLs are checked; expired raw entries are skipped
   */
  Rows rows(RegionSnapshot snapshot, KeyRange range, long nowSeconds, MemoryReservation memory) {
    if (!request.getIsRawKv()) {
      return new TxnRows(
          snapshot, range, request.getStartVersion(), request.getEndVersion(), memory);
    }
    ReadOptions noCache = ReadOptions.DEFAULT.withFillCache(false);
    InPlaceCursor cursor = snapshot.inPlaceCursor(rawCf(), range.start(), range.end(), noCache);
    return new RawRows(cursor, rawCf(), entries, convertToV2, nowSeconds, memory);
  }
}
