package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.rutile.client.internal.route.Backoff;
import io.rutile.client.internal.route.Fanout;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.Context;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one transaction to its commit point. With 1PC or async commit that is the end of the
 * prewrite; with 2PC it is the commit of the primary key. The remaining locks are committed or
 * rolled back in the background. Used once; its steps run sequentially.
 *
 * <p>How a failure is reported depends on what is known about the outcome. If a request that can
 * decide the outcome went unanswered, the result is UNDETERMINED and carries a token with which
 * {@link Outcomes} can later settle it, that is, establish whether the transaction committed. The
 * locks stay until then, or until a reader resolves them. After any other failure, the transaction
 * is rolled back.
 *
 * <p>A commit ts chosen by a store is returned only after the TSO has reached it, because otherwise
 * the next snapshot could miss the commit. If PD cannot confirm this, the result is also
 * UNDETERMINED. No other failure is reported once the transaction is committed.
 *
 * <p>A 1PC request whose response was lost is sent again, and the retry returns the commit ts. If
 * the region has split meanwhile, the retry is a 2PC prewrite, which silently succeeds on committed
 * keys. The status of the primary key is therefore checked first, to avoid reporting a wrong commit
 * ts.
 */
final class Committer {
  private static final Logger LOG = LoggerFactory.getLogger(Committer.class);

  /** Short, because locks that a rollback misses expire anyway. */
  private static final Duration ROLLBACK_TIMEOUT = Duration.ofSeconds(2);

  private final TxnContext txn;
  private final Prewriter prewriter;
  private final SnapshotReader snapshot;
  private final LongFunction<CompletableFuture<?>> validation;
  private final Consumer<CompletableFuture<?>> background;

  /** Whether the request to commit the primary key went unanswered. */
  private boolean primaryCommitUndetermined;

  /** The least commit ts that the locks are known to accept. */
  private long minCommitTs;

  private volatile boolean resolvedAsAborted;

  /**
   * @param validation checks the transaction's reads at a proposed commit ts, and fails if the
   *     transaction must not commit at it; used only with 2PC
   */
  Committer(
      TxnContext txn,
      Prewriter prewriter,
      SnapshotReader snapshot,
      LongFunction<CompletableFuture<?>> validation,
      Consumer<CompletableFuture<?>> background) {
    this.txn = txn;
    this.prewriter = prewriter;
    this.snapshot = snapshot;
    this.validation = validation;
    this.background = background;
  }

  CompletableFuture<Long> commit() {
    return prewriter
        .run()
        .thenCompose(done -> reachCommitPoint())
        .exceptionallyCompose(this::abort)
        .thenApply(commitTs -> {
          if (prewriter.onePcCommitTs() == 0) {
            background.accept(commitSecondaries(commitTs));
          }
          return commitTs;
        })
        .thenCompose(this::awaitVisible);
  }

  /**
   * Commits, and if the result is undetermined, tries to establish the outcome. If the commit turns
   * out not to have happened, fails with TIMEOUT, and {@link #isResolvedAsAborted} returns true.
   */
  CompletableFuture<Long> commitAndSettle(Duration timeout) {
    return commit()
        .exceptionallyCompose(failure ->
            RequestException.hasKind(failure, Kind.UNDETERMINED)
                ? settle(Futures.unwrap(failure), timeout)
                : failedFuture(failure));
  }

  boolean isResolvedAsAborted() {
    return resolvedAsAborted;
  }

  private CompletableFuture<Long> settle(Throwable undetermined, Duration timeout) {
    return txn.txns()
        .outcomes()
        .settle(token(), txn.router().backoff(timeout))
        .handle((commitTs, failure) -> {
          if (failure != null) {
            String reason = "; settling it failed: " + Futures.unwrap(failure).getMessage();
            throw token().undetermined(undetermined.getMessage() + reason, undetermined.getCause());
          }
          if (commitTs != 0) {
            background.accept(commitSecondaries(commitTs));
            return commitTs;
          }
          resolvedAsAborted = true;
          background.accept(rollBack());
          Throwable cause = Objects.requireNonNullElse(undetermined.getCause(), undetermined);
          throw new RequestException(
              Kind.TIMEOUT,
              "transaction " + txn.startTs() + " did not commit: " + cause.getMessage(),
              cause);
        });
  }

  /** Thread-safe. */
  CommitToken token() {
    return CommitToken.of(txn.router(), txn.startTs(), prewriter.primary());
  }

  private CompletableFuture<Long> awaitVisible(long commitTs) {
    if (txn.cluster().latestTimestamp() >= commitTs - 1) {
      return completedFuture(commitTs);
    }
    return txn.cluster()
        .timestampAtLeast(commitTs - 1, backoffWithCommitWindow())
        .handle((now, failure) -> {
          if (failure != null) {
            Throwable cause = Futures.unwrap(failure);
            throw token()
                .undetermined(
                    "transaction "
                        + txn.startTs()
                        + " committed at "
                        + commitTs
                        + ", but new snapshots may not have it yet: "
                        + cause.getMessage(),
                    cause);
          }
          return commitTs;
        });
  }

  private Backoff backoffWithCommitWindow() {
    return txn.router().backoff(txn.settings().timeout().plus(Prewriter.COMMIT_WINDOW));
  }

