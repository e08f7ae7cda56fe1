package io.rutile.store;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.region.observe.RecordReader;
import io.rutile.region.observe.TxnHooks;
import io.rutile.txn.error.TxnError;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** No-op transaction hooks, for tests that override only a few. */
class NoOpTxnHooks implements TxnHooks {

  @Override
  public void raiseMaxTs(long timestamp) {}

  @Override
  public Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges) {
    return Optional.empty();
  }

  @Override
  public RuntimeException lockedError(LockInfo lock) {
    return new TxnError.KeyIsLocked(lock).exception();
  }

  @Override
  public RecordReader recordReader() {
    return RecordReader.NONE;
  }

  @Override
  public OptionalLong gcSafePoint() {
    return OptionalLong.of(0);
  }

  @Override
  public void beforeApplySnapshot() {}
}
