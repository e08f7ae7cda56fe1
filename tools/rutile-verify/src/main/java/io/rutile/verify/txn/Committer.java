package io.rutile.verify.txn;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CleanupResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.ForUpdateTSConstraint;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.verify.txn.TxnRun.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Commits a simulated transaction with 2PC, async commit or 1PC. */
final class Committer {
  private enum Kind {
    TWO_PHASES,
    ASYNC,
    ONE_PHASE
  }

  private static final int MAX_RETRIES = 8;

  private final TxnRun txn;
  private final TxnSim sim;
  private Kind kind;
  private final long maxCommitTs;

  /** A lower bound for the commit ts, above every timestamp allocated before the commit began. */
  private final long commitTsLowerBound;

  private long minCommitTs;

  Committer(TxnRun txn) {
    this.txn = txn;
    this.sim = txn.sim;
    int roll = sim.random.nextInt(6);
    this.kind =
        roll < 2 || !txn.shared.isEmpty()
            ? Kind.TWO_PHASES
            : roll < 4 ? Kind.ASYNC : Kind.ONE_PHASE;
    this.commitTsLowerBound = sim.oracle.next() + 1;
    this.maxCommitTs =
        sim.random.nextInt(4) == 0 ? sim.oracle.last() + 1 + sim.random.nextInt(8) : 0;
  }

  CompletableFuture<Void> run() {
    txn.recordIntent();
    List<List<ByteString>> groups =
        sim.byRegion(txn.changes.stream().map(Change::keyBytes).toList());
    if (kind == Kind.ONE_PHASE && groups.size() > 1) {
      kind = Kind.ASYNC;
    }
    boolean hasExistenceCheck =
        txn.changes.stream().anyMatch(change -> change.op() == Op.CheckNotExists);
    if (hasExistenceCheck && groups.size() > 1) {
      // An existence check leaves no lock, so an async commit resolver could not tell that it
      // failed.
      kind = Kind.TWO_PHASES;
    }
    Kind requested = kind;
    return txn.session
        .forAll(groups, group -> prewrite(group, MAX_RETRIES))
        .thenCompose(done -> txn.maybeStall())
        .thenCompose(done ->
            switch (kind) {
              case ONE_PHASE -> {
                sim.onePhase++;
                acknowledge(minCommitTs);
                yield CompletableFuture.completedFuture(null);
              }
              case ASYNC -> {
                sim.async++;
                acknowledge(minCommitTs);
                yield commitAll(groups, minCommitTs);
              }
              case TWO_PHASES -> {
                sim.fallBacks += requested == kind ? 0 : 1;
                yield commitPrimary(sim.oracle.next(), MAX_RETRIES)
                    .thenCompose(commitTs -> commitAll(groups, commitTs));
              }
            });
  }

  /** Commits a transaction whose locks are already flushed: the primary, then the secondaries. */
  CompletableFuture<Void> commitFlushed() {
    txn.recordIntent();
    List<List<ByteString>> groups =
        sim.byRegion(txn.changes.stream().map(Change::keyBytes).toList());
    return commitPrimary(sim.oracle.next(), MAX_RETRIES)
        .thenCompose(commitTs -> commitAll(groups, commitTs));
  }

  private void acknowledge(long commitTs) {
    sim.history.acknowledge(txn.startTs, commitTs, sim.timers.monotonicNanos());
    sim.tracer.onAcknowledged(txn.startTs, commitTs);
  }

  // Prewrite.

  private CompletableFuture<Void> prewrite(List<ByteString> keys, int retriesLeft) {
    return txn.maybeStall()
        .thenCompose(ignored ->
            txn.session.<PrewriteResponse>call(
                prewriteRequest(keys), keys.getFirst().toStringUtf8(), txn.startTs))
        .thenCompose(response -> {
          if (response.getErrorsCount() == 0) {
            onPrewritten(response);
            return CompletableFuture.completedFuture(null);
          }
          response.getErrorsList().forEach(this::checkMode);
          CompletableFuture<Void> resolution =
              retriesLeft == 0 ? null : txn.resolve(response.getErrorsList());
          if (resolution != null) {
            return resolution.thenCompose(done -> prewrite(keys, retriesLeft - 1));
          }
          return kind != Kind.TWO_PHASES
                  && response.getErrorsList().stream()
                      .allMatch(error -> isBlockedByLock(error) || mayHideCommit(error))
              ? TxnRun.giveUp("undetermined")
              : rollBackAfter(keys).thenCompose(done -> TxnRun.giveUp("not prewritten"));
        });
  }