  private CompletableFuture<Long> reachCommitPoint() {
    long prewriteCommitTs =
        prewriter.onePcCommitTs() != 0 ? prewriter.onePcCommitTs() : prewriter.asyncCommitTs();
    if (prewriteCommitTs != 0) {
      return completedFuture(prewriteCommitTs);
    }
    minCommitTs = prewriter.twoPcMinCommitTs();
    Backoff backoff = backoffWithCommitWindow();
    CompletableFuture<Long> earlierCommitTs =
        prewriter.isOnePcUndetermined()
            ? new StatusCheck(txn.router()).commitTs(prewriter.primary(), txn.startTs(), backoff)
            : completedFuture(0L);
    return earlierCommitTs
        .thenCompose(commitTs ->
            commitTs != 0 ? completedFuture(commitTs) : Futures.retry(() -> commitPrimary(backoff)))
        .whenComplete((commitTs, failure) -> primaryCommitUndetermined = backoff.isUndetermined());
  }

  /**
   * Commits the primary key at a new timestamp. Yields empty if a reader has pushed min_commit_ts
   * above that timestamp.
   */
  private CompletableFuture<Optional<Long>> commitPrimary(Backoff backoff) {
    return txn.cluster()
        .timestampAtLeast(minCommitTs, backoff)
        .thenCompose(commitTs ->
            validation
                .apply(commitTs)
                // A long validation must not use up the timeout of the primary's commit request.
                .thenCompose(unused ->
                    commitPrimary(
                        commitTs, prewriter.needsReadValidation() ? backoff.fork() : backoff)));
  }

  private CompletableFuture<Optional<Long>> commitPrimary(long commitTs, Backoff backoff) {
    ByteString primary = prewriter.primary();
    return txn.router()
        .send(
            primary.toByteArray(),
            Rpc.COMMIT,
            context -> commitRequest(context, CommitRole.Primary, commitTs, List.of(primary)),
            backoff)
        .thenApply(response -> {
          if (response.getError().hasCommitTsExpired()) {
            minCommitTs = response.getError().getCommitTsExpired().getMinCommitTs();
            return Optional.empty();
          }
          KeyErrors.check(response.getError(), txn.router().keyspace());
          return Optional.of(
              response.getCommitVersion() == 0 ? commitTs : response.getCommitVersion());
        });
  }

  private CommitRequest commitRequest(
      Context context, CommitRole role, long commitTs, List<ByteString> keys) {
    return CommitRequest.newBuilder()
        .setContext(context)
        .setStartVersion(txn.startTs())
        .setCommitVersion(commitTs)
        .addAllKeys(keys)
        .setCommitRole(role)
        .setPrimaryKey(prewriter.primary())
        .setUseAsyncCommit(prewriter.asyncCommitTs() != 0)
        .build();
  }

  /**
   * Commits the secondary keys, on a best-effort basis: the transaction is already committed, and
   * readers resolve any remaining lock.
   */
  private CompletableFuture<Void> commitSecondaries(long commitTs) {
    boolean async = prewriter.asyncCommitTs() != 0;
    CompletableFuture<Void> committed =
        Fanout.ofKeys(txn.router())
            .send(
                prewriter.keys().stream()
                    .filter(k -> async || !k.equals(prewriter.primary()))
                    .toList(),
                Rpc.COMMIT,
                (context, keys) -> commitRequest(context, CommitRole.Secondary, commitTs, keys),
                (keys, response) -> KeyErrors.check(response.getError(), txn.router().keyspace()),
                txn.backoff());
    txn.resolver().cacheCommitTsUntil(committed, txn.startTs(), commitTs);
    return committed.exceptionally(failure -> {
      LOG.atWarn()
          .addKeyValue("start_ts", txn.startTs())
          .addKeyValue("commit_ts", commitTs)
          .addKeyValue("error", Futures.unwrap(failure).getMessage())
          .log("failed to commit secondary keys; readers will resolve their locks");
      return null;
    });
  }

  /** Fails the commit, and rolls back if the transaction cannot have committed. */
  private CompletableFuture<Long> abort(Throwable failure) {
    if (!primaryCommitUndetermined && !prewriter.isUndetermined()) {
      return failedFuture(rollBackAndTranslate(failure));
    }
    if (!RequestException.hasKind(failure, Kind.CONFLICT, Kind.ALREADY_EXISTS)) {
      return failedFuture(token().undetermined(Futures.unwrap(failure)));
    }
    // The error shows that a key is not committed and never will be, unless GC has removed its
    // commit record.
    return snapshot
        .checkSafePoint()
        .handle((unused, safePointFailure) -> {
          throw safePointFailure == null
              ? rollBackAndTranslate(failure)
              : token().undetermined(Futures.unwrap(safePointFailure));
        });
  }

  private RuntimeException rollBackAndTranslate(Throwable failure) {
    if (prewriter.mayHoldLocks()) {
      background.accept(rollBack());
    }
    return toDefiniteFailure(failure);
  }

  /**
   * Converts a failure to a definite one. An unanswered request that cannot commit the transaction
   * does not make the outcome undetermined.
   */
  static RuntimeException toDefiniteFailure(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof RequestException request) {
      return request.asDefinite();
    }
    return cause instanceof RuntimeException unchecked ? unchecked : new CompletionException(cause);
  }

  static Backoff cleanupBackoff(TxnContext txn) {
    return txn.router().backoff(ROLLBACK_TIMEOUT);
  }

  private CompletableFuture<Void> rollBack() {
    return Fanout.ofKeys(txn.router())
        .send(
            prewriter.keys(),
            Rpc.BATCH_ROLLBACK,
            (context, keys) ->
                BatchRollbackRequest.newBuilder()
                    .setContext(context)
                    .setStartVersion(txn.startTs())
                    .addAllKeys(keys)
                    .build(),
            (keys, response) -> KeyErrors.check(response.getError(), txn.router().keyspace()),
            cleanupBackoff(txn));
  }
}
