package io.rutile.txn.command;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.Lists;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest.ForUpdateTSConstraint;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.region.RegionErrors;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.command.action.PrewriteAction;
import io.rutile.txn.command.action.PrewriteBatch;
import io.rutile.txn.command.action.PrewriteLockWriter;
import io.rutile.txn.command.action.PrewriteLockWriter.CommitKind;
import io.rutile.txn.command.action.PrewriteMutation;
import io.rutile.txn.command.action.PrewriteTxn;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first phase of 2PC, optimistic or pessimistic: locks the transaction's keys with their new
 * values. Async commit also determines min_commit_ts here, and 1PC commits.
 *
 * <p>Either all keys of the request are locked or none, and all conflicting locks are reported
 * together. A retried request succeeds, even after the transaction has committed. As in TiKV, it
 * can still fail on a leading CheckNotExists key, which has no commit record to find.
 */
public final class Prewrite extends Command<PrewriteResponse> {
  /** Above this many mutations, checking for an empty range is cheaper than checking each key. */
  private static final int SKIP_CHECK_MUTATIONS = Threshold.of(12);

  private final PrewriteRequest request;

  public Prewrite(PrewriteRequest request) {
    super(
        "prewrite",
        request.getContext(),
        Requests.encodeKeys(request.getMutationsList()),
        Requests.valueBytes(request.getMutationsList()));
    this.request = request;
  }

  @Override
  public long batchStartTs() {
    return request.getStartVersion();
  }

  @Override
  public boolean mayRunInline() {
    return true;
  }

