package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.batch.EncodedBatch;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The buffered writes of one {@linkplain io.rutile.engine.api.WriteBatch#setLane write lane} that
 * have not reached the underlying engine yet. Only the last change to each key is kept. Immutable.
 */
final class StagedChanges {
  /** The last change to a key. {@code value} is null for a deletion. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Change(byte @Nullable [] value) {
    static final Change DELETION = new Change(null);

    /** Returns a copy of the value, which the caller may modify. */
    byte @Nullable [] copy() {
      return value == null ? null : value.clone();
    }
  }

  private static final Cf[] CFS = Cf.values();

  static final StagedChanges NONE = new StagedChanges(emptyTrees(), 0, false);

  private final SortedTree<Change>[] trees;
  private final long writtenBytes;
  private final boolean hasLockChanges;

  private StagedChanges(SortedTree<Change>[] trees, long writtenBytes, boolean hasLockChanges) {
    this.trees = trees;
    this.writtenBytes = writtenBytes;
    this.hasLockChanges = hasLockChanges;
  }

  @SuppressWarnings("unchecked") // The array holds only empty trees.
  private static SortedTree<Change>[] emptyTrees() {
    SortedTree<?>[] trees = new SortedTree<?>[CFS.length];
    Arrays.fill(trees, SortedTree.empty());
    return (SortedTree<Change>[]) trees;
  }

  SortedTree<Change> of(Cf cf) {
    return trees[cf.ordinal()];
  }

  int keyCount() {
    int keys = 0;
    for (SortedTree<Change> tree : trees) {
      keys += tree.size();
    }
    return keys;
  }

  /** The size of all batches that were staged, including what has been overwritten since. */
  long writtenBytes() {
    return writtenBytes;
  }

  /** Whether any staged batch put or deleted a lock. */
  boolean hasLockChanges() {
    return hasLockChanges;
  }

  /**
   * Returns a copy with the batch applied. The batch must have no range deletions. Deleting a lock
   * that the engine does not have just removes the staged entry.
   *
   * @param mayBeStored whether the engine may have a lock for a key
   */
  StagedChanges with(EncodedBatch batch, Predicate<byte[]> mayBeStored) {
    SortedTree<Change>[] next = trees.clone();
    batch.forEach(
        new EncodedBatch.Visitor() {
          @Override
          public void put(Cf cf, byte[] key, byte[] value) {
            next[cf.ordinal()] = next[cf.ordinal()].put(key, new Change(value));
          }

          @Override
          public void delete(Cf cf, byte[] key) {
            SortedTree<Change> tree = next[cf.ordinal()];
            boolean cancelsStagedLock = cf == Cf.LOCK && !mayBeStored.test(key);
            next[cf.ordinal()] =
                cancelsStagedLock ? tree.remove(key) : tree.put(key, Change.DELETION);
          }

          @Override
          public void deleteRange(Cf cf, byte[] start, byte[] end) {
            throw new IllegalArgumentException("a range deletion cannot be staged");
          }
        });
    return new StagedChanges(
        next, writtenBytes + batch.sizeBytes(), hasLockChanges || batch.touchesCf(Cf.LOCK));
  }

  /** All changes as one batch, in key order, which is the cheapest for a memtable. */
  EncodedBatch toBatch() {
    EncodedBatch batch = new EncodedBatch();
    for (Cf cf : CFS) {
      of(cf)
          .forEach((key, change) -> {
            if (change.value == null) {
              batch.delete(cf, key);
            } else {
              batch.put(cf, key, change.value);
            }
          });
    }
    return batch;
  }

  /** The sum of a measure over the staged puts in [start, end). */
  long sum(Cf cf, byte[] start, byte[] end, ToIntBiFunction<byte[], byte[]> measure) {
    SortedTree<Change> tree = of(cf);
    long sum = 0;
    for (SortedTree.Node<Change> node = tree.ceilingEntry(start);
        node != null && Bytes.inRange(node.key, start, end);
        node = tree.higherEntry(node.key)) {
      byte[] value = node.value.value;
      sum += value == null ? 0 : measure.applyAsInt(node.key, value);
    }
    return sum;
  }
}