  /**
   * Whether another transaction's lock blocks the prewrite. Once that lock is gone, a delayed
   * duplicate of the prewrite could still commit.
   */
  private static boolean isBlockedByLock(KeyError error) {
    return error.hasLocked() || error.getAbort().contains("TsMismatch");
  }

  /**
   * Whether a repeated prewrite's existence check met a newer write. The check leaves no commit
   * record, so it fails even if another attempt has committed. client-go reports this as
   * undetermined.
   */
  private boolean mayHideCommit(KeyError error) {
    return error.hasConflict()
        && !isWritten(error.getConflict().getKey())
        && sim.network.hasRepeatedPrewrite(txn.startTs);
  }

  /** Checks that a key that this transaction has locked exclusively has not become shared. */
  private void checkMode(KeyError error) {
    if (error.getAbort().contains("shared mode") && txn.mustStillHoldLocks()) {
      sim.history.violation(txn.startTs + " lost an exclusive lock to a shared lock: " + error);
    }
  }

  private void onPrewritten(PrewriteResponse response) {
    long responseTs =
        response.getOnePcCommitTs() != 0 ? response.getOnePcCommitTs() : response.getMinCommitTs();
    if (responseTs == 0) {
      kind = Kind.TWO_PHASES;
    } else if (response.getOnePcCommitTs() == 0 && kind == Kind.ONE_PHASE) {
      kind = Kind.ASYNC;
    }
    minCommitTs = Math.max(minCommitTs, responseTs);
  }