  @Override
  public WriteResult<PrewriteResponse> process(CommandEnv env) {
    List<PrewriteMutation> mutations = mutations();
    TxnChanges changes = new TxnChanges(env.recordOldValues(), env.memory());
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics(), latchKeys().size())) {
      PrewriteTxn txn = txn(env, shouldSkipConstraintCheck(reader, mutations));
      CommitKind kind = commitKind();
      if (kind != CommitKind.TWO_PHASES && !env.snapshot().maxTsSynced()) {
        throw RegionErrors.maxTimestampNotSynced();
      }
      PrewriteLockWriter writer = new PrewriteLockWriter(txn, changes, env.concurrency(), kind);
      PrewriteAction action = new PrewriteAction(txn, reader, env.concurrency(), writer);
      PrewriteBatch.Outcome outcome =
          new PrewriteBatch(txn, reader, changes, action, writer).run(mutations);
      return result(changes, writer, outcome);
    } catch (RuntimeException e) {
      changes.dropGuards();
      throw e;
    }
  }

  private WriteResult<PrewriteResponse> result(
      TxnChanges changes, PrewriteLockWriter writer, PrewriteBatch.Outcome outcome) {
    PrewriteResponse.Builder response = PrewriteResponse.newBuilder();
    if (!outcome.locked().isEmpty()) {
      changes.dropGuards();
      for (KeyError error : outcome.locked()) {
        response.addErrors(error);
      }
      return WriteResult.of(response.build());
    }
    WriteResult.Builder<PrewriteResponse> result = WriteResult.builder();
    switch (writer.kind()) {
      case TWO_PHASES -> {}
      case ASYNC -> response.setMinCommitTs(outcome.minCommitTs());
      case ONE_PHASE -> {
        writer.commitOnePhase(outcome.minCommitTs());
        response.setOnePcCommitTs(outcome.minCommitTs());
        if (request.getUseAsyncCommit()) {
          response.setMinCommitTs(outcome.minCommitTs());
        }
        result.flags(new WriteBatchData.Flags(true, false));
        result.status(request.getStartVersion(), outcome.minCommitTs());
      }
    }
    return result.changes(changes).build(response.build());
  }

  private CommitKind commitKind() {
    if (request.getTryOnePc()) {
      return CommitKind.ONE_PHASE;
    }
    return request.getUseAsyncCommit() ? CommitKind.ASYNC : CommitKind.TWO_PHASES;
  }

  /**
   * Returns the max_commit_ts, beyond which the transaction falls back to 2PC. If the client sets
   * none, the store does, because any read can raise max_ts into the future, and a commit above
   * such a max_ts would be invisible to its own client.
   */
  private long maxCommitTs(CommandEnv env) {
    return request.getMaxCommitTs() != 0 || commitKind() == CommitKind.TWO_PHASES
        ? request.getMaxCommitTs()
        : env.concurrency().tsoBound();
  }

  private PrewriteTxn txn(CommandEnv env, boolean skipConstraintCheck) {
    long startTs = request.getStartVersion();
    boolean pessimistic = request.getForUpdateTs() != 0;
    boolean retry =
        context().getIsRetryRequest() || (pessimistic && env.txnStatus().committedTs(startTs) != 0);
    return new PrewriteTxn(
        startTs,
        request.getPrimaryLock().toByteArray(),
        request.getForUpdateTs(),
        skipConstraintCheck,
        request.getLockTtl(),
        request.getTxnSize(),
        request.getMinCommitTs(),
        Lists.map(request.getSecondariesList(), ByteString::toByteArray),
        maxCommitTs(env),
        request.getAssertionLevel(),
        retry,
        context().getTxnSource(),
        skipConstraintCheck && !request.getSkipConstraintCheck(),
        0);
  }

  /**
   * Whether to skip the per-key conflict check. A large batch skips it if its whole range is empty.
   * Sorts the mutations to find the range.
   */
  private boolean shouldSkipConstraintCheck(MvccReader reader, List<PrewriteMutation> mutations) {
    if (request.getForUpdateTs() != 0 || request.getSkipConstraintCheck()) {
      return request.getSkipConstraintCheck();
    }
    if (mutations.size() <= SKIP_CHECK_MUTATIONS) {
      return false;
    }
    mutations.sort((a, b) -> Bytes.compare(a.encodedKey(), b.encodedKey()));
    return reader.isRangeUnwritten(
        mutations.getFirst().encodedKey(), mutations.getLast().encodedKey());
  }

  /**
   * Validates and converts the mutations. Pessimistic actions are ignored in optimistic
   * transactions, although clients send them there too.
   */
  private List<PrewriteMutation> mutations() {
    Requests.checkStartTs(request.getStartVersion());
    Requests.checkNotEmpty(request.getMutationsList(), "mutations");
    boolean pessimistic = request.getForUpdateTs() != 0;
    // The Rust client sends each region only its own mutations, but the actions for all mutations.
    if (pessimistic && request.getPessimisticActionsCount() < request.getMutationsCount()) {
      throw Requests.badRequest("fewer pessimistic_actions than mutations");
    }
    @Nullable Long[] expected = expectedForUpdateTs();
    List<PrewriteMutation> mutations = new ArrayList<>(latchKeys().size());
    for (int i = 0; i < latchKeys().size(); i++) {
      PessimisticAction action =
          pessimistic ? request.getPessimisticActions(i) : PessimisticAction.SKIP_PESSIMISTIC_CHECK;
      mutations.add(mutation(request.getMutations(i), latchKeys().get(i), action, expected[i]));
    }
    return mutations;
  }

  private @Nullable Long[] expectedForUpdateTs() {
    @Nullable Long[] expected = new Long[latchKeys().size()];
    for (ForUpdateTSConstraint constraint : request.getForUpdateTsConstraintsList()) {
      int index = constraint.getIndex();
      if (index < 0 || index >= expected.length) {
        throw Requests.badRequest(
            "for_update_ts constraint refers to a mutation index that is out of range");
      }
      expected[index] = constraint.getExpectedForUpdateTs();
    }
    return expected;
  }

  private PrewriteMutation mutation(
      Mutation mutation,
      byte[] encodedKey,
      PessimisticAction action,
      @Nullable Long expectedForUpdateTs) {
    Op op = mutation.getOp();
    boolean pessimistic = request.getForUpdateTs() != 0;
    if (op == Op.CheckNotExists && pessimistic) {
      throw Requests.badRequest("CheckNotExists is not allowed in a pessimistic transaction");
    }
    if (op == Op.SharedLock && (!pessimistic || commitKind() != CommitKind.TWO_PHASES)) {
      throw Requests.badRequest(
          "SharedLock requires a pessimistic transaction with two-phase commit");
    }
    if (action == PessimisticAction.UNRECOGNIZED) {
      throw Requests.badRequest("unknown pessimistic action");
    }
    return new PrewriteMutation(
        lockType(op),
        mutation.getKey().toByteArray(),
        encodedKey,
        mutation.getValue().toByteArray(),
        op == Op.Insert || op == Op.CheckNotExists,
        op == Op.SharedLock,
        mutation.getAssertion(),
        action,
        expectedForUpdateTs);
  }

  /** The lock type for a mutation; null for CheckNotExists. */
  static @Nullable LockType lockType(Op op) {
    return switch (op) {
      case Put, Insert -> LockType.PUT;
      case Del -> LockType.DELETE;
      case Lock, SharedLock -> LockType.LOCK;
      case CheckNotExists -> null;
      case Rollback, PessimisticLock, SharedPessimisticLock, UNRECOGNIZED ->
          throw Requests.badRequest("mutation op " + op + " cannot be prewritten");
    };
  }

  @Override
  public PrewriteResponse failure(TxnException exception) {
    return PrewriteResponse.newBuilder().addErrors(KeyErrors.of(exception)).build();
  }

  @Override
  public PrewriteResponse regionError(Error error) {
    return PrewriteResponse.newBuilder().setRegionError(error).build();
  }
}
