package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.txn.command.action.CleanupAction;
import io.rutile.txn.command.action.CommitAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import java.util.List;
import java.util.Map;

/**
 * Resolves the locks that {@link ResolveLockScan} found, up to a write size limit, and then resumes
 * the scan. The locks are read again under their latches, since some may be gone.
 */
public final class ResolveLock extends Command<ResolveLockResponse> {
  /** The size at which a write batch ends. */
  static final int MAX_WRITE_BYTES = Threshold.of(32 * 1024);

  private final ResolveLockRequest request;
  private final Map<Long, Long> commitTsByStartTs;

  ResolveLock(
      ResolveLockRequest request, Map<Long, Long> commitTsByStartTs, List<byte[]> encodedKeys) {
    super("resolve_lock", request.getContext(), encodedKeys);
    this.request = request;
    this.commitTsByStartTs = commitTsByStartTs;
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
    TxnChanges changes = new TxnChanges();
    WriteResult.Builder<ResolveLockResponse> result = WriteResult.builder();
    byte[] last = latchKeys().getLast();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (byte[] key : latchKeys()) {
        resolve(changes, reader, key, result);
        if (changes.sizeBytes() >= MAX_WRITE_BYTES) {
          last = key;
          break;
        }
      }
    }
    byte[] resumeKey = Bytes.next(last);
    return result
        .changes(changes)
        .next(new ResolveLockScan(request, commitTsByStartTs, resumeKey))
        .build(ResolveLockResponse.getDefaultInstance());
  }

  private void resolve(
      TxnChanges changes,
      MvccReader reader,
      byte[] key,
      WriteResult.Builder<ResolveLockResponse> result) {
    LockRecord record = reader.loadLock(key);
    switch (record) {
      case null -> {}
      case Lock lock -> {
        if (resolve(changes, reader, key, lock, lock)) {
          recordStatus(result, lock);
        }
      }
      case SharedLocks shared -> {
        SharedLocks remaining = shared;
        for (Lock member : shared.members()) {
          if (resolve(changes, reader, key, remaining, member)) {
            remaining = remaining.without(member.startTs());
            recordStatus(result, member);
          }
        }
      }
    }
  }

  /**
   * Records a transaction's status only after one of its locks was resolved, since the status in
   * the request may be wrong.
   */
  private void recordStatus(WriteResult.Builder<ResolveLockResponse> result, Lock resolved) {
    result.status(resolved.startTs(), commitTsByStartTs.getOrDefault(resolved.startTs(), 0L));
  }

  private boolean resolve(
      TxnChanges changes, MvccReader reader, byte[] key, LockRecord record, Lock ownLock) {
    Long commitTs = commitTsByStartTs.get(ownLock.startTs());
    if (commitTs == null) {
      return false;
    }
    if (commitTs != 0) {
      CommitAction.commit(changes, reader, key, record, ownLock.startTs(), commitTs);
    } else {
      CleanupAction.cleanUp(changes, reader, key, record, ownLock.startTs(), TimeStamp.ZERO, false);
    }
    return true;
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
