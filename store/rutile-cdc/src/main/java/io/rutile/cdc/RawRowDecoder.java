package io.rutile.cdc;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.txn.keymode.KeyMode;
import io.rutile.txn.raw.RawEntries;
import io.rutile.txn.raw.RawValue;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decodes RawKV data of API V2. Every version is a COMMITTED row without an old value. As in TiKV,
 * a range deletion leaves no versions and therefore produces no rows.
 */
final class RawRowDecoder implements RowDecoder {
  private static final RawEntries ENTRIES = new RawEntries(APIVersion.V2);
  private static final byte[] RAW_KEYS = {KeyMode.RAW_PREFIX};

  private final byte[] start;
  private final byte[] end;
  private final long checkpointTs;
  private final LongUnaryOperator resolver;

  /**
   * @param range the range of encoded keys to decode
   * @param resolver lowers a timestamp until no future raw write can get a timestamp at or below it
   */
  RawRowDecoder(KeyRange range, long checkpointTs, LongUnaryOperator resolver) {
    this.start = Bytes.compare(range.start(), RAW_KEYS) > 0 ? range.start() : RAW_KEYS;
    this.end = Bytes.smallerEnd(range.end(), Bytes.prefixEnd(RAW_KEYS));
    this.checkpointTs = checkpointTs;
    this.resolver = resolver;
  }

  boolean covers(byte[] encodedKey) {
    return Bytes.inRange(encodedKey, start, end);
  }

  @Override
  public RowCursor scan(RegionSnapshot snapshot) {
    return new Scan(snapshot);
  }

  @Override
  public RowCursor decode(AppliedBatch batch) {
    Iterator<Modify> modifies = batch.modifies().iterator();
    return () -> {
      while (modifies.hasNext()) {
        if (modifies.next() instanceof Modify.Put put
            && put.cf() == Cf.DEFAULT
            && covers(put.key())) {
          return row(put.key(), LazyValue.of(put.value()));
        }
      }
      return null;
    };
  }

  @Override
  public long resolvedTs(long txnResolvedTs) {
    return resolver.applyAsLong(txnResolvedTs);
  }

  private static PendingRow row(byte[] versionedKey, LazyValue stored) {
    return PendingRow.withPayload(
        (long) versionedKey.length + stored.length(), () -> row(versionedKey, stored.read()));
  }

  private static Row row(byte[] versionedKey, byte[] stored) {
    long timestamp = KeyCodec.timestamp(versionedKey);
    Row.Builder row =
        Row.newBuilder()
            .setType(LogType.COMMITTED)
            .setStartTs(timestamp)
            .setCommitTs(timestamp)
            .setKey(unsafeWrap(ENTRIES.userKey(ENTRIES.encodedKeyOf(versionedKey))));
    RawValue value = ENTRIES.decodeIgnoringTtl(stored);
    if (value == null) {
      return row.setOpType(Row.OpType.DELETE).build();
    }
    return row.setOpType(Row.OpType.PUT)
        .setValue(unsafeWrap(value.value()))
        .setExpireTsUnixSecs(value.expireSeconds())
        .build();
  }

  /**
   * An incremental scan. It stays on a version until the next row is requested, so that the value
   * can be read lazily.
   */
  private final class Scan implements RowCursor {
    private final RegionSnapshot snapshot;
    private @Nullable InPlaceCursor cursor;
    private boolean valid = true;

    /** The key of the current version; null before the first. */
    private byte @Nullable [] position;

    /** Whether the cursor is on the current version. False after the cursor is reopened. */
    private boolean positioned;

    Scan(RegionSnapshot snapshot) {
      this.snapshot = snapshot;
    }

    private InPlaceCursor pinCursor() {
      if (cursor == null) {
        cursor =
            snapshot.inPlaceCursor(
                Cf.DEFAULT, start, end, ReadOptions.DEFAULT.withFillCache(false));
      }
      cursor.hold();
      return cursor;
    }

    @Override
    public @Nullable PendingRow next() {
      PendingRow row = null;
      while (row == null && valid) {
        row = step();
      }
      return row;
    }

    private @Nullable PendingRow step() {
      InPlaceCursor versions = pinCursor();
      try {
        if (position == null) {
          valid = versions.seekToFirst();
        } else {
          valid = positioned ? versions.next() : versions.seek(Bytes.next(position));
        }
        positioned = valid;
        if (!valid) {
          return null;
        }
        byte[] key = versions.key();
        position = key;
        return Long.compareUnsigned(KeyCodec.timestamp(key), checkpointTs) > 0
            ? row(key, new LazyValue(versions.valueLength(), () -> value(key)))
            : null;
      } finally {
        versions.release();
      }
    }

    private byte[] value(byte[] key) {
      InPlaceCursor versions = pinCursor();
      try {
        positioned = positioned || (versions.seek(key) && Arrays.equals(versions.key(), key));
        if (!positioned) {
          throw new IllegalStateException("a RawKV version was removed while its scan was paused");
        }
        return versions.value();
      } finally {
        versions.release();
      }
    }

    @Override
    public void releaseCursors() {
      InPlaceCursor openCursor = cursor;
      cursor = null;
      positioned = false;
      if (openCursor != null) {
        openCursor.close();
      }
    }

    @Override
    public void close() {
      releaseCursors();
    }
  }
}
