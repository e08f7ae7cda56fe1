package io.rutile.cdc;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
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
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * Makes rows of a feed out of raw pairs of API V2. Each version is a committed row under its own
 * timestamp, without an old value. A deleted range leaves no versions and so no rows, as in TiKV.
 */
final class RawRowMaker implements RowSource {
  private static final RawEntries PAIRS = new RawEntries(APIVersion.V2);
  private static final byte[] RAW_KEYS = {KeyMode.RAW_PREFIX};

  private final byte[] start;
  private final byte[] end;
  private final LongUnaryOperator resolver;

  /**
   * @param start encoded; only keys from it up to {@code end} are sent
   * @param resolver lowers a timestamp to one that no raw write can still get
   */
  RawRowMaker(byte[] start, byte[] end, LongUnaryOperator resolver) {
    this.start = Bytes.compare(start, RAW_KEYS) > 0 ? start : RAW_KEYS;
    this.end = Bytes.smallerEnd(end, Bytes.prefixEnd(RAW_KEYS));
    this.resolver = resolver;
  }

  @Override
  public boolean scan(RegionSnapshot snapshot, long since, Predicate<Row> client) {
    try (EngineIterator versions =
        snapshot.iterator(Cf.DEFAULT, start, end, ReadOptions.DEFAULT.withFillCache(false))) {
      for (boolean valid = versions.seekToFirst(); valid; valid = versions.next()) {
        byte[] key = versions.key();
        if (Long.compareUnsigned(KeyCodec.timestamp(key), since) > 0
            && !client.test(row(key, versions.value()))) {
          return false;
        }
      }
      return true;
    }
  }

  @Override
  public void rows(AppliedBatch batch, Predicate<Row> client) {
    for (Modify modify : batch.modifies()) {
      if (modify instanceof Modify.Put put
          && put.cf() == Cf.DEFAULT
          && Bytes.inRange(put.key(), start, end)
          && !client.test(row(put.key(), put.value()))) {
        return;
      }
    }
  }

  private static Row row(byte[] versionedKey, byte[] stored) {
    long timestamp = KeyCodec.timestamp(versionedKey);
    Row.Builder row =
        Row.newBuilder()
            .setType(LogType.COMMITTED)
            .setStartTs(timestamp)
            .setCommitTs(timestamp)
            .setKey(unsafeWrap(PAIRS.userKey(PAIRS.encodedKeyOf(versionedKey))));
    RawValue value = PAIRS.written(stored);
    if (value == null) {
      return row.setOpType(Row.OpType.DELETE).build();
    }
    return row.setOpType(Row.OpType.PUT)
        .setValue(unsafeWrap(value.value()))
        .setExpireTsUnixSecs(value.expireSeconds())
        .build();
  }

  @Override
  public long resolved(long committed) {
    return resolver.applyAsLong(committed);
  }

  @Override
  public void rest() {
    // Nothing is held between rows.
  }
}
