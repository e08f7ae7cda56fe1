package io.rutile.client.kv;

import com.google.protobuf.ByteString;
import io.rutile.base.error.RutileException;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits one transaction: prewrites all keys, the primary's region first, then commits the
 * primary, which decides the outcome, then the secondaries. With async commit the prewrites decide;
 * with 1PC a single request does everything. Used once, by one thread.
 *
 * <p>A failure is reported by what is known about the outcome. If a request that can decide it went
 * unanswered, the result is UNDETERMINED and the locks stay for readers to resolve. Otherwise the
 * transaction is rolled back. Once it is committed, no later failure is reported.
 *
 * <p>A 1PC request whose response was lost is sent again, and the retry returns the commit ts. If
 * the region has split meanwhile, the retry is a 2PC prewrite, which succeeds on committed keys
 * without saying so. The primary is therefore checked first, or a wrong commit ts would be
 * reported.
 */
final class Committer {
  private static final Logger LOG = LoggerFactory.getLogger(Committer.class);
  private static final long LIMIT_MILLIS = 20_000;

  /** A rollback delays the error that the caller waits for, so it is not retried for long. */
  static final long CLEANUP_LIMIT_MILLIS = 2_000;

  private static final int ASYNC_KEYS_MAX = 256;

  /**
   * The pessimistic locks of a transaction.
   *
   * @param forUpdateTs 0 for an optimistic transaction
   */
  record HeldLocks(Set<ByteString> keys, long forUpdateTs) {}

  private final RegionRequests requests;
  private final LockResolver resolver;
  private final PdClient pd;
  private final TxnOptions options;
  private final long startTs;
  private final ByteString primary;
  private final HeldLocks held;
  private boolean async;
  private boolean onePc;

  /** A 1PC request went unanswered, so everything may be committed already. */
  private boolean onePcInDoubt;

  /** A request that can commit the transaction went unanswered. */
  private boolean inDoubt;

  /** The greatest min_commit_ts of the prewrites. */
  private long minCommitTs;

  private long onePcCommitTs;

  Committer(
      RegionRequests requests,
      LockResolver resolver,
      PdClient pd,
      TxnOptions options,
      long startTs,
      ByteString primary,
      HeldLocks held) {
    this.requests = requests;
    this.resolver = resolver;
    this.pd = pd;
    this.options = options;
    this.startTs = startTs;
    this.primary = primary;
    this.held = held;
  }

  long commit(List<Mutation> mutations) {
    long commitTs;
    try {
      commitTs = decide(mutations);
    } catch (RutileException e) {
      throw abort(mutations, e);
    }
    if (onePcCommitTs == 0) {
      commitSecondaries(mutations, commitTs);
    }
    return commitTs;
  }

  /** Takes the transaction to its commit point and returns the commit ts. */
  private long decide(List<Mutation> mutations) {
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    async = options.asyncCommit() && mutations.size() <= ASYNC_KEYS_MAX;
    onePc =
        options.onePc()
            && requests.byRegion(mutations, m -> m.getKey().toByteArray(), backoff).size() == 1;
    // Orders this commit after every commit that was acknowledged before it began.
    minCommitTs = async || onePc ? PdClient.await(pd.tso()) : 0;
    prewrite(mutations, backoff);
    if (onePcCommitTs != 0) {
      return onePcCommitTs;
    }
    if (async) {
      return minCommitTs;
    }
    OptionalLong committed =
        onePcInDoubt
            ? resolver.commitOf(primary.toByteArray(), startTs, backoff)
            : OptionalLong.empty();
    return committed.orElseGet(this::commitPrimary);
  }

  private void prewrite(List<Mutation> mutations, Backoff backoff) {
    List<Mutation> left = mutations;
    while (!left.isEmpty()) {
      List<Mutation> again = new ArrayList<>();
      Map<CachedRegion, List<Mutation>> groups =
          requests.byRegion(left, m -> m.getKey().toByteArray(), backoff);
      if (groups.size() > 1) {
        onePc = false;
      }
      List<Map.Entry<CachedRegion, List<Mutation>>> ordered = new ArrayList<>(groups.entrySet());
      ordered.sort(Comparator.comparing(group -> !holdsPrimary(group.getValue())));
      for (Map.Entry<CachedRegion, List<Mutation>> group : ordered) {
        if (!prewriteGroup(group.getKey(), group.getValue(), mutations, backoff)) {
          again.addAll(group.getValue());
        }
      }
      left = again;
    }
  }

  private boolean prewriteGroup(
      CachedRegion target, List<Mutation> some, List<Mutation> all, Backoff backoff) {
    Optional<PrewriteResponse> answered;
    try {
      answered =
          requests.attemptRepeatable(
              target, Rpc.PREWRITE, context -> prewriteRequest(context, some, all), backoff);
    } finally {
      onePcInDoubt |= onePc && backoff.undetermined();
      inDoubt |= (onePc || async) && backoff.undetermined();
    }
    if (answered.isEmpty()) {
      return false;
    }
    PrewriteResponse response = answered.get();
    if (response.getErrorsCount() > 0) {
      resolver.clear(response.getErrorsList(), 0, new ArrayList<>(), backoff);
      return false;
    }
    if (onePc) {
      // A repeated request finds the commit of an attempt whose answer got lost: min_commit_ts is
      // its timestamp.
      onePcCommitTs =
          response.getOnePcCommitTs() != 0
              ? response.getOnePcCommitTs()
              : response.getMinCommitTs();
      if (onePcCommitTs != 0) {
        return true;
      }
      onePc = false;
      async = false;
    } else if (async) {
      if (response.getMinCommitTs() == 0) {
        async = false;
      } else {
        minCommitTs = LockResolver.maxUnsigned(minCommitTs, response.getMinCommitTs());
      }
    }
    return true;
  }

