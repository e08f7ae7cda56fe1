package io.rutile.store.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.txn.command.action.GcAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.record.StoredRecords;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Replicas that differ only in GC progress have equal hashes; other differences change the hash.
 */
class ConsistencyHashTest {
  private static final Region REGION = Region.newBuilder().setId(1).build();
  private static final int ROWS = 12;
  private static final long END_TS = 200;

  private static LongStream seeds() {
    return LongStream.rangeClosed(1, 100);
  }

  private static byte[] row(int number) {
    return KeyCodec.dataKey(KeyCodec.encode(("row" + number).getBytes(StandardCharsets.UTF_8)));
  }

  /** Builds a replica with random records, determined by the seed. */
  private static MemoryKvEngine replica(long seed) {
    Random random = new Random(seed);
    MemoryKvEngine engine = new MemoryKvEngine();
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < ROWS; i++) {
        for (long ts = 1L + random.nextInt(40); ts < END_TS; ts += 1 + random.nextInt(40)) {
          addRecord(batch, random, row(i), ts);
        }
      }
      batch.put(Cf.LOCK, row(3), "lock".getBytes(StandardCharsets.UTF_8));
      batch.put(Cf.DEFAULT, "zraw".getBytes(StandardCharsets.UTF_8), new byte[] {1});
      engine.write(batch, false);
    }
    return engine;
  }

  private static void addRecord(WriteBatch batch, Random random, byte[] row, long ts) {
    WriteType type = WriteType.values()[random.nextInt(WriteType.values().length)];
    boolean large = type == WriteType.PUT && random.nextBoolean();
    byte[] value = ("value at " + ts).getBytes(StandardCharsets.UTF_8);
    byte[] shortValue = type == WriteType.PUT && !large ? value : null;
    Write write = new Write(type, ts - 1, shortValue);
    batch.put(Cf.WRITE, KeyCodec.appendTimestamp(row, ts), write.encode());
    if (large) {
      batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row, ts - 1), value);
    }
  }

  /** Runs GC on some rows, each at its own safe point. */
  private static void gcRandomRows(MemoryKvEngine engine, Random random, long maxSafePoint) {
    for (int i = 0; i < ROWS; i++) {
      if (random.nextBoolean()) {
        continue;
      }
      TxnChanges changes = new TxnChanges();
      GcAction.collect(changes, engine, row(i), random.nextLong(maxSafePoint + 1), Long.MAX_VALUE);
      try (WriteBatch batch = engine.newWriteBatch()) {
        for (Modify modify : changes.modifies()) {
          Modify.Delete delete = (Modify.Delete) modify;
          batch.delete(delete.cf(), delete.key());
        }
        engine.write(batch, false);
      }
    }
  }

  private static byte[] hash(MemoryKvEngine engine, long safePoint) {
    try (EngineSnapshot snapshot = engine.snapshot()) {
      return ConsistencyHash.of(snapshot, REGION, safePoint, new StoredRecords());
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void gcBelowTheSafePointDoesNotChangeTheHash(long seed) {
    Random random = new Random(seed);
    try (MemoryKvEngine first = replica(seed);
        MemoryKvEngine second = replica(seed)) {
      assertThat(hash(first, 0)).isEqualTo(hash(second, 0));
      long safePoint = 1 + random.nextLong(END_TS);
      gcRandomRows(first, random, safePoint);
      gcRandomRows(second, random, safePoint);
      assertThat(hash(first, safePoint)).isEqualTo(hash(second, safePoint));
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void visibleVersionsAffectTheHash(long seed) {
    Random random = new Random(seed);
    try (MemoryKvEngine engine = replica(seed)) {
      long safePoint = 1 + random.nextLong(END_TS);
      byte[] before = hash(engine, safePoint);
      byte[] row = row(random.nextInt(ROWS));
      long ts = safePoint + 1 + random.nextInt(3);
      Write write = new Write(WriteType.PUT, ts - 1, new byte[] {9});
      try (WriteBatch batch = engine.newWriteBatch()) {
        batch.put(Cf.WRITE, KeyCodec.appendTimestamp(row, ts), write.encode());
        engine.write(batch, false);
      }
      assertThat(hash(engine, safePoint)).as("above").isNotEqualTo(before);
      byte[] hashWithVersion = hash(engine, ts);
      try (WriteBatch batch = engine.newWriteBatch()) {
        batch.delete(Cf.WRITE, KeyCodec.appendTimestamp(row, ts));
        engine.write(batch, false);
      }
      assertThat(hash(engine, ts)).as("the newest at the safe point").isNotEqualTo(hashWithVersion);
    }
  }

  @Test
  void onlyReferencedValuesAffectTheHash() {
    try (MemoryKvEngine engine = new MemoryKvEngine()) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        Write write = new Write(WriteType.PUT, 9, null);
        batch.put(Cf.WRITE, KeyCodec.appendTimestamp(row(0), 10), write.encode());
        batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row(0), 9), new byte[] {1});
        batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row(0), 5), new byte[] {1});
        engine.write(batch, false);
      }
      byte[] before = hash(engine, 20);
      put(engine, 5);
      assertThat(hash(engine, 20)).as("an orphan value").isEqualTo(before);
      put(engine, 9);
      assertThat(hash(engine, 20)).isNotEqualTo(before);
    }
  }

  @Test
  void theLiveRawVersionBelowTheSafePointIsHashedButGarbageIsNot() {
    byte[] live = {1, 0};
    byte[] second = {2, 0};
    byte[] deleted = {2};
    byte[] expiring = {1, 0, 0, 0, 0, 0, 0, 0, 9, 1};
    assertThat(rawHash(live).hash())
        .isNotEqualTo(rawHash(second).hash())
        .isNotEqualTo(rawHash().hash())
        .isEqualTo(rawHash(live, second).hash());
    assertThat(rawHash().hash())
        .isEqualTo(rawHash(deleted, live).hash())
        .isEqualTo(rawHash(expiring, live).hash());
    assertThat(rawHash(live).matches(rawHash().hash())).as("an earlier release's hash").isTrue();
  }

  @Test
  void replicasMayDisagreeOnTheExpiryOfARawVersion() {
    RegionHash early = rawHash(0, new byte[] {1, 0, 0, 0, 0, 0, 0, 0, 8, 1});
    RegionHash late = rawHash(0, new byte[] {1, 0, 0, 0, 0, 0, 0, 0, 9, 1});
    assertThat(early.hash()).isEqualTo(late.hash());
    assertThat(early.legacyHash()).isNotEqualTo(late.legacyHash());
    assertThat(early.hash())
        .isNotEqualTo(rawHash(0, new byte[] {2, 0, 0, 0, 0, 0, 0, 0, 8, 1}).hash())
        .isNotEqualTo(rawHash(0).hash());
  }

  /** Hashes one raw key of API V2 with these stored values below the safe point, newest first. */
  private static RegionHash rawHash(byte[]... versions) {
    return rawHash(20, versions);
  }

  private static RegionHash rawHash(long safePoint, byte[]... versions) {
    try (MemoryKvEngine engine = new MemoryKvEngine();
        WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < versions.length; i++) {
        batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row(0), 10L - i), versions[i]);
      }
      engine.write(batch, false);
      return ConsistencyHash.regionHash(
          engine, REGION, safePoint, new StoredRecords(APIVersion.V2));
    }
  }

  private static void put(MemoryKvEngine engine, long startTs) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.DEFAULT, KeyCodec.appendTimestamp(row(0), startTs), new byte[] {2});
      engine.write(batch, false);
    }
  }

  @Test
  void theHashIsInvalidIfTheGcSafePointIsHigherOrUnknown() {
    assertThat(ConsistencyHash.isComparable(10, OptionalLong.of(10))).isTrue();
    assertThat(ConsistencyHash.isComparable(10, OptionalLong.of(11))).isFalse();
    assertThat(ConsistencyHash.isComparable(10, OptionalLong.empty())).isFalse();
    assertThat(ConsistencyHash.isComparable(0, OptionalLong.of(0))).isTrue();
    assertThat(ConsistencyHash.safePoint(ConsistencyHash.context(77))).isEqualTo(77);
    assertThat(ConsistencyHash.safePoint(ConsistencyHash.context(0))).isZero();
    assertThat(ConsistencyHash.safePoint(ByteString.copyFromUtf8("other"))).isZero();
  }
}
