package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResult;
import io.rutile.proto.kvrpcpb.PessimisticLockKeyResultType;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockWakeUpMode;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.verify.txn.TxnRun.Change;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The locking phase of a pessimistic transaction. It locks most of the keys that it will write, and
 * takes shared locks on some that it only needs to stay unchanged.
 */
final class PessimisticLocks {
  private static final int MAX_RETRIES = 6;

  private final TxnRun txn;
  private final TxnSim sim;

  PessimisticLocks(TxnRun txn) {
    this.txn = txn;
    this.sim = txn.sim;
    txn.forUpdateTs = txn.startTs;
  }

  CompletableFuture<Void> run() {
    List<Change> locked =
        txn.changes.stream()
            .filter(change -> change.key().equals(txn.primary) || sim.random.nextInt(5) > 0)
            .toList();
    for (Change change : locked) {
      // The primary needs an exclusive lock, because resolvers check the transaction's status
      // through it.
      if (change.op() == Op.Lock && !change.key().equals(txn.primary) && sim.random.nextBoolean()) {
        txn.shared.add(change.key());
      }
    }
    return Session.sequentially(
        locked,
        change ->
            lock(change, MAX_RETRIES)
                .thenCompose(done -> maybeRequestSharedLock(change))
                .thenCompose(done -> keepAlive()));
  }

  /**
   * Sometimes requests a shared lock on a key that the transaction already holds exclusively, which
   * has no effect.
   */
  private CompletableFuture<Void> maybeRequestSharedLock(Change change) {
    if (txn.shared.contains(change.key())
        || change.key().equals(txn.primary)
        || sim.random.nextInt(6) > 0) {
      return CompletableFuture.completedFuture(null);
    }
    long forUpdateTs = sim.oracle.next();
    txn.forUpdateTs = forUpdateTs;
    return txn.session
        .<PessimisticLockResponse>call(
            PessimisticLockRequest.newBuilder()
                .addMutations(
                    Mutation.newBuilder().setOp(Op.SharedPessimisticLock).setKey(change.keyBytes()))
                .setPrimaryLock(ByteString.copyFromUtf8(txn.primary))
                .setStartVersion(txn.startTs)
                .setForUpdateTs(forUpdateTs)
                .setLockTtl(txn.lockTtlMillis)
                .setWaitTimeout(-1)
                .build(),
            change.key(),
            txn.startTs)
        .thenAccept(response -> {
          if (response.getErrorsCount() == 0) {
            txn.lockedAt.put(change.key(), forUpdateTs);
          }
        });
  }

  private CompletableFuture<Void> lock(Change change, int retriesLeft) {
    boolean shared = txn.shared.contains(change.key());
    boolean force = !shared && sim.random.nextInt(3) == 0;
    // An insert asserts that the key is absent; other locks return the value.
    boolean absent = change.op() == Op.Insert;
    long forUpdateTs = txn.forUpdateTs;
    if (force) {
      txn.forced.add(change.key());
    }
    PessimisticLockRequest request =
        PessimisticLockRequest.newBuilder()
            .addMutations(
                Mutation.newBuilder()
                    .setOp(shared ? Op.SharedPessimisticLock : Op.PessimisticLock)
                    .setKey(change.keyBytes())
                    .setAssertion(absent ? Assertion.NotExist : Assertion.None))
            .setPrimaryLock(ByteString.copyFromUtf8(txn.primary))
            .setStartVersion(txn.startTs)
            .setForUpdateTs(forUpdateTs)
            .setLockTtl(txn.lockTtlMillis)
            .setMinCommitTs(forUpdateTs + 1)
            .setIsFirstLock(txn.lockedAt.isEmpty())
            .setWaitTimeout(sim.random.nextInt(3) == 0 ? -1 : 0)
            .setReturnValues(!absent)
            .setWakeUpMode(
                force
                    ? PessimisticLockWakeUpMode.WakeUpModeForceLock
                    : PessimisticLockWakeUpMode.WakeUpModeNormal)
            .build();
    return txn.session
        .<PessimisticLockResponse>call(request, change.key(), txn.startTs)
        .thenCompose(response -> {
          if (response.getErrorsCount() > 0) {
            return onLockFailed(response.getErrorsList(), change, retriesLeft);
          }
          sim.shared += shared ? 1 : 0;
          if (force) {
            onAcquired(change, forUpdateTs, response.getResults(0));
          } else {
            boolean notFound = absent || response.getNotFounds(0);
            onAcquired(
                change,
                forUpdateTs,
                notFound ? Optional.empty() : Optional.of(response.getValues(0).toStringUtf8()));
          }
          return CompletableFuture.completedFuture(null);
        });
  }

  private void onAcquired(Change change, long forUpdateTs, PessimisticLockKeyResult result) {
    boolean withConflict =
        result.getType() == PessimisticLockKeyResultType.LockResultLockedWithConflict;
    long lockedTs = withConflict ? result.getLockedWithConflictTs() : forUpdateTs;
    if (withConflict) {
      txn.forUpdateTs = Math.max(txn.forUpdateTs, lockedTs);
    }
    onAcquired(
        change,
        lockedTs,
        result.getExistence() ? Optional.of(result.getValue().toStringUtf8()) : Optional.empty());
  }

  private void onAcquired(Change change, long lockedTs, Optional<String> value) {
    txn.lockedAt.put(change.key(), lockedTs);
    sim.history.read(lockedTs, Map.of(change.key(), value));
  }

  private CompletableFuture<Void> onLockFailed(
      List<KeyError> errors, Change change, int retriesLeft) {
    KeyError error = errors.getFirst();
    boolean retryable = error.hasConflict() || error.hasLocked();
    if (!retryable || retriesLeft == 0) {
      return new Committer(txn).rollBack().thenCompose(done -> TxnRun.giveUp("not locked"));
    }
    CompletableFuture<Void> resolution = txn.resolve(errors);
    CompletableFuture<Void> ready =
        resolution == null ? CompletableFuture.completedFuture(null) : resolution;
    return ready.thenCompose(done -> {
      txn.forUpdateTs = Math.max(txn.forUpdateTs, sim.oracle.next());
      return lock(change, retriesLeft - 1);
    });
  }

  private CompletableFuture<Void> keepAlive() {
    if (sim.random.nextInt(3) > 0) {
      return CompletableFuture.completedFuture(null);
    }
    return txn.session
        .call(
            TxnHeartBeatRequest.newBuilder()
                .setPrimaryLock(ByteString.copyFromUtf8(txn.primary))
                .setStartVersion(txn.startTs)
                .setAdviseLockTtl(txn.lockTtlMillis + sim.random.nextInt(300))
                .build(),
            txn.primary,
            txn.startTs)
        .thenApply(response -> null);
  }
}
