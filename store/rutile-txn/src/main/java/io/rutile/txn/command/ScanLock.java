package io.rutile.txn.command;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.region.ReadGuard;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.KeyLock;
import io.rutile.txn.mvcc.LockScanner;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;

/**
 * Lists the locks in a range with a start_ts at or below max_version, so that they can be resolved
 * before GC. Always runs on the leader. Each qualifying member of a shared lock counts as one lock.
 */
public final class ScanLock implements ReadCommand<ScanLockResponse> {
  /** The heap overhead of one listed lock. */
  private static final int LOCK_INFO_BYTES = 256;

  private final ScanLockRequest request;
  private final byte[] start;
  private final byte[] end;

  public ScanLock(ScanLockRequest request) {
    this.request = request;
    this.start = KeyCodec.encodeBound(request.getStartKey().toByteArray());
    this.end = KeyCodec.encodeBound(request.getEndKey().toByteArray());
  }

  @Override
  public String tag() {
    return "scan_lock";
  }

  @Override
  public Context context() {
    return request.getContext();
  }

  @Override
  public boolean dependsOnVersions() {
    return false;
  }

  @Override
  public long readTs() {
    return request.getMaxVersion();
  }

  @Override
  public boolean needsPessimisticLocks() {
    return true;
  }

  @Override
  public ReadGuard guard() {
    return ReadGuard.LEADER;
  }

  @Override
  public void beforeSnapshot(ConcurrencyManager concurrency) {
    concurrency.updateMaxTs(request.getMaxVersion(), Requests.needsExactTsCheck(context()));
    concurrency.checkRange(
        start,
        end,
        (key, lock) -> {
          if (isAtOrBelowMaxVersion(lock)) {
            throw new TxnError.KeyIsLocked(LockInfos.of(KeyCodec.decode(key), lock)).exception();
          }
        });
  }

  private boolean isAtOrBelowMaxVersion(Lock lock) {
    return Long.compareUnsigned(lock.startTs(), request.getMaxVersion()) <= 0;
  }

  private boolean matches(LockRecord record) {
    return switch (record) {
      case Lock lock -> isAtOrBelowMaxVersion(lock);
      case SharedLocks shared -> shared.members().stream().anyMatch(this::isAtOrBelowMaxVersion);
    };
  }

  @Override
  public ScanLockResponse read(ReadEnv env) {
    int limit = request.getLimit() <= 0 ? Integer.MAX_VALUE : request.getLimit();
    ScanLockResponse.Builder response = ScanLockResponse.newBuilder();
    int[] remaining = {limit};
    LockScanner.Visitor collector =
        (keyLock, bytes) -> {
          LockRecord reported = truncate(keyLock.lock(), remaining[0]);
          int lockCount = reported instanceof SharedLocks shared ? shared.members().size() : 1;
          env.memory().reserve(bytes + (long) lockCount * LOCK_INFO_BYTES);
          response.addLocks(info(keyLock, reported));
          remaining[0] -= lockCount;
          return remaining[0] > 0;
        };
    LockScanner.scan(env.snapshot(), start, end, this::matches, collector, env.statistics());
    return response.setExecDetailsV2(env.execDetails()).build();
  }

  private static LockInfo info(KeyLock keyLock, LockRecord reported) {
    return LockInfos.of(KeyCodec.decode(keyLock.encodedKey()), reported);
  }

  private LockRecord truncate(LockRecord record, int limit) {
    return switch (record) {
      case Lock lock -> lock;
      case SharedLocks shared ->
          new SharedLocks(
              shared.shrinkOnly(),
              shared.members().stream().filter(this::isAtOrBelowMaxVersion).limit(limit).toList());
    };
  }

  @Override
  public ScanLockResponse failure(TxnException exception) {
    return ScanLockResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public ScanLockResponse regionError(Error error) {
    return ScanLockResponse.newBuilder().setRegionError(error).build();
  }
}
