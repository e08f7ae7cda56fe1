package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.KeyLock;
import io.rutile.txn.mvcc.LockScanner;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import java.util.List;

/**
 * The read phase of a {@link PessimisticRollback} without keys: finds the next batch of matching
 * locks in the region, in memory or in the lock CF. Holds no latches.
 */
public final class PessimisticRollbackScan extends Command<PessimisticRollbackResponse> {

  private final PessimisticRollbackRequest request;
  private final byte[] fromKey;

  PessimisticRollbackScan(PessimisticRollbackRequest request) {
    this(request, Bytes.EMPTY);
  }

  private PessimisticRollbackScan(PessimisticRollbackRequest request, byte[] fromKey) {
    super("pessimistic_rollback_read_phase", request.getContext(), List.of());
    this.request = request;
    this.fromKey = fromKey;
  }

  @Override
  public WriteResult<PessimisticRollbackResponse> process(CommandEnv env) {
    Requests.checkStartTs(request.getStartVersion());
    LockScanner.Batch batch =
        ScopedLocks.of(request.hasScope(), request.getScope()).next(env, fromKey, this::matches);
    WriteResult.Builder<PessimisticRollbackResponse> result = WriteResult.builder();
    if (!batch.locks().isEmpty()) {
      List<byte[]> keys = batch.locks().stream().map(KeyLock::encodedKey).toList();
      PessimisticRollbackScan nextScan =
          batch.isFull() ? new PessimisticRollbackScan(request, Bytes.next(keys.getLast())) : null;
      result.next(new PessimisticRollback(request, keys, nextScan));
    }
    return result.build(PessimisticRollbackResponse.getDefaultInstance());
  }

  private boolean matches(LockRecord record) {
    return switch (record) {
      case Lock lock -> PessimisticRollback.matches(request, lock);
      case SharedLocks shared -> shared.members().stream().anyMatch(this::matches);
    };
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
