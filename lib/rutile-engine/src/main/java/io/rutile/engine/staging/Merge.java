package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.staging.StagedChanges.Change;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The merge logic of {@link MergedIterator} and {@link MergedCursor}: overlays the changes that
 * {@link StagedEngine} has buffered on the underlying engine's entries. When the current entry is a
 * staged value, the engine's cursor has already moved past that key. Owned by one thread.
 */
final class Merge {
  /** The underlying engine's cursor, which has the same bounds as the merge. */
  interface EngineCursor {
    boolean seek(byte[] key);

    boolean seekForPrev(byte[] key);

    boolean step(boolean forward);

    /** Compares the current key with another. */
    int compareTo(byte[] key);

    byte[] key();
  }

  private final StagedKeys changes;
  private final EngineCursor stored;
  private final byte[] lower;
  private final byte[] upper;

  private boolean forward;
  private boolean storedValid;
  private boolean valid;

  /** The current change, or the next one in the cursor's direction. */
  private SortedTree.@Nullable Node<Change> change;

  /** The current entry's value, if it is staged. */
  private byte @Nullable [] stagedValue;

  Merge(StagedKeys changes, EngineCursor stored, byte[] lower, byte[] upper) {
    this.changes = changes;
    this.stored = stored;
    this.lower = lower;
    this.upper = upper;
  }

  /**
   * Starts a forward scan. Call after seeking the engine's cursor to the first entry at or after
   * the key.
   */
  boolean ascendFrom(byte[] key, boolean found) {
    return start(true, found, changes.ceilingEntry(Bytes.compare(key, lower) < 0 ? lower : key));
  }

  /**
   * Starts a backward scan. Call after seeking the engine's cursor to the last entry before {@code
   * end}.
   */
  boolean descendFrom(byte[] end, boolean found) {
    byte[] bound = Bytes.smallerEnd(end, upper);
    return start(false, found, bound.length == 0 ? changes.last() : changes.lowerEntry(bound));
  }

  private boolean start(boolean ascending, boolean found, SortedTree.@Nullable Node<Change> first) {
    forward = ascending;
    storedValid = found;
    change = inBounds(first);
    return findCurrent();
  }

  boolean step(boolean ascending) {
    requireValid();
    if (ascending != forward) {
      reverse();
    }
    if (stagedValue != null) {
      stepChange();
    } else {
      storedValid = stored.step(forward);
    }
    return findCurrent();
  }

  private void reverse() {
    byte[] key = stagedValue != null ? nextStagedKey() : stored.key();
    if (forward) {
      descendFrom(Bytes.next(key), stored.seekForPrev(key));
    } else {
      ascendFrom(key, stored.seek(key));
    }
  }

  private boolean findCurrent() {
    stagedValue = null;
    valid = false;
    while (change != null && stagedValue == null) {
      int cmp = storedValid ? stored.compareTo(change.key) : 0;
      if (forward ? cmp < 0 : cmp > 0) {
        break;
      }
      if (storedValid && cmp == 0) {
        storedValid = stored.step(forward);
      }
      stagedValue = change.value.value();
      if (stagedValue == null) {
        stepChange();
      }
    }
    valid = stagedValue != null || storedValid;
    return valid;
  }

  private void stepChange() {
    byte[] key = nextStagedKey();
    change = inBounds(forward ? changes.higherEntry(key) : changes.lowerEntry(key));
  }

  private SortedTree.@Nullable Node<Change> inBounds(SortedTree.@Nullable Node<Change> node) {
    return node != null && Bytes.inRange(node.key, lower, upper) ? node : null;
  }

  boolean isValid() {
    return valid;
  }

  boolean isAscending() {
    return forward;
  }

  /** The current entry's value if it is staged, and null if it is the engine's. */
  byte @Nullable [] stagedValue() {
    requireValid();
    return stagedValue;
  }

  boolean hasStagedKey() {
    return change != null;
  }

  /** Returns the current key if it is staged, or else the next staged key. */
  byte[] nextStagedKey() {
    return Objects.requireNonNull(change).key;
  }

  private void requireValid() {
    if (!valid) {
      throw new EngineException(
          EngineException.Kind.INVALID_ARGUMENT, "the cursor is not on an entry");
    }
  }
}
