package io.rutile.txn.command;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.txn.command.action.Locks;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.RollbackAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.CommitRecord;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;

/**
 * Checks whether the secondaries of an async commit are all locked, in which case it is committed.
 * If one is neither locked nor committed, a rollback record keeps it from being locked later, which
 * rolls the transaction back.
 */
public final class CheckSecondaryLocks extends Command<CheckSecondaryLocksResponse> {
  private final CheckSecondaryLocksRequest request;

  public CheckSecondaryLocks(CheckSecondaryLocksRequest request) {
    super("check_secondary_locks", request.getContext(), Requests.encode(request.getKeysList()));
    this.request = request;
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public WriteResult<CheckSecondaryLocksResponse> process(CommandEnv env) {
    long startTs = request.getStartVersion();
    Requests.checkStartTs(startTs);
    env.concurrency().updateMaxTs(startTs, Requests.needsExactTsCheck(context()));
    TxnChanges changes = new TxnChanges();
    CheckSecondaryLocksResponse.Builder response = CheckSecondaryLocksResponse.newBuilder();
    WriteResult.Builder<CheckSecondaryLocksResponse> result = WriteResult.builder();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (byte[] key : latchKeys()) {
        LockRecord record = reader.loadLock(key);
        Lock ownLock = Locks.ownedBy(record, startTs);
        if (ownLock != null && !ownLock.isPessimistic()) {
          response.addLocks(LockInfos.of(KeyCodec.decode(key), ownLock));
          continue;
        }
        CommitRecord commitRecord =
            RollbackAction.forbidPrewrite(changes, reader, key, startTs, record);
        response.clearLocks().setCommitTs(commitRecord.committedTs());
        result.status(startTs, commitRecord.committedTs());
        break;
      }
    }
    return result.changes(changes).build(response.build());
  }

  @Override
  public CheckSecondaryLocksResponse failure(TxnException exception) {
    return CheckSecondaryLocksResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public CheckSecondaryLocksResponse regionError(Error error) {
    return CheckSecondaryLocksResponse.newBuilder().setRegionError(error).build();
  }
}
