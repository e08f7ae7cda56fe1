package io.rutile.txn.command;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.txn.command.action.CommitAction;
import io.rutile.txn.command.action.FlashbackAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import java.util.List;

/** Finishes a flashback by committing its locks in the range. */
public final class FlashbackCommit extends Command<FlashbackToVersionResponse> {
  private final FlashbackToVersionRequest request;
  private final byte[] firstKey;
  private final byte[] end;

  FlashbackCommit(FlashbackToVersionRequest request, byte[] firstKey) {
    super("flashback_to_version_commit", request.getContext(), List.of());
    this.request = request;
    this.firstKey = firstKey;
    this.end = KeyCodec.encodeBound(request.getEndKey().toByteArray());
  }

  @Override
  public boolean isFlashback() {
    return true;
  }

  @Override
  public WriteResult<FlashbackToVersionResponse> process(CommandEnv env) {
    TxnChanges changes = new TxnChanges();
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      long startTs = request.getStartTs();
      byte[] key = firstKey;
      while (key != null) {
        CommitAction.commit(
            changes, reader, key, reader.loadLock(key), startTs, request.getCommitTs());
        key =
            FlashbackAction.lockedKey(
                env.snapshot(), FlashbackAction.keyAfterVersions(key), end, startTs);
      }
    }
    return WriteResult.<FlashbackToVersionResponse>builder()
        .changes(changes)
        .flags(FlashbackRollbackLocks.FLAGS)
        .build(FlashbackToVersionResponse.getDefaultInstance());
  }

  @Override
  public FlashbackToVersionResponse failure(TxnException exception) {
    return FlashbackToVersionResponse.newBuilder().setError(exception.error().text()).build();
  }

  @Override
  public FlashbackToVersionResponse regionError(Error error) {
    return FlashbackToVersionResponse.newBuilder().setRegionError(error).build();
  }
}