  private PrewriteRequest prewriteRequest(List<ByteString> keys) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setStartVersion(txn.startTs)
            .setPrimaryLock(ByteString.copyFromUtf8(txn.primary))
            .setLockTtl(txn.lockTtlMillis)
            .setForUpdateTs(txn.forUpdateTs)
            .setTxnSize(txn.changes.size());
    if (kind == Kind.TWO_PHASES) {
      request.setMinCommitTs(sim.random.nextInt(3) == 0 ? 0 : txn.startTs + 1);
    } else {
      request
          .setUseAsyncCommit(kind == Kind.ASYNC || sim.random.nextBoolean())
          .setTryOnePc(kind == Kind.ONE_PHASE)
          .setMaxCommitTs(maxCommitTs)
          .setMinCommitTs(commitTsLowerBound);
    }
    for (Change change : txn.changes) {
      if (keys.contains(change.keyBytes())) {
        add(request, change);
      }
      boolean isSecondary = change.op() != Op.CheckNotExists && !change.key().equals(txn.primary);
      if (request.getUseAsyncCommit() && isSecondary) {
        request.addSecondaries(change.keyBytes());
      }
    }
    return request.build();
  }

  private void add(PrewriteRequest.Builder request, Change change) {
    Long lockedTs = txn.lockedAt.get(change.key());
    boolean locked = lockedTs != null;
    Op op = change.op() == Op.Insert && locked ? Op.Put : change.op();
    if (txn.shared.contains(change.key())) {
      op = Op.SharedLock;
    }
    if (txn.forUpdateTs != 0) {
      request.addPessimisticActions(
          locked ? PessimisticAction.DO_PESSIMISTIC_CHECK : PessimisticAction.DO_CONSTRAINT_CHECK);
      if (lockedTs != null && (txn.forced.contains(change.key()) || sim.random.nextInt(3) == 0)) {
        request.addForUpdateTsConstraints(
            ForUpdateTSConstraint.newBuilder()
                .setIndex(request.getMutationsCount())
                .setExpectedForUpdateTs(lockedTs));
      }
    }
    request.addMutations(
        Mutation.newBuilder()
            .setOp(op)
            .setKey(change.keyBytes())
            .setValue(ByteString.copyFromUtf8(change.value().orElse(""))));
  }

  // Commit.

  private CompletableFuture<Long> commitPrimary(long commitTs, int retriesLeft) {
    return commit(List.of(ByteString.copyFromUtf8(txn.primary)), commitTs)
        .thenCompose(response -> {
          if (!response.hasError()) {
            acknowledge(commitTs);
            return CompletableFuture.completedFuture(commitTs);
          }
          if (response.getError().hasCommitTsExpired() && retriesLeft > 0) {
            return commitPrimary(sim.oracle.next(), retriesLeft - 1);
          }
          if (response.getError().hasTxnLockNotFound()) {
            sim.history.recordOutcome(txn.startTs, 0);
          } else {
            sim.history.violation("commit of a primary: " + response);
          }
          return TxnRun.giveUp("not committed");
        });
  }

  private CompletableFuture<CommitResponse> commit(List<ByteString> keys, long commitTs) {
    return txn.session.call(
        CommitRequest.newBuilder()
            .setStartVersion(txn.startTs)
            .setCommitVersion(commitTs)
            .addAllKeys(keys)
            .build(),
        keys.getFirst().toStringUtf8(),
        txn.startTs);
  }

  private CompletableFuture<Void> commitAll(List<List<ByteString>> groups, long commitTs) {
    List<List<ByteString>> written = new ArrayList<>();
    for (List<ByteString> group : groups) {
      List<ByteString> keys = group.stream().filter(this::isWritten).toList();
      if (!keys.isEmpty()) {
        written.add(keys);
      }
    }
    return txn.session.forAll(
        written,
        keys ->
            commit(keys, commitTs)
                .thenAccept(response -> {
                  if (response.hasError()) {
                    sim.history.violation(
                        txn.startTs + " cannot be committed at " + commitTs + ": " + response);
                  }
                }));
  }

  private boolean isWritten(ByteString key) {
    return txn.changes.stream()
        .anyMatch(
            change -> change.op() != Op.CheckNotExists && change.key().equals(key.toStringUtf8()));
  }

  // Rollback.

  /** Rolls the transaction back, so that it can never commit. */
  CompletableFuture<Void> rollBack() {
    return rollBackAfter(List.of());
  }

  /** Rolls back after the prewrite of {@code failedKeys} has failed. */
  private CompletableFuture<Void> rollBackAfter(List<ByteString> failedKeys) {
    sim.tracer.onAbort(txn.startTs, failedKeys);
    List<List<ByteString>> groups =
        sim.byRegion(txn.changes.stream().map(Change::keyBytes).toList());
    return txn.session
        .forAll(groups, this::pessimisticRollback)
        .thenCompose(done -> cleanUpPrimary())
        .thenCompose(done -> txn.session.forAll(groups, this::rollBack))
        .thenRun(() -> sim.history.recordOutcome(txn.startTs, 0));
  }

  private CompletableFuture<Void> pessimisticRollback(List<ByteString> keys) {
    if (txn.forUpdateTs == 0 || sim.random.nextBoolean()) {
      return CompletableFuture.completedFuture(null);
    }
    return txn.session
        .call(
            PessimisticRollbackRequest.newBuilder()
                .setStartVersion(txn.startTs)
                .setForUpdateTs(txn.forUpdateTs)
                .addAllKeys(keys)
                .build(),
            keys.getFirst().toStringUtf8(),
            txn.startTs)
        .thenApply(response -> null);
  }

  private CompletableFuture<Void> cleanUpPrimary() {
    if (sim.random.nextInt(3) > 0) {
      return CompletableFuture.completedFuture(null);
    }
    return txn.session
        .<CleanupResponse>call(
            CleanupRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(txn.primary))
                .setStartVersion(txn.startTs)
                .build(),
            txn.primary,
            txn.startTs)
        .thenAccept(response -> {
          if (response.hasError() || response.getCommitVersion() != 0) {
            sim.history.violation("cleanup of " + txn.startTs + ": " + response);
          }
        });
  }

  private CompletableFuture<Void> rollBack(List<ByteString> keys) {
    return txn.session
        .<BatchRollbackResponse>call(
            BatchRollbackRequest.newBuilder().setStartVersion(txn.startTs).addAllKeys(keys).build(),
            keys.getFirst().toStringUtf8(),
            txn.startTs)
        .thenAccept(response -> {
          if (response.hasError()) {
            sim.history.violation("rollback of " + txn.startTs + ": " + response);
          }
        });
  }
}
