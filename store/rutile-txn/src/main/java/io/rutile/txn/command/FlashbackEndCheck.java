package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.txn.command.action.FlashbackAction;
import io.rutile.txn.error.TxnException;
import java.util.List;

/**
 * Checks whether a flashback has finished in the region, by returning one of its remaining locks,
 * if any. Each prepared non-empty range keeps a lock until it is restored, and the region must stay
 * in the flashback state until then.
 */
public final class FlashbackEndCheck extends Command<ScanLockResponse> {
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
  public WriteResult<ScanLockResponse> process(CommandEnv env) {
    byte[] key = FlashbackAction.lockedKey(env.snapshot(), Bytes.EMPTY, Bytes.EMPTY, startTs);
    ScanLockResponse.Builder response = ScanLockResponse.newBuilder();
    if (key != null) {
      response.addLocksBuilder().setLockVersion(startTs);
    }
    return WriteResult.of(response.build());
  }

  @Override
  public ScanLockResponse failure(TxnException exception) {
    return ScanLockResponse.newBuilder()
        .setError(KeyError.newBuilder().setAbort(exception.error().text()))
        .build();
  }

  @Override
  public ScanLockResponse regionError(Error error) {
    return ScanLockResponse.newBuilder().setRegionError(error).build();
  }
}
