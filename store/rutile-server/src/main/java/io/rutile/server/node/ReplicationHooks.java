package io.rutile.server.node;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.region.RegionErrorException;
import io.rutile.region.observe.RecordReader;
import io.rutile.region.observe.TxnHooks;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.gc.GcProgress;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;
import io.rutile.txn.record.StoredRecords;
import io.rutile.txn.storage.TxnStorage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The hooks from replication into the transaction layer, backed by the concurrency manager.
 *
 * <p>The transaction layer is built on the store, so the manager is attached later by {@link
 * #bind}. Until then no client is served: there are no memory locks, and max_ts updates are
 * buffered for the manager.
 *
 * <p>Thread-safe; never blocks.
 */
public final class ReplicationHooks implements TxnHooks {
  private final APIVersion api;
  private final Runnable readAboveSafeTsListener;
  private long pendingMaxTs;
  private volatile @Nullable ConcurrencyManager manager;
  private volatile GcProgress gcProgress = OptionalLong::empty;
  private volatile LongFunction<CompletionStage<?>> lockReplicator =
      TxnHooks.NONE::replicatePessimisticLocks;

  /** The listener runs for each read above the safe ts. */
  public ReplicationHooks(APIVersion api, Runnable readAboveSafeTsListener) {
    this.api = api;
    this.readAboveSafeTsListener = readAboveSafeTsListener;
  }

  public synchronized void bind(TxnStorage storage) {
    storage.concurrency().raiseMaxTs(pendingMaxTs);
    manager = storage.concurrency();
    lockReplicator = storage::replicatePessimisticLocks;
  }

  /** Sets the source of the GC safe point, which is unknown until this call. */
  public void bindGc(GcProgress progress) {
    gcProgress = progress;
  }

  @Override
  public CompletionStage<?> replicatePessimisticLocks(long regionId) {
    return lockReplicator.apply(regionId);
  }

  @Override
  public void onReadAboveSafeTs() {
    readAboveSafeTsListener.run();
  }

  @Override
  public boolean allowsReadAboveSafeTs(long regionId, long readTs, KeyRange range) {
    ConcurrencyManager concurrency = manager;
    if (concurrency == null || TimeStamp.isMax(readTs)) {
      return false;
    }
    try {
      concurrency.updateMaxTs(readTs, false);
    } catch (RegionErrorException e) {
      return false;
    }
    return memoryLock(regionId, readTs, List.of(range)).isEmpty();
  }

  @Override
  public RuntimeException lockedError(LockInfo lock) {
    return new TxnError.KeyIsLocked(lock).exception();
  }

  @Override
  public RecordReader recordReader() {
    return new StoredRecords(api);
  }

  @Override
  public OptionalLong gcSafePoint() {
    return gcProgress.gcSafePoint();
  }

  @Override
  public void beforeApplySnapshot() {
    gcProgress.beforeApplySnapshot();
  }

  @Override
  public void raiseMaxTs(long timestamp) {
    ConcurrencyManager concurrency = manager;
    if (concurrency == null) {
      concurrency = bufferMaxTs(timestamp);
    }
    if (concurrency != null) {
      concurrency.raiseMaxTs(timestamp);
    }
  }

  private synchronized @Nullable ConcurrencyManager bufferMaxTs(long timestamp) {
    if (Long.compareUnsigned(timestamp, pendingMaxTs) > 0) {
      pendingMaxTs = timestamp;
    }
    return manager;
  }

  @Override
  public Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges) {
    ConcurrencyManager concurrency = manager;
    if (concurrency == null) {
      return Optional.empty();
    }
    ReadSpec read = ReadSpec.at(startTs);
    try {
      for (KeyRange range : ranges) {
        concurrency.checkRange(
            range.start(), range.end(), (key, lock) -> LockCheck.check(key, lock, read));
      }
      return Optional.empty();
    } catch (TxnException e) {
      if (e.error() instanceof TxnError.KeyIsLocked locked) {
        return Optional.of(locked.lock());
      }
      throw e;
    }
  }
}
