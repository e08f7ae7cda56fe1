package io.rutile.txn.command;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.txn.command.action.FlashbackAction;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import java.util.List;

/**
 * The last step of preparing a flashback: locks the first key of the range, which keeps the
 * resolved ts from passing the flashback. Idempotent.
 */
public final class FlashbackPrepare extends Command<PrepareFlashbackToVersionResponse> {
  private final PrepareFlashbackToVersionRequest request;
  private final byte[] start;
  private final byte[] end;

  FlashbackPrepare(PrepareFlashbackToVersionRequest request) {
    super("flashback_to_version_prewrite", request.getContext(), List.of());
    this.request = request;
    this.start = KeyCodec.encodeBound(request.getStartKey().toByteArray());
    this.end = KeyCodec.encodeBound(request.getEndKey().toByteArray());
  }

  @Override
  public boolean isFlashback() {
    return true;
  }

  @Override
  public WriteResult<PrepareFlashbackToVersionResponse> process(CommandEnv env) {
    TxnChanges changes = new TxnChanges();
    byte[] lockedKey = FlashbackAction.lockedKey(env.snapshot(), start, end, request.getStartTs());
    // The lock may come from a request that covered only the tail of this range.
    byte[] firstKey =
        lockedKey == null
            ? FlashbackAction.nextKey(env.snapshot(), start, end)
            : FlashbackAction.firstChangedKey(
                env.snapshot(), start, lockedKey, request.getVersion());
    try (MvccReader reader = new MvccReader(env.snapshot(), env.statistics())) {
      if (firstKey != null
          && reader.loadLock(firstKey) == null
          && reader.commitRecord(firstKey, request.getStartTs()).committedTs() == 0) {
        FlashbackAction.lockFirst(
            changes, reader, firstKey, request.getStartTs(), request.getVersion());
      }
    }
    return WriteResult.<PrepareFlashbackToVersionResponse>builder()
        .changes(changes)
        .flags(FlashbackRollbackLocks.FLAGS)
        .build(PrepareFlashbackToVersionResponse.getDefaultInstance());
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
