package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.TxnInfo;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.KeyLock;
import io.rutile.txn.mvcc.LockScanner;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The read phase of ResolveLock: finds the next batch of the region's locks that belong to the
 * request's transactions, and passes them to {@link ResolveLock}, which resumes the scan
 * afterwards. Holds no latches.
 */
public final class ResolveLockScan extends Command<ResolveLockResponse> {

  private final ResolveLockRequest request;
  private final Map<Long, Long> commitTsByStartTs;
  private final byte[] fromKey;

  /** Starts a request at the beginning of the region. */
  public ResolveLockScan(ResolveLockRequest request) {
    this(request, txnStatuses(request), Bytes.EMPTY);
  }

  ResolveLockScan(ResolveLockRequest request, Map<Long, Long> txnStatuses, byte[] fromKey) {
    super("resolve_lock", request.getContext(), List.of());
    this.request = request;
    this.commitTsByStartTs = txnStatuses;
    this.fromKey = fromKey;
  }

  private static Map<Long, Long> txnStatuses(ResolveLockRequest request) {
    Map<Long, Long> txnStatuses = new HashMap<>();
    for (TxnInfo txn : request.getTxnInfosList()) {
      txnStatuses.put(txn.getTxn(), txn.getStatus());
    }
    if (request.getTxnInfosCount() == 0) {
      txnStatuses.put(request.getStartVersion(), request.getCommitVersion());
    }
    return txnStatuses;
  }

  @Override
  public boolean isSystem() {
    return true;
  }

  @Override
  public WriteResult<ResolveLockResponse> process(CommandEnv env) {
    commitTsByStartTs.forEach((startTs, commitTs) -> {
      Requests.checkStartTs(startTs);
      if (commitTs != 0) {
        Requests.checkCommitTs(startTs, commitTs);
      }
    });
    LockScanner.Batch batch =
        ScopedLocks.of(request.hasScope(), request.getScope())
            .next(env, fromKey, this::isRequested);
    List<KeyLock> locks = batch.locks();
    ResolveLockResponse response = ResolveLockResponse.getDefaultInstance();
    if (locks.isEmpty()) {
      return WriteResult.of(response);
    }
    List<byte[]> keys = locks.stream().map(KeyLock::encodedKey).toList();
    return WriteResult.<ResolveLockResponse>builder()
        .next(new ResolveLock(request, commitTsByStartTs, keys))
        .build(response);
  }

  private boolean isRequested(LockRecord record) {
    return switch (record) {
      case Lock lock -> commitTsByStartTs.containsKey(lock.startTs());
      case SharedLocks shared -> shared.members().stream().anyMatch(this::isRequested);
    };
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
