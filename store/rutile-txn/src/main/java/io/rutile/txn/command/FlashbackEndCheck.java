package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.region.RegionErrors;
import io.rutile.txn.command.action.FlashbackAction;
import io.rutile.txn.error.TxnException;
import java.util.List;

/**
 * Answers {@code flashback_in_progress} while a flashback has a prepared range left in the region,
 * which must stay closed for it.
 */
public final class FlashbackEndCheck extends Command<FlashbackToVersionResponse> {
  private final long startTs;

  public FlashbackEndCheck(FlashbackToVersionRequest request) {
    super("flashback_to_version_read_lock", request.getContext(), List.of());
    this.startTs = request.getStartTs();
  }

  @Override
  public boolean isFlashback() {
    return true;
  }

  @Override
  public WriteResult<FlashbackToVersionResponse> process(CommandEnv env) {
    if (FlashbackAction.lockedKey(env.snapshot(), Bytes.EMPTY, Bytes.EMPTY, startTs) != null) {
      throw RegionErrors.flashbackInProgress(env.snapshot().regionId(), startTs);
    }
    return WriteResult.of(FlashbackToVersionResponse.getDefaultInstance());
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
