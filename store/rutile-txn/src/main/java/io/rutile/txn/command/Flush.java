package io.rutile.txn.command;

import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest.PessimisticAction;
import io.rutile.txn.command.action.PrewriteAction;
import io.rutile.txn.command.action.PrewriteBatch;
import io.rutile.txn.command.action.PrewriteLockWriter;
import io.rutile.txn.command.action.PrewriteLockWriter.CommitKind;
import io.rutile.txn.command.action.PrewriteMutation;
import io.rutile.txn.command.action.PrewriteTxn;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import java.util.ArrayList;
import java.util.List;

/**
 * Flushes part of a pipelined transaction's buffer: a prewrite that may be repeated with newer
 * values. For each key, the higher generation wins, regardless of arrival order. Keys that are
 * locked by others are reported and the rest are written; the client then resolves the locks and
 * repeats the flush.
 */
public final class Flush extends Command<FlushResponse> {
  /**
   * The txn_size of a pipelined transaction: the unsigned maximum, which keeps clients from
   * resolving its locks key by key.
   */
  private static final long MAX_TXN_SIZE = -1L;

  private final FlushRequest request;

  public Flush(FlushRequest request) {
    super(
        "flush",
        request.getContext(),
        Requests.encodeKeys(request.getMutationsList()),
        Requests.valueBytes(request.getMutationsList()));
    this.request = request;
  }

  @Override
  public long batchStartTs() {
    return request.getStartTs();
  }

  @Override
  public WriteResult<FlushResponse> process(CommandEnv env) {
    List<PrewriteMutation> mutations = mutations();
    PrewriteTxn txn = txn();
    TxnChanges changes = new TxnChanges(env.recordOldValues(), env.memory());
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics(), latchKeys().size())) {
      PrewriteLockWriter writer =
          new PrewriteLockWriter(txn, changes, env.concurrency(), CommitKind.TWO_PHASES);
      PrewriteAction action = new PrewriteAction(txn, reader, env.concurrency(), writer);
      PrewriteBatch.Outcome outcome =
          new PrewriteBatch(txn, reader, changes, action, writer).run(mutations);
      return WriteResult.<FlushResponse>builder()
          .changes(changes)
          .build(FlushResponse.newBuilder().addAllErrors(outcome.locked()).build());
    }
  }

  private PrewriteTxn txn() {
    long startTs = request.getStartTs();
    long minCommitTs =
        Long.compareUnsigned(request.getMinCommitTs(), startTs + 1) > 0
            ? request.getMinCommitTs()
            : startTs + 1;
    return new PrewriteTxn(
        startTs,
        request.getPrimaryKey().toByteArray(),
        0,
        false,
        request.getLockTtl(),
        MAX_TXN_SIZE,
        minCommitTs,
        List.of(),
        0,
        request.getAssertionLevel(),
        context().getIsRetryRequest(),
        context().getTxnSource(),
        false,
        request.getGeneration());
  }

  private List<PrewriteMutation> mutations() {
    Requests.checkStartTs(request.getStartTs());
    Requests.checkNotEmpty(request.getMutationsList(), "mutations");
    if (request.getGeneration() == 0) {
      throw new TxnError.InvalidGeneration(request.getStartTs()).exception();
    }
    List<PrewriteMutation> mutations = new ArrayList<>(latchKeys().size());
    for (int i = 0; i < latchKeys().size(); i++) {
      Mutation mutation = request.getMutations(i);
      Op op = mutation.getOp();
      if (op == Op.SharedLock) {
        throw Requests.badRequest("SharedLock cannot be flushed");
      }
      mutations.add(
          new PrewriteMutation(
              Prewrite.lockType(op),
              mutation.getKey().toByteArray(),
              latchKeys().get(i),
              mutation.getValue().toByteArray(),
              op == Op.Insert || op == Op.CheckNotExists,
              false,
              mutation.getAssertion(),
              PessimisticAction.SKIP_PESSIMISTIC_CHECK,
              null));
    }
    return mutations;
  }

  @Override
  public FlushResponse failure(TxnException exception) {
    return FlushResponse.newBuilder().addErrors(KeyErrors.of(exception)).build();
  }

  @Override
  public FlushResponse regionError(Error error) {
    return FlushResponse.newBuilder().setRegionError(error).build();
  }
}
