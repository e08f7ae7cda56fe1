package io.rutile.txn.command;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.txn.command.action.CleanupAction;
import io.rutile.txn.command.action.CommitAction;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;

/** Commits or rolls back the given keys of a transaction whose status is known. */
public final class ResolveLockLite extends Command<ResolveLockResponse> {
  private final ResolveLockRequest request;

  public ResolveLockLite(ResolveLockRequest request) {
    super("resolve_lock_lite", request.getContext(), Requests.encode(request.getKeysList()));
    this.request = request;
  }

  @Override
  public boolean isSystem() {
    return true;
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public WriteResult<ResolveLockResponse> process(CommandEnv env) {
    long startTs = request.getStartVersion();
    long commitTs = request.getCommitVersion();
    Requests.checkStartTs(startTs);
    if (commitTs != 0) {
      Requests.checkCommitTs(startTs, commitTs);
    }
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (byte[] key : latchKeys()) {
        if (commitTs != 0) {
          CommitAction.commit(changes, reader, key, reader.loadLock(key), startTs, commitTs);
        } else {
          CleanupAction.cleanUp(
              changes, reader, key, reader.loadLock(key), startTs, TimeStamp.ZERO, false);
        }
      }
    }
    return WriteResult.<ResolveLockResponse>builder()
        .changes(changes)
        .status(startTs, commitTs)
        .build(ResolveLockResponse.getDefaultInstance());
  }

  @Override
  public ResolveLockResponse failure(TxnException exception) {
    return ResolveLockResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public ResolveLockResponse regionError(Error error) {
    return ResolveLockResponse.newBuilder().setRegionError(error).build();
  }
}
