package io.rutile.txn.command;

import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.txn.command.action.Locks;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Releases the pessimistic locks of a failed statement, without writing a rollback record.
 * Prewritten locks, and locks that a later statement acquired with a larger for_update_ts, are
 * kept.
 */
public final class PessimisticRollback extends Command<PessimisticRollbackResponse> {
  private final PessimisticRollbackRequest request;
  private final @Nullable PessimisticRollbackScan nextScan;

  PessimisticRollback(
      PessimisticRollbackRequest request,
      List<byte[]> encodedKeys,
      @Nullable PessimisticRollbackScan nextScan) {
    super("pessimistic_rollback", request.getContext(), encodedKeys);
    this.request = request;
    this.nextScan = nextScan;
  }

  /** A request without keys covers all matching locks in the region, or in its scope. */
  public static Command<PessimisticRollbackResponse> of(PessimisticRollbackRequest request) {
    return request.getKeysCount() == 0
        ? new PessimisticRollbackScan(request)
        : new PessimisticRollback(request, Requests.encode(request.getKeysList()), null);
  }

  /** Whether the request covers this lock. */
  static boolean matches(PessimisticRollbackRequest request, Lock lock) {
    return lock.isPessimistic()
        && lock.startTs() == request.getStartVersion()
        && Long.compareUnsigned(lock.forUpdateTs(), request.getForUpdateTs()) <= 0;
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public boolean mayRunInline() {
    return true;
  }

  @Override
  public WriteResult<PessimisticRollbackResponse> process(CommandEnv env) {
    Requests.checkStartTs(request.getStartVersion());
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (byte[] key : latchKeys()) {
        LockRecord record = reader.loadLock(key);
        Lock ownLock = Locks.ownedBy(record, request.getStartVersion());
        if (record != null && ownLock != null && matches(request, ownLock)) {
          changes.unlock(key, record, ownLock, 0);
        }
      }
    }
    WriteResult.Builder<PessimisticRollbackResponse> result = WriteResult.builder();
    if (nextScan != null) {
      result.next(nextScan);
    }
    return result.changes(changes).build(PessimisticRollbackResponse.getDefaultInstance());
  }

  @Override
  public PessimisticRollbackResponse failure(TxnException exception) {
    return PessimisticRollbackResponse.newBuilder().addErrors(KeyErrors.of(exception)).build();
  }

  @Override
  public PessimisticRollbackResponse regionError(Error error) {
    return PessimisticRollbackResponse.newBuilder().setRegionError(error).build();
  }
}
