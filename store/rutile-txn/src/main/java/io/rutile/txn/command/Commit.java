package io.rutile.txn.command;

import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.CommitRole;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.txn.command.action.CommitAction;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccInfos;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.request.RequestMemory;
import org.jspecify.annotations.Nullable;

/**
 * The second phase of 2PC: turns a transaction's locks into commit records. The first key that
 * cannot be committed fails the whole request. Keys that are already committed succeed.
 */
public final class Commit extends Command<CommitResponse> {
  private static final int MAX_DEBUG_INFO_BYTES = 1 << 20;

  private final CommitRequest request;

  public Commit(CommitRequest request) {
    super("commit", request.getContext(), Requests.encode(request.getKeysList()));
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
  public boolean mayRunInline() {
    return true;
  }

  @Override
  public WriteResult<CommitResponse> process(CommandEnv env) {
    long startTs = request.getStartVersion();
    long commitTs = request.getCommitVersion();
    Requests.checkStartTs(startTs);
    Requests.checkCommitTs(startTs, commitTs);
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      for (byte[] key : latchKeys()) {
        try {
          CommitAction.commit(changes, reader, key, reader.loadLock(key), startTs, commitTs);
        } catch (TxnException e) {
          throw withDebugInfo(e, env, key);
        }
      }
    }
    return WriteResult.<CommitResponse>builder()
        .changes(changes)
        .status(startTs, commitTs)
        .build(CommitResponse.newBuilder().setCommitVersion(commitTs).build());
  }

  /** A secondary's lock should never be missing, so attach the key's MVCC records for debugging. */
  private TxnException withDebugInfo(TxnException e, CommandEnv env, byte[] key) {
    boolean secondary = request.getCommitRole() == CommitRole.Secondary;
    if (secondary && e.error() instanceof TxnError.TxnLockNotFound notFound) {
      return new TxnError.TxnLockNotFound(
              notFound.startTs(), notFound.commitTs(), notFound.key(), debugInfo(env, key))
          .exception();
    }
    return e;
  }

  /** Returns the key's MVCC records, or null if they are too large to attach to an error. */
  private static @Nullable MvccInfo debugInfo(CommandEnv env, byte[] key) {
    RequestMemory memory = new RequestMemory(new MemoryQuota(MAX_DEBUG_INFO_BYTES));
    try {
      return MvccInfos.of(env.snapshot(), key, env.statistics(), memory);
    } catch (TxnException e) {
      return null;
    }
  }

  @Override
  public CommitResponse failure(TxnException exception) {
    return CommitResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public CommitResponse regionError(Error error) {
    return CommitResponse.newBuilder().setRegionError(error).build();
  }
}
