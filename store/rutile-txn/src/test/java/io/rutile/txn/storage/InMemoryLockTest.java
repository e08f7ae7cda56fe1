package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import io.rutile.txn.testing.SingleEngineKv;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pessimistic locks that the leader keeps in memory. */
class InMemoryLockTest extends PessimisticLockFixture {
  private static final long REGION = SingleEngineKv.REGION_ID;

  @Test
  void lockAndRollbackDoNotProposeToRaft() {
    store.raftKv().holdProposals();
    lock(10, "k");
    assertThat(onlyError(send(lockOf(20, "k", NO_WAIT))).getLocked().getLockVersion())
        .isEqualTo(10);
    rollback(10, "k");
    lock(20, "k");
    assertThat(store.raftKv().heldProposals()).isZero();
  }

  @Test
  void prewriteReplacesTheLock() {
    lock(10, "k");
    write(10, 30, "k", "v");
    assertThat(inMemoryLockCount()).isZero();
    assertThat(scanLockKeys()).isEmpty();
  }

  @Test
  void locksOverALimitAreReplicatedAndAllAreListedInOrder() {
    setLimits(250, 1 << 20);
    List.of("d", "b", "c", "a", "e").forEach(key -> lock(10, key));
    assertThat(scanLockKeys()).containsExactly("a", "b", "c", "d", "e");
    assertThat(inMemoryLockCount()).isEqualTo(2);

    setLimits(1 << 20, 250);
    lock(10, "f");
    assertThat(inMemoryLockCount()).isEqualTo(2);
    rollback(10, "b");
    lock(10, "g");
    assertThat(scanLockKeys()).containsExactly("a", "c", "d", "e", "f", "g");
    assertThat(inMemoryLockCount()).isEqualTo(2);
  }

  @Test
  void mvccGetAndKeylessRollbackSeeTheLock() {
    lock(10, "k");
    MvccGetByKeyRequest request =
        MvccGetByKeyRequest.newBuilder().setContext(CONTEXT).setKey(bytes("k")).build();
    assertThat(await(store.storage().txn().mvccGetByKey(request)).getInfo().getLock().getStartTs())
        .isEqualTo(10);
    PessimisticRollbackRequest allLocks =
        PessimisticRollbackRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(10)
            .setForUpdateTs(10)
            .build();
    await(store.storage().txn().pessimisticRollback(allLocks));
    assertThat(scanLockKeys()).isEmpty();
  }

  @Test
  void aReaderSeesALockThatIsReplicatedRightAfterItsSnapshot() {
    lock(10, "k");
    var inMemoryLocks =
        store.storage().lockTables().capture(CONTEXT.toBuilder().setRegionId(REGION).build());
    try (var snapshot =
        await(store.raftKv().snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER))) {
      await(store.storage().replicatePessimisticLocks(REGION));
      assertThat(inMemoryLockCount()).isZero();
      assertThat(inMemoryLocks.apply(snapshot).size()).isEqualTo(1);
    }
  }

  @Test
  void aStoredLockIsRefreshedInTheLockCf() {
    setLimits(0, 0);
    lock(10, "k");
    setLimits(1 << 20, 1 << 20);
    await(send(lockOf(10, "k", NO_WAIT).setForUpdateTs(15)));
    assertThat(scanLockKeys()).containsExactly("k");
    assertThat(storedLock("k").forUpdateTs()).isEqualTo(15);
    assertThat(inMemoryLockCount()).isZero();
  }

  @Test
  void lockIsDroppedOnATermChange() {
    lock(10, "k");
    store.raftKv().nextTerm();
    lock(20, "k");
  }

  @Test
  void lockIsDroppedOnAnEpochVersionChange() {
    lock(10, "k");
    Context later =
        CONTEXT.toBuilder().setRegionEpoch(RegionEpoch.newBuilder().setVersion(2)).build();
    assertThat(await(send(lockOf(20, "k", NO_WAIT).setContext(later))).getErrorsList()).isEmpty();
  }

  @Test
  void lockIsDroppedByAFlashback() {
    lock(10, "k");
    await(store.raftKv().setFlashback(RegionContext.of(CONTEXT), 50));
    assertThat(scanLockKeys()).isEmpty();
    await(store.raftKv().setFlashback(RegionContext.of(CONTEXT), 0));
    lock(60, "k");
  }

  @Test
  void aHandoverReplicatesOldAndNewLocksUntilItExpires() {
    lock(10, "k");
    await(store.storage().replicatePessimisticLocks(REGION));
    assertThat(storedLock("k").startTs()).isEqualTo(10);
    lock(10, "l");
    assertThat(store.storage().replicatePessimisticLocks(REGION).toCompletableFuture()).isDone();
    assertThat(inMemoryLockCount()).isZero();

    advanceMillis(5_000);
    lock(10, "m");
    assertThat(inMemoryLockCount()).isEqualTo(1);
    assertThat(scanLockKeys()).containsExactly("k", "l", "m");
  }

  @Test
  void aHandoverDoesNotOverwriteAPrewriteInFlight() {
    lock(10, "k");
    store.raftKv().holdProposals();
    var prewrite = store.storage().txn().prewrite(prewriteOf(10, "k", "v"));
    awaitProposals(1);
    var handover = store.storage().replicatePessimisticLocks(REGION);
    store.raftKv().releaseProposals();
    await(prewrite);
    await(handover);
    assertThat(storedLock("k").isPessimistic()).isFalse();
  }

  private void setLimits(long regionBytes, long storeBytes) {
    store.storage().lockTables().setLimits(regionBytes, storeBytes);
  }

  private int inMemoryLockCount() {
    return store.storage().lockTables().locks(REGION).size();
  }

  private Lock storedLock(String key) {
    byte[] dataKey = KeyCodec.dataKey(KeyCodec.encode(bytes(key).toByteArray()));
    return (Lock) LockCodec.decode(store.engine().get(Cf.LOCK, dataKey));
  }

  private List<String> scanLockKeys() {
    ScanLockRequest allLocks =
        ScanLockRequest.newBuilder().setContext(CONTEXT).setMaxVersion(40).build();
    return await(store.storage().txn().scanLock(allLocks)).getLocksList().stream()
        .map(lock -> lock.getKey().toStringUtf8())
        .toList();
  }
}