  private PrewriteRequest prewriteRequest(
      Context context, List<Mutation> some, List<Mutation> all) {
    PrewriteRequest.Builder request =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .addAllMutations(some)
            .setPrimaryLock(primary)
            .setStartVersion(startTs)
            .setLockTtl(options.lockTtlMillis())
            .setTxnSize(all.size())
            .setForUpdateTs(held.forUpdateTs())
            .setMinCommitTs(LockResolver.maxUnsigned(minCommitTs, startTs + 1))
            .setUseAsyncCommit(async)
            .setTryOnePc(onePc);
    if (async && holdsPrimary(some)) {
      for (Mutation mutation : all) {
        if (!isPrimary(mutation)) {
          request.addSecondaries(mutation.getKey());
        }
      }
    }
    if (held.forUpdateTs() != 0) {
      for (Mutation mutation : some) {
        request.addPessimisticActions(
            held.keys().contains(mutation.getKey())
                ? PrewriteRequest.PessimisticAction.DO_PESSIMISTIC_CHECK
                : PrewriteRequest.PessimisticAction.DO_CONSTRAINT_CHECK);
      }
    }
    return request.build();
  }

  /** The commit point of 2PC. */
  private long commitPrimary() {
    Backoff backoff = requests.backoff(LIMIT_MILLIS);
    try {
      while (true) {
        long commitTs = PdClient.await(pd.tso());
        CommitResponse response =
            requests
                .send(
                    primary.toByteArray(),
                    Rpc.COMMIT,
                    context ->
                        commitRequest(context, CommitRole.Primary, commitTs)
                            .addKeys(primary)
                            .build(),
                    backoff)
                .value();
        if (!response.getError().hasCommitTsExpired()) {
          KeyErrors.check(response.getError());
          return response.getCommitVersion() == 0 ? commitTs : response.getCommitVersion();
        }
      }
    } finally {
      inDoubt |= backoff.undetermined();
    }
  }

  private CommitRequest.Builder commitRequest(Context context, CommitRole role, long commitTs) {
    return CommitRequest.newBuilder()
        .setContext(context)
        .setStartVersion(startTs)
        .setCommitVersion(commitTs)
        .setCommitRole(role)
        .setPrimaryKey(primary)
        .setUseAsyncCommit(async);
  }

  /** Best effort: the transaction is committed, and readers resolve any lock that is left. */
  private void commitSecondaries(List<Mutation> mutations, long commitTs) {
    try {
      requests.sendToEach(
          mutations.stream().filter(m -> async || !isPrimary(m)).map(Mutation::getKey).toList(),
          Rpc.COMMIT,
          (context, keys) ->
              commitRequest(context, CommitRole.Secondary, commitTs).addAllKeys(keys).build(),
          (_, response) -> {
            KeyErrors.check(response.getError());
            return true;
          },
          requests.backoff(LIMIT_MILLIS));
    } catch (RutileException e) {
      LOG.atWarn()
          .setCause(e)
          .addKeyValue("start_ts", startTs)
          .addKeyValue("commit_ts", commitTs)
          .log("failed to commit secondary keys; readers will resolve their locks");
    }
  }

  /** Rolls back if the transaction cannot have committed, and returns what to report. */
  private RutileException abort(List<Mutation> mutations, RutileException failure) {
    KvException.Kind kind = failure instanceof KvException known ? known.kind() : null;
    // With these a store states that a key is not committed and never will be.
    boolean refused = kind == KvException.Kind.CONFLICT || kind == KvException.Kind.ALREADY_EXISTS;
    if (inDoubt && !refused) {
      return kind == KvException.Kind.UNDETERMINED
          ? failure
          : new KvException(
              KvException.Kind.UNDETERMINED,
              "commit result is undetermined: " + failure.getMessage(),
              failure);
    }
    RutileException reported = notCommitted(failure);
    try {
      rollBack(mutations);
    } catch (RutileException e) {
      reported.addSuppressed(e); // Others roll the locks back once their TTL has passed.
    }
    return reported;
  }

  /** A request that cannot commit the transaction leaves no doubt, even if it went unanswered. */
  static RutileException notCommitted(RutileException failure) {
    return failure instanceof KvException known && known.kind() == KvException.Kind.UNDETERMINED
        ? new KvException(
            KvException.Kind.TIMEOUT,
            "transaction was not committed: " + failure.getMessage(),
            failure)
        : failure;
  }

  private void rollBack(List<Mutation> mutations) {
    requests.sendToEach(
        mutations.stream().map(Mutation::getKey).toList(),
        Rpc.BATCH_ROLLBACK,
        (context, keys) ->
            BatchRollbackRequest.newBuilder()
                .setContext(context)
                .setStartVersion(startTs)
                .addAllKeys(keys)
                .build(),
        (_, response) -> {
          KeyErrors.check(response.getError());
          return true;
        },
        requests.backoff(CLEANUP_LIMIT_MILLIS));
  }

  private boolean holdsPrimary(List<Mutation> mutations) {
    return mutations.stream().anyMatch(this::isPrimary);
  }

  private boolean isPrimary(Mutation mutation) {
    return mutation.getKey().equals(primary);
  }
}
