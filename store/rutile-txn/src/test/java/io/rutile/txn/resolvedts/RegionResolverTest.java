package io.rutile.txn.resolvedts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.TxnStatus;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RegionResolverTest {
  private static final RegionContext CONTEXT = RegionContext.of(Context.getDefaultInstance());
  private static final long NOW = 1000;

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final SingleEngineKv raftKv = new SingleEngineKv(engine);
  private final PipelinedTxns pipelined = new PipelinedTxns();
  private final MemoryQuota quota = new MemoryQuota(64 << 10);
  private final RegionResolver resolver = new RegionResolver(pipelined::floor, quota);

  @AfterEach
  void close() {
    engine.close();
  }

  @Test
  void resolvesNothingBeforeTheLocksAreRead() {
    assertThat(resolver.resolve(NOW)).isZero();
    long scanId = resolver.beginScan();
    assertThat(scanId).isPositive();
    assertThat(resolver.beginScan()).as("a scan is already running").isZero();
    assertThat(resolver.resolve(NOW)).isZero();
    read(scanId);
    assertThat(resolver.isReady()).isTrue();
    assertThat(resolver.resolve(NOW)).isEqualTo(NOW);
    resolver.reset();
    assertThat(resolver.resolve(NOW)).isZero();
    assertThat(quota.usedBytes()).isZero();
  }

  @Test
  void locksThatWriteNoDataDoNotHoldBackTheResolvedTs() {
    scanLocks();
    apply(lock("a", LockType.PESSIMISTIC, 10));
    apply(lock("b", LockType.LOCK, 20));
    assertThat(resolver.resolve(NOW)).isEqualTo(NOW);
    apply(lock("a", LockType.DELETE, 10));
    assertThat(resolver.resolve(NOW)).isEqualTo(10);
    assertThat(resolver.resolve(5)).as("never above the requested ts").isEqualTo(5);
    apply(new Modify.DeleteRange(Cf.LOCK, Bytes.EMPTY, key("b"), false));
    assertThat(resolver.resolve(NOW)).isEqualTo(NOW);
  }

  @Test
  void aRangeIsHeldBackOnlyByItsOwnLocks() {
    assertThat(resolver.resolveRanges(NOW).applyAsLong(new KeyRange(key("a"), key("b")))).isZero();
    scanLocks();
    apply(lock("b", LockType.PUT, 10));
    apply(lock("d", LockType.PUT, 20));
    ToLongFunction<KeyRange> resolved = resolver.resolveRanges(NOW);
    assertThat(resolved.applyAsLong(new KeyRange(key("a"), key("b")))).isEqualTo(NOW);
    assertThat(resolved.applyAsLong(new KeyRange(key("b"), key("z")))).isEqualTo(10);
    assertThat(resolved.applyAsLong(new KeyRange(key("c"), Bytes.EMPTY))).isEqualTo(20);
  }

  @Test
  void aRegionWithRawKeysInItsLockCfStaysUnresolved() {
    scanLocks();
    apply(new Modify.Put(Cf.LOCK, key("raw"), new byte[] {1, 2, 3}));
    assertThat(resolver.resolve(NOW)).isZero();
    assertThat(resolver.isReady()).isFalse();
    assertThat(resolver.beginScan()).isZero();
  }

  @Test
  void anAbandonedScanIsIgnored() {
    long first = resolver.beginScan();
    RegionSnapshot old = snapshot();
    resolver.reset();
    apply(lock("a", LockType.PUT, 10));
    long second = resolver.beginScan();
    resolver.scanLocks(first, old);
    old.close();
    assertThat(resolver.isReady()).isFalse();
    read(second);
    assertThat(resolver.resolve(NOW)).isEqualTo(10);
  }

  @Test
  void aPipelinedTransactionResolvesUpToItsBroadcastStatus() {
    scanLocks();
    apply(
        new Modify.Put(
            Cf.LOCK,
            key("a"),
            Lock.builder(LockType.PUT, "a".getBytes(), 10).generation(3).build().encode()));
    assertThat(resolver.resolve(NOW)).isEqualTo(10);
    pipelined.update(TxnStatus.newBuilder().setStartTs(10).setMinCommitTs(500).build());
    assertThat(resolver.resolve(NOW)).isEqualTo(499);
    pipelined.update(TxnStatus.newBuilder().setStartTs(10).setMinCommitTs(400).build());
    assertThat(resolver.resolve(NOW)).as("a stale status").isEqualTo(499);
    apply(lock("b", LockType.PUT, 300));
    assertThat(resolver.resolve(NOW)).isEqualTo(300);
    apply(new Modify.Delete(Cf.LOCK, key("b")));
    pipelined.update(TxnStatus.newBuilder().setStartTs(10).setCommitTs(600).build());
    assertThat(resolver.resolve(NOW)).as("its locks are not resolved yet").isEqualTo(599);
    apply(new Modify.Delete(Cf.LOCK, key("a")));
    assertThat(resolver.resolve(NOW)).isEqualTo(NOW);
    assertThat(resolver.openLocks()).isZero();
  }

  /** The oldest open lock is known after the scan, whatever is applied while it runs. */
  @Seeds(60)
  void findsTheOldestOpenLockWheneverTheSnapshotIsTaken(long seed) {
    Random random = new Random(seed);
    TreeMap<String, Long> open = new TreeMap<>();
    int begin = random.nextInt(30);
    int read = begin + random.nextInt(30);
    RegionSnapshot scanSnapshot = null;
    long scanId = 0;
    for (int step = 0; step < 90; step++) {
      if (step == begin) {
        scanId = resolver.beginScan();
      }
      if (step == begin + (read - begin) / 2) {
        scanSnapshot = snapshot();
      }
      if (step == read && scanSnapshot != null) {
        resolver.scanLocks(scanId, scanSnapshot);
        scanSnapshot.close();
      }
      String key = "key" + random.nextInt(6);
      if (open.containsKey(key)) {
        open.remove(key);
        apply(new Modify.Delete(Cf.LOCK, key(key)));
      } else {
        long startTs = 1L + random.nextInt(500);
        open.put(key, startTs);
        apply(lock(key, LockType.PUT, startTs));
      }
      if (step >= read) {
        long oldest = open.values().stream().mapToLong(ts -> ts).min().orElse(NOW);
        assertThat(resolver.resolve(NOW)).as("step %s", step).isEqualTo(oldest);
        assertThat(resolver.openLocks()).isEqualTo(open.size());
      }
    }
  }

  @Test
  void transactionOverTheQuotaBlocksResolvedTsUntilItsLastLockIsReleased() {
    scanLocks();
    for (int i = 1000; i < 5000; i++) {
      apply(lock("k" + i, LockType.PUT, 10));
    }
    assertThat(resolver.resolve(NOW)).isEqualTo(10);
    resolver.reset();
    scanLocks();
    assertThat(quota.usedBytes()).isLessThan(quota.limitBytes());
    assertThat(resolver.needsScan()).isFalse();
    assertThat(resolver.resolveRanges(NOW).applyAsLong(new KeyRange(key("k4000"), key("k4001"))))
        .isEqualTo(10);

    apply(new Modify.DeleteRange(Cf.LOCK, Bytes.EMPTY, key("k4000"), false));
    apply(new Modify.DeleteRange(Cf.LOCK, key("k4001"), key("l"), false));
    long rescan = resolver.beginScan();
    assertThat(resolver.resolve(NOW)).isEqualTo(10);
    read(rescan);
    assertThat(resolver.resolve(NOW)).isEqualTo(10);
    apply(new Modify.Delete(Cf.LOCK, key("k4000")));
    assertThat(resolver.resolve(NOW)).isEqualTo(NOW);
  }

  @Test
  void tooManyTransactionsPauseTheRegionUntilTheyEnd() {
    scanLocks();
    for (int i = 1; i < 900; i++) {
      apply(lock("k" + i, LockType.PUT, i));
      assertThat(quota.usedBytes()).isLessThan(quota.limitBytes());
    }
    scanLocks();
    assertThat(resolver.isOverQuota()).isTrue();
    assertThat(resolver.resolve(NOW)).isZero();
    apply(new Modify.DeleteRange(Cf.LOCK, Bytes.EMPTY, key("k9"), false));
    scanLocks();
    assertThat(resolver.resolve(NOW)).isEqualTo(9);

    resolver.successor();
    assertThat(quota.usedBytes()).isZero();
    assertThat(resolver.beginScan()).isZero();
  }

  @Seeds(40)
  void resolvedTsNeverPassesALockAndIsExactUnlessAScanIsDue(long seed) {
    Random random = new Random(seed);
    quota.setLimitBytes(1000 + random.nextInt(8000));
    quota.charge(random.nextLong(quota.limitBytes() / 2));
    pipelined.update(TxnStatus.newBuilder().setStartTs(2).setMinCommitTs(8).build());
    TreeMap<String, Long> bounds = new TreeMap<>();
    RegionSnapshot scanned = null;
    long scanId = 0;
    for (int step = 0; step < 300; step++) {
      String key = "key" + random.nextInt(12);
      if (random.nextBoolean()) {
        bounds.remove(key);
        apply(new Modify.Delete(Cf.LOCK, key(key)));
      } else {
        long startTs = 1L + step / 30 + random.nextInt(3);
        bounds.put(key, pipelined.floor(startTs));
        Lock lock =
            Lock.builder(LockType.PUT, key(key), startTs).generation(startTs % 3 / 2).build();
        apply(new Modify.Put(Cf.LOCK, key(key), lock.encode()));
      }
      if (random.nextInt(3) == 0) {
        if (scanId == 0) {
          scanId = resolver.beginScan();
        } else if (scanned == null) {
          scanned = snapshot();
        } else {
          resolver.scanLocks(scanId, scanned);
          scanned.close();
          scanned = null;
          scanId = 0;
        }
      }
      long bound = bounds.values().stream().min(Long::compare).orElse(NOW);
      boolean exact = scanId == 0 && !resolver.needsScan();
      assertThat(resolver.resolve(NOW)).as("step %s", step).isBetween(exact ? bound : 0, bound);
      assertThat(quota.usedBytes()).isLessThanOrEqualTo(quota.limitBytes());
    }
    if (scanned != null) {
      scanned.close();
    }
  }

  private void scanLocks() {
    read(resolver.beginScan());
  }

  private void read(long scanId) {
    try (RegionSnapshot snapshot = snapshot()) {
      resolver.scanLocks(scanId, snapshot);
    }
  }

  private RegionSnapshot snapshot() {
    return TestStorage.await(raftKv.snapshot(CONTEXT, ReadGuard.LEADER));
  }

  private void apply(Modify modify) {
    Applied applied =
        TestStorage.await(raftKv.propose(CONTEXT, WriteBatchData.of(List.of(modify))));
    resolver.onApplied(applied.index(), List.of(modify));
  }

  private static Modify lock(String key, LockType type, long startTs) {
    return new Modify.Put(
        Cf.LOCK, key(key), Lock.builder(type, key.getBytes(), startTs).build().encode());
  }

  private static byte[] key(String key) {
    return KeyCodec.encode(key.getBytes());
  }
}
