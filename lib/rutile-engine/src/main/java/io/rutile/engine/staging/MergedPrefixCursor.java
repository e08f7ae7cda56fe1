package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.staging.StagedChanges.Change;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A prefix cursor that overlays the changes buffered by {@link StagedEngine} on the underlying
 * engine's entries. When the current entry is a staged value, the engine's cursor has already moved
 * past that key. Owned by one thread.
 */
final class MergedPrefixCursor implements PrefixCursor {
  private final StagedKeys changes;
  private final PrefixCursor stored;
  private byte[] target = Bytes.EMPTY;
  private int targetPrefixLength;

  /** The current change, or the next one with the prefix. */
  private SortedTree.@Nullable Node<Change> change;

  /** The current entry's value, if it is staged. */
  private byte @Nullable [] stagedValue;

  MergedPrefixCursor(StagedKeys changes, PrefixCursor stored) {
    this.changes = changes;
    this.stored = stored;
  }

  @Override
  public boolean seek(byte[] key, int prefixLength) {
    stagedValue = null;
    stored.seek(key, prefixLength);
    return start(key, prefixLength);
  }

  @Override
  public int trySteps(byte[] key, int prefixLength, int maxSteps) {
    stagedValue = null;
    int steps = stored.trySteps(key, prefixLength, maxSteps);
    if (steps >= 0) {
      start(key, prefixLength);
    }
    return steps;
  }

  private boolean start(byte[] key, int prefixLength) {
    target = key;
    targetPrefixLength = prefixLength;
    return findCurrent(changes.ceilingEntry(key));
  }

  @Override
  public boolean next() {
    if (stagedValue != null) {
      return findCurrent(changes.higherEntry(key()));
    }
    stored.next();
    return findCurrent(change);
  }

  private boolean findCurrent(SortedTree.@Nullable Node<Change> first) {
    stagedValue = null;
    for (change = first;
        change != null && hasPrefix(change.key);
        change = changes.higherEntry(change.key)) {
      int cmp = stored.valid() ? Bytes.compare(stored.key(), change.key) : 1;
      if (cmp < 0) {
        break;
      }
      if (cmp == 0) {
        stored.next();
      }
      stagedValue = change.value.value();
      if (stagedValue != null) {
        break;
      }
    }
    return valid();
  }

  private boolean hasPrefix(byte[] key) {
    return key.length >= targetPrefixLength
        && Arrays.equals(key, 0, targetPrefixLength, target, 0, targetPrefixLength);
  }

  @Override
  public boolean valid() {
    return stagedValue != null || stored.valid();
  }

  @Override
  public byte[] key() {
    return stagedValue != null ? Objects.requireNonNull(change).key : stored.key();
  }

  @Override
  public byte[] value() {
    return stagedValue != null ? stagedValue.clone() : stored.value();
  }

  @Override
  public void close() {
    stagedValue = null;
    stored.close();
  }
}
