package io.rutile.txn.command;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.txn.command.action.CleanupAction;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;

/** Rolls back a transaction on the given keys, at its own client's request. */
public final class BatchRollback extends Command<BatchRollbackResponse> {
  private final BatchRollbackRequest request;

  public BatchRollback(BatchRollbackRequest request) {
    super("rollback", request.getContext(), Requests.encode(request.getKeysList()));
    this.request = request;
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public long batchStartTs() {
    return request.getStartVersion();
  }

  @Override
  public WriteResult<BatchRollbackResponse> process(CommandEnv env) {
    long startTs = request.getStartVersion();
    Requests.checkStartTs(startTs);
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics(), latchKeys().size())) {
      for (byte[] key : latchKeys()) {
        CleanupAction.cleanUp(
            changes, reader, key, reader.loadLock(key), startTs, TimeStamp.ZERO, false);
      }
    }
    return WriteResult.<BatchRollbackResponse>builder()
        .changes(changes)
        .build(BatchRollbackResponse.getDefaultInstance());
  }

  @Override
  public BatchRollbackResponse failure(TxnException exception) {
    return BatchRollbackResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public BatchRollbackResponse regionError(Error error) {
    return BatchRollbackResponse.newBuilder().setRegionError(error).build();
  }
}
