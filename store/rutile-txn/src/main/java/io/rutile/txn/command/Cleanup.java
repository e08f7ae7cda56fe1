package io.rutile.txn.command;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CleanupResponse;
import io.rutile.txn.command.action.CleanupAction;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import java.util.List;

/**
 * Rolls back a transaction at its primary key once the lock has expired; used by older clients. A
 * committed transaction is reported with its commit_ts, and without an error.
 */
public final class Cleanup extends Command<CleanupResponse> {
  private final CleanupRequest request;
  private final byte[] encodedKey;

  public Cleanup(CleanupRequest request) {
    super("cleanup", request.getContext(), Requests.encode(List.of(request.getKey())));
    this.request = request;
    this.encodedKey = latchKeys().getFirst();
  }

  @Override
  public boolean isAllowedOnAlmostFullDisk() {
    return true;
  }

  @Override
  public WriteResult<CleanupResponse> process(CommandEnv env) {
    long startTs = request.getStartVersion();
    Requests.checkStartTs(startTs);
    // Prevents a later commit at or below start_ts.
    env.concurrency().updateMaxTs(startTs, Requests.needsExactTsCheck(context()));
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      CleanupAction.cleanUp(
          changes,
          reader,
          encodedKey,
          reader.loadLock(encodedKey),
          startTs,
          request.getCurrentTs(),
          true);
    } catch (TxnException e) {
      if (e.error() instanceof TxnError.Committed committed) {
        return WriteResult.<CleanupResponse>builder()
            .status(startTs, committed.commitTs())
            .build(CleanupResponse.newBuilder().setCommitVersion(committed.commitTs()).build());
      }
      throw e;
    }
    return WriteResult.<CleanupResponse>builder()
        .changes(changes)
        .status(startTs, TimeStamp.ZERO)
        .build(CleanupResponse.getDefaultInstance());
  }

  @Override
  public CleanupResponse failure(TxnException exception) {
    return CleanupResponse.newBuilder().setError(KeyErrors.of(exception)).build();
  }

  @Override
  public CleanupResponse regionError(Error error) {
    return CleanupResponse.newBuilder().setRegionError(error).build();
  }
}
