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
import io.rutile.txn.gc.CollectionLimit;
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
 * <p>Called on store loops; never blocks.
 */
public final class ReplicationHooks implements TxnHooks {
  private final APIVersion api;
  private final Runnable earlyReads;
  private long raisedBefore;
  private volatile @Nullable ConcurrencyManager manager;
  private volatile CollectionLimit collection = OptionalLong::empty;
  private volatile LongFunction<CompletionStage<?>> lockHandover = TxnHooks.NONE::handOverLocks;

  /**
   * @param earlyReads runs for each read above the safe ts
   */
  public ReplicationHooks(APIVersion api, Runnable earlyReads) {
    this.api = api;
    this.earlyReads = earlyReads;
  }

  public synchronized void bind(TxnStorage storage) {
    storage.concurrency().raiseMaxTs(raisedBefore);
    manager = storage.concurrency();
    lockHandover = storage::handOverLocks;
  }

  /** Sets the source of the GC safe point, which is unknown until this call. */
  public void bindCollection(CollectionLimit limit) {
    collection = limit;
  }

  @Override
  public CompletionStage<?> handOverLocks(long regionId) {
    return lockHandover.apply(regionId);
  }

  @Override
  public void onEarlyRead() {
    earlyReads.run();
  }

  @Override
  public boolean admitsEarlyRead(long regionId, long readTs, KeyRange range) {
    ConcurrencyManager bound = manager;
    if (bound == null || TimeStamp.isMax(readTs)) {
      return false;
    }
    try {
      bound.updateMaxTs(readTs, false);
    } catch (RegionErrorException e) {
      return false;
    }
    return memoryLock(regionId, readTs, List.of(range)).isEmpty();
  }

  @Override
  public RuntimeException blocked(LockInfo lock) {
    return new TxnError.KeyIsLocked(lock).exception();
  }

  @Override
  public RecordReader recordReader() {
    return new StoredRecords(api);
  }

  @Override
  public OptionalLong collectedUpTo() {
    return collection.collectedUpTo();
  }

  @Override
  public void onForeignData() {
    collection.onForeignData();
  }

  @Override
  public void raiseMaxTs(long timestamp) {
    ConcurrencyManager bound = manager;
    if (bound == null) {
      bound = keepUnlessBound(timestamp);
    }
    if (bound != null) {
      bound.raiseMaxTs(timestamp);
    }
  }

  private synchronized @Nullable ConcurrencyManager keepUnlessBound(long timestamp) {
    if (Long.compareUnsigned(timestamp, raisedBefore) > 0) {
      raisedBefore = timestamp;
    }
    return manager;
  }

  @Override
  public Optional<LockInfo> memoryLock(long regionId, long startTs, List<KeyRange> ranges) {
    ConcurrencyManager bound = manager;
    if (bound == null) {
      return Optional.empty();
    }
    ReadSpec read = ReadSpec.at(startTs);
    try {
      for (KeyRange range : ranges) {
        bound.checkRange(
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
