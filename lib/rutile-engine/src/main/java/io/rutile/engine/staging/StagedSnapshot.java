package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CopyingCursor;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.staging.StagedChanges.Change;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a {@link StagedEngine}: a shared snapshot of the underlying engine, combined with
 * the changes that were staged at that time. Any thread may read it.
 */
final class StagedSnapshot implements EngineSnapshot {
  private final StagedEngine owner;
  private final SharedSnapshots.SharedSnapshot shared;
  private final EngineSnapshot stored;
  private final StagingArea staged;
  private final StoredLocks locks;
  private final AtomicBoolean closed = new AtomicBoolean();

  StagedSnapshot(
      StagedEngine owner,
      SharedSnapshots.SharedSnapshot shared,
      StagingArea staged,
      StoredLocks locks) {
    this.owner = owner;
    this.shared = shared;
    this.stored = shared.snapshot;
    this.staged = staged;
    this.locks = locks;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    requireOpen();
    Change change = staged.get(cf, key);
    if (change != null) {
      return change.copy();
    }
    return cf == Cf.LOCK && !locks.mayContain(key) ? null : stored.get(cf, key);
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    requireOpen();
    for (byte[] key : keys) {
      if (staged.get(cf, key) != null || (cf == Cf.LOCK && !locks.mayContain(key))) {
        return EngineSnapshot.super.multiGet(cf, keys);
      }
    }
    return stored.multiGet(cf, keys);
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return isCoveredByLockIndex(cf, lower, upper)
        ? indexedLockIterator(lower, upper)
        : detachedIterator(cf, lower, upper, options);
  }

  /** An iterator that may outlive this snapshot. */
  EngineIterator detachedIterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    requireOpen();
    return merged(cf, stored.iterator(cf, lower, upper, options), lower, upper);
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    if (isCoveredByLockIndex(cf, lower, upper)) {
      return new CopyingCursor(indexedLockIterator(lower, upper));
    }
    return detachedCursor(cf, lower, upper, options);
  }

  /** An in-place cursor that may outlive this snapshot. */
  InPlaceCursor detachedCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    requireOpen();
    InPlaceCursor underlying = stored.inPlaceCursor(cf, lower, upper, options);
    StagedKeys changes = staged.changesIn(cf, lower, upper);
    return changes != null ? new MergedCursor(changes, underlying, lower, upper) : underlying;
  }

  @Override
  public PrefixCursor prefixCursor(Cf cf) {
    return isCoveredByLockIndex(cf, Bytes.EMPTY, Bytes.EMPTY)
        ? PrefixCursor.wrap(indexedLockIterator(Bytes.EMPTY, Bytes.EMPTY))
        : merged(cf, stored.prefixCursor(cf));
  }

  @Override
  public PrefixCursor versionCursor() {
    requireOpen();
    return merged(Cf.WRITE, stored.versionCursor());
  }

  private boolean isCoveredByLockIndex(Cf cf, byte[] lower, byte[] upper) {
    requireOpen();
    return cf == Cf.LOCK && locks.covers(lower, upper);
  }

  private EngineIterator indexedLockIterator(byte[] lower, byte[] upper) {
    EngineIterator underlying =
        new StoredLockIterator(locks.keys(), stored, this::requireOpen, lower, upper);
    return merged(Cf.LOCK, underlying, lower, upper);
  }

  private EngineIterator merged(Cf cf, EngineIterator underlying, byte[] lower, byte[] upper) {
    StagedKeys changes = staged.changesIn(cf, lower, upper);
    return changes != null ? new MergedIterator(changes, underlying, lower, upper) : underlying;
  }

  private PrefixCursor merged(Cf cf, PrefixCursor underlying) {
    StagedKeys changes = staged.changesIn(cf, Bytes.EMPTY, Bytes.EMPTY);
    return changes != null ? new MergedPrefixCursor(changes, underlying) : underlying;
  }

  private void requireOpen() {
    if (closed.get() || owner.isClosed()) {
      throw new EngineException(EngineException.Kind.CLOSED, "the snapshot is closed");
    }
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      shared.release();
    }
  }
}
