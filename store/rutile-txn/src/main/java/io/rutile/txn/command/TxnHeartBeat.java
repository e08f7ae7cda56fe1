package io.rutile.txn.command;

import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.LockInfos;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockRecord;
import io.rutile.txn.record.SharedLocks;
import java.util.List;

/**
 * Extends the TTL of a transaction's primary lock, and raises the min_commit_ts of a pipelined
 * transaction. Neither ever decreases.
 */
public final class TxnHeartBeat extends Command<TxnHeartBeatResponse> {
  private final TxnHeartBeatRequest request;
  private final byte[] encodedKey;

  public TxnHeartBeat(TxnHeartBeatRequest request) {
    super(
        "txn_heart_beat", request.getContext(), Requests.encode(List.of(request.getPrimaryLock())));
    this.request = request;
    this.encodedKey = latchKeys().getFirst();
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
  public WriteResult<TxnHeartBeatResponse> process(CommandEnv env) {
    Requests.checkStartTs(request.getStartVersion());
    byte[] rawKey = request.getPrimaryLock().toByteArray();
    LockRecord record;
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      record = reader.loadLock(encodedKey);
    }
    if (record instanceof SharedLocks shared && shared.member(request.getStartVersion()) != null) {
      throw new TxnError.PrimaryMismatch(LockInfos.of(rawKey, shared)).exception();
    }
    if (!(record instanceof Lock lock) || lock.startTs() != request.getStartVersion()) {
      throw new TxnError.TxnNotFound(request.getStartVersion(), rawKey).exception();
    }
    TxnChanges changes = new TxnChanges();
    Lock extended = extend(lock);
    if (!extended.equals(lock)) {
      changes.putLock(encodedKey, extended);
    }
    return WriteResult.<TxnHeartBeatResponse>builder()
        .changes(changes)
        .build(TxnHeartBeatResponse.newBuilder().setLockTtl(extended.ttl()).build());
  }

  private Lock extend(Lock lock) {
    Lock.Builder changed = lock.toBuilder();
    if (Long.compareUnsigned(request.getAdviseLockTtl(), lock.ttl()) > 0) {
      changed.ttl(request.getAdviseLockTtl());
    }
    if (!lock.useAsyncCommit()
        && lock.generation() > 0
        && Long.compareUnsigned(request.getMinCommitTs(), lock.minCommitTs()) > 0) {
      changed.minCommitTs(request.getMinCommitTs());
    }
    return changed.build();
  }

  @Override
  public TxnHeartBeatResponse failure(TxnException exception) {
    return TxnHeartBeatResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public TxnHeartBeatResponse regionError(Error error) {
    return TxnHeartBeatResponse.newBuilder().setRegionError(error).build();
  }
}
