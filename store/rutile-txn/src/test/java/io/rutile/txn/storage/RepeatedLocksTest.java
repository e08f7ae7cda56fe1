package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.mvcc.KvRow;
import io.rutile.txn.mvcc.PointGetter;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.mvcc.ReadStatistics;
import io.rutile.txn.record.LastChange;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests reads of a row that is locked repeatedly but never changed. */
class RepeatedLocksTest extends PessimisticLockFixture {
  enum Locking {
    PESSIMISTIC,
    OPTIMISTIC,
    UNCHECKED
  }

  private final ReadStatistics reads = new ReadStatistics();

  @ParameterizedTest
  @EnumSource
  void aRollbackDoesNotMakeLaterReadsWalkEveryLock(Locking locking) {
    write(1, 2, "k", "v");
    long ts = 10;
    for (int round = 0; round < 100; round++, ts += 2) {
      prewriteLock(locking, ts);
      if (round % 40 == 0) {
        rollBack(ts);
      } else {
        commit(ts);
      }
    }

    assertThat(get(ts).value()).asString().isEqualTo("v");
    assertThat(reads.write().totalOperations()).isLessThan(4);
  }

  @Test
  void anUncheckedLockDoesNotPointAtANewerChange() {
    write(1, 2, "k", "old");
    write(100, 101, "k", "new");
    for (long ts = 102; ts < 130; ts += 2) {
      prewriteLock(Locking.OPTIMISTIC, ts);
      commit(ts);
    }
    prewriteLock(Locking.UNCHECKED, 10);
    commit(10);

    assertThat(get(20).value()).asString().isEqualTo("old");
  }

  /** TiKV writes the last-change hint "no earlier change" in a record above a Delete. */
  @Test
  void anUncheckedLockDoesNotInheritAbsenceFromANewerRecord() {
    write(1, 2, "k", "old");
    putRecord(new Write(WriteType.DELETE, 100, null));
    putRecord(new Write(WriteType.LOCK, 102, null, false, null, LastChange.NOT_EXIST, 0));
    prewriteLock(Locking.UNCHECKED, 10);
    commit(10);

    assertThat(get(20).value()).asString().isEqualTo("old");
  }

  private void putRecord(Write record) {
    byte[] key = KeyCodec.encode(bytes("k").toByteArray(), record.startTs() + 1);
    WriteBatchData put = WriteBatchData.of(List.of(new Modify.Put(Cf.WRITE, key, record.encode())));
    await(store.raftKv().propose(RegionContext.of(CONTEXT), put));
  }

  private void prewriteLock(Locking locking, long startTs) {
    PrewriteRequest.Builder request =
        prewriteOf(startTs, "k", "").toBuilder()
            .setMutations(0, Mutation.newBuilder().setOp(Op.Lock).setKey(bytes("k")));
    switch (locking) {
      case PESSIMISTIC -> lock(startTs, "k");
      case OPTIMISTIC -> request.clearPessimisticActions().clearForUpdateTs();
      case UNCHECKED -> request.setPessimisticActions(0, PessimisticAction.SKIP_PESSIMISTIC_CHECK);
    }
    assertThat(await(store.storage().txn().prewrite(request.build())).getErrorsList()).isEmpty();
  }

  private void commit(long startTs) {
    CommitRequest request =
        CommitRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .setCommitVersion(startTs + 1)
            .addKeys(bytes("k"))
            .build();
    assertThat(await(store.storage().txn().commit(request)).hasError()).isFalse();
  }

  private void rollBack(long startTs) {
    BatchRollbackRequest request =
        BatchRollbackRequest.newBuilder()
            .setContext(CONTEXT)
            .setStartVersion(startTs)
            .addKeys(bytes("k"))
            .build();
    assertThat(await(store.storage().txn().batchRollback(request)).hasError()).isFalse();
  }

  private KvRow get(long readTs) {
    try (RegionSnapshot snapshot =
            await(store.raftKv().snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER));
        PointGetter getter = PointGetter.single(snapshot, ReadSpec.at(readTs), reads)) {
      return getter.get(KeyCodec.encode(bytes("k").toByteArray()));
    }
  }
}
