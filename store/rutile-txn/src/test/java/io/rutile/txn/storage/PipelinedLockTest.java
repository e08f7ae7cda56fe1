package io.rutile.txn.storage;

import static io.rutile.txn.testing.TestStorage.await;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests pessimistic locks that are replicated, but acknowledged before they are applied. */
class PipelinedLockTest extends PessimisticLockFixture {
  @BeforeEach
  void disableInMemoryLocks() {
    store
        .storage()
        .setLocks(
            new StorageOptions.Locks(ofSeconds(1), ofMillis(20), true, false, 1 << 20, 1 << 20));
  }

  @Test
  void aLockIsAcknowledgedOnceProposedAndPrewriteRepairsItsLoss() {
    store.raftKv().holdProposals();
    lock(10, "k");
    assertThat(store.raftKv().heldProposals()).isEqualTo(1);
    var other = send(lockOf(20, "k", NO_WAIT));
    store.raftKv().loseProposals();
    assertThat(await(other).getErrorsList()).as("the lock got lost").isEmpty();
    rollback(20, "k");
    write(10, 30, "k", "v");
  }

  @Test
  void anAcknowledgedLockIsListedAndRolledBackBeforeItIsApplied() {
    store.raftKv().holdProposals();
    lock(10, "k");
    ScanLockRequest list =
        ScanLockRequest.newBuilder().setContext(CONTEXT).setMaxVersion(20).build();
    var listed = store.storage().txn().scanLock(list).toCompletableFuture();
    assertThat(listed).isNotDone();
    store.raftKv().releaseProposals();
    assertThat(await(listed).getLocksList())
        .extracting(LockInfo::getLockVersion)
        .containsExactly(10L);
    store.raftKv().holdProposals();
    lock(11, "j");
    var rolledBack =
        store
            .storage()
            .txn()
            .pessimisticRollback(
                PessimisticRollbackRequest.newBuilder()
                    .setContext(CONTEXT)
                    .setStartVersion(11)
                    .setForUpdateTs(11)
                    .build());
    store.raftKv().releaseProposals();
    assertThat(await(rolledBack).getErrorsList()).isEmpty();
    assertThat(await(store.storage().txn().scanLock(list)).getLocksCount()).isEqualTo(1);
  }

  @Test
  void sharedAndUnpipelinedLocksAreAcknowledgedOnlyOnceApplied() {
    store.raftKv().holdProposals();
    var sharedLock = send(shared(10, 10));
    awaitProposals(1);
    store
        .storage()
        .setLocks(
            new StorageOptions.Locks(ofSeconds(1), ofMillis(20), false, true, 1 << 20, 1 << 20));
    var exclusive = send(lockOf(20, "j", NO_WAIT));
    awaitProposals(2);
    assertThat(sharedLock).isNotDone();
    assertThat(exclusive).isNotDone();
    store.raftKv().releaseProposals();
    assertThat(await(sharedLock).getErrorsList()).isEmpty();
    assertThat(await(exclusive).getErrorsList()).isEmpty();
  }
}
