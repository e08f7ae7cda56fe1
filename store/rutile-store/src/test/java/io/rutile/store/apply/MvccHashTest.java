package io.rutile.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.LocalKeys;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.record.StoredRecords;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that a region's records are hashed in the same order as in TiKV. */
class MvccHashTest {
  private static final Region REGION = Region.newBuilder().setId(1).build();
  private static final long SAFE_POINT = TimeStamp.compose(1_700_000_120_000L, 0);

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final CRC32 expected = new CRC32();

  private static byte[] row(String name) {
    return KeyCodec.dataKey(KeyCodec.encode(name.getBytes(StandardCharsets.UTF_8)));
  }

  private void put(Cf cf, byte[] key, byte[] value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(cf, key, value);
      engine.write(batch, false);
    }
  }

  /** Stores a record, and adds it to the expected hash if {@code hashed}. */
  private void put(boolean hashed, Cf cf, byte[] key, byte[] value) {
    put(cf, key, value);
    if (hashed) {
      expected.update(key);
      expected.update(value);
    }
  }

  private void write(boolean hashed, String row, long commitTs, long startTs) {
    put(
        hashed,
        Cf.WRITE,
        KeyCodec.appendTimestamp(row(row), SAFE_POINT + commitTs),
        new Write(WriteType.PUT, SAFE_POINT + startTs, null).encode());
  }

  private void value(boolean hashed, String row, long startTs) {
    put(
        hashed,
        Cf.DEFAULT,
        KeyCodec.appendTimestamp(row(row), SAFE_POINT + startTs),
        new byte[] {7});
  }

  private void lock(boolean hashed, String row, long startTs) {
    byte[] primary = row.getBytes(StandardCharsets.UTF_8);
    put(
        hashed,
        Cf.LOCK,
        row(row),
        Lock.builder(LockType.PUT, primary, SAFE_POINT + startTs).build().encode());
  }

  private byte[] expected() {
    put(
        true,
        Cf.RAFT,
        LocalKeys.regionState(1),
        RegionLocalState.newBuilder().setRegion(REGION).build().toByteArray());
    return ByteBuffer.allocate(4).putInt((int) expected.getValue()).array();
  }

  @Test
  void theSafePointIsTwoMinutesAheadAndItsBytesAreInTikvsOrder() {
    assertThat(HexFormat.of().formatHex(MvccHash.context(0).toByteArray()))
        .as("recorded from a TiKV that had never run GC")
        .isEqualTo("010000005307000000");
    ByteString context = MvccHash.context(TimeStamp.compose(1_700_000_000_000L, 5));
    assertThat(MvccHash.isSelectedBy(context)).isTrue();
    assertThat(MvccHash.safePoint(context)).isEqualTo(SAFE_POINT);
    assertThat(MvccHash.isSelectedBy(ConsistencyHash.context(SAFE_POINT))).isFalse();
    assertThat(RawHash.isSelectedBy(ByteString.copyFrom(new byte[] {0}))).isTrue();
    assertThat(RawHash.isSelectedBy(ByteString.EMPTY)).isFalse();
  }

  /** TiKV exits if it is asked for a hash method other than the configured one. */
  @Test
  void theContextMatchesTikvsConfiguredMethod() {
    assertThat(HashMethod.context(SAFE_POINT, true, "mvcc").byteAt(0)).isEqualTo((byte) 1);
    assertThat(HashMethod.context(SAFE_POINT, true, "raw").toByteArray()).containsExactly(0);
    assertThat(HashMethod.context(SAFE_POINT, false, "raw"))
        .isEqualTo(ConsistencyHash.context(SAFE_POINT));
  }

  @Test
  void recordsAreHashedRowByRowButAllLocksAtOnce() {
    write(true, "a", 3, 2);
    write(false, "a", 0, -1);
    value(true, "a", 2);
    value(false, "a", -1);
    lock(true, "b", 4);
    lock(false, "c", -3);
    lock(true, "z", 5);
    write(true, "c", 9, 8);
    value(true, "c", 8);
    write(true, "d", 9, 8);

    byte[] expected = expected();
    assertThat(hash()).isNotNull().extracting(RegionHash::hash).isEqualTo(expected);
  }

  private @Nullable RegionHash hash() {
    return MvccHash.of(engine, REGION, SAFE_POINT, new StoredRecords());
  }

  /** TiKV would hash no later value, unlike on a replica that has deleted the orphan. */
  @Test
  void noHashIsComputedWithAnOrphanValue() {
    value(false, "b", -2);
    write(true, "c", 3, 2);
    value(false, "c", 2);
    assertThat(hash()).isNull();
  }

  /** TiKV would hash both values only on a replica where no earlier key has an old one. */
  @Test
  void noHashIsComputedForAKeyWithTwoRecentValues() {
    write(true, "b", 3, 2);
    value(true, "b", 2);
    assertThat(hash()).isNotNull();
    write(true, "b", 5, 4);
    value(true, "b", 4);
    assertThat(hash()).isNull();
  }

  /** Where the old version has been collected, TiKV takes the lock's value for an orphan. */
  @Test
  void noHashIsComputedWithTheValueOfALock() {
    lock(true, "a", 2);
    lock(true, "b", 2);
    write(false, "b", -1, -2);
    value(false, "b", 2);
    assertThat(hash()).isNull();
  }

  @Test
  void noHashIsComputedBeyondOrWithoutASafePoint() {
    write(true, "a", 3, 2);
    ByteString context = MvccHash.context(TimeStamp.compose(1_700_000_000_000L, 0));
    Supplier<OptionalLong> atSafePoint = () -> OptionalLong.of(SAFE_POINT);
    Supplier<OptionalLong> pastSafePoint = () -> OptionalLong.of(SAFE_POINT + 1);
    assertThat(HashMethod.hash(engine, REGION, context, new StoredRecords(), atSafePoint))
        .isNotNull();
    assertThat(HashMethod.hash(engine, REGION, context, new StoredRecords(), pastSafePoint))
        .isNull();
    assertThat(
            HashMethod.hash(engine, REGION, MvccHash.context(0), new StoredRecords(), atSafePoint))
        .as("TiKV compares nothing before it has a safe point")
        .isNull();
  }

  @Test
  void noRawHashIsComputedWhereValuesMayExpire() {
    assertThat(List.of(APIVersion.V1, APIVersion.V1TTL, APIVersion.V2))
        .filteredOn(api ->
            HashMethod.hash(
                    engine,
                    REGION,
                    RawHash.CONTEXT,
                    new StoredRecords(api),
                    () -> OptionalLong.of(0))
                != null)
        .containsExactly(APIVersion.V1);
  }
}
