package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.RollbackAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.KeyLock;
import io.rutile.txn.mvcc.LockScanner;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import java.util.List;

/**
 * The second step of preparing a flashback, once the region rejects other writes: rolls back all
 * other transactions' locks in the range, batch by batch, and continues with {@link
 * FlashbackPrepare}. Needs no latches.
 */
public final class FlashbackRollbackLocks extends Command<PrepareFlashbackToVersionResponse> {
  static final WriteBatchData.Flags FLAGS = new WriteBatchData.Flags(false, true);

  private final PrepareFlashbackToVersionRequest request;
  private final byte[] from;
  private final byte[] end;

  public FlashbackRollbackLocks(PrepareFlashbackToVersionRequest request) {
    this(request, KeyCodec.encodeBound(request.getStartKey().toByteArray()));
  }

  private FlashbackRollbackLocks(PrepareFlashbackToVersionRequest request, byte[] from) {
    super("flashback_to_version_rollback_lock", request.getContext(), List.of());
    this.request = request;
    this.from = from;
    this.end = KeyCodec.encodeBound(request.getEndKey().toByteArray());
  }

  /**
   * Validates the request before the region enters the flashback state.
   *
   * @throws TxnException if it is invalid
   */
  public void validate() {
    Requests.checkStartTs(request.getStartTs());
    if (Long.compareUnsigned(request.getVersion(), request.getStartTs()) >= 0) {
      throw Requests.badRequest("flashback version must be less than start_ts");
    }
  }

  @Override
  public boolean isFlashback() {
    return true;
  }

  @Override
  public WriteResult<PrepareFlashbackToVersionResponse> process(CommandEnv env) {
    validate();
    LockScanner.Batch batch = new LockScanner.Batch();
    LockScanner.scan(env.snapshot(), from, end, this::belongsToOtherTxn, batch, env.statistics());
    List<KeyLock> locks = batch.locks();
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (KeyLock lock : locks) {
        rollBack(changes, reader, lock);
      }
    }
    Command<PrepareFlashbackToVersionResponse> next =
        batch.isFull()
            ? new FlashbackRollbackLocks(request, Bytes.next(locks.getLast().encodedKey()))
            : new FlashbackPrepare(request);
    return WriteResult.<PrepareFlashbackToVersionResponse>builder()
        .changes(changes)
        .flags(FLAGS)
        .next(next)
        .build(PrepareFlashbackToVersionResponse.getDefaultInstance());
  }

  private boolean belongsToOtherTxn(LockRecord record) {
    return !(record instanceof Lock lock && lock.startTs() == request.getStartTs());
  }

  private static void rollBack(TxnChanges changes, MvccReader reader, KeyLock keyLock) {
    switch (keyLock.lock()) {
      case Lock lock ->
          RollbackAction.rollBackLock(changes, reader, keyLock.encodedKey(), lock, lock, false);
      case SharedLocks shared -> {
        SharedLocks remaining = shared;
        for (Lock member : shared.members()) {
          RollbackAction.rollBackLock(
              changes, reader, keyLock.encodedKey(), remaining, member, false);
          remaining = remaining.without(member.startTs());
        }
      }
    }
  }

  @Override
  public PrepareFlashbackToVersionResponse failure(TxnException exception) {
    return PrepareFlashbackToVersionResponse.newBuilder()
        .setError(exception.error().text())
        .build();
  }

  @Override
  public PrepareFlashbackToVersionResponse regionError(Error error) {
    return PrepareFlashbackToVersionResponse.newBuilder().setRegionError(error).build();
  }
}
