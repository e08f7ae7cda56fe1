package io.rutile.engine.staging;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.collect.SortedTree;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.batch.EncodedBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory index of where the engine's lock CF may have entries, so that reads neither look up
 * absent locks nor step over their tombstones. It consists of a set of keys, and of <em>unknown
 * ranges</em>, whose locks are not indexed. Immutable.
 *
 * <p>Invariant: each lock in the engine is in the key set or in an unknown range. Every put is
 * added to the key set, even within an unknown range, so a scan of that range finds all the locks
 * that the set lacks.
 */
final class StoredLocks {
  /** A full index collapses {@code maxKeys} divided by this many keys into one unknown range. */
  private static final int COLLAPSE_DIVISOR = Threshold.of(32);

  /** A key weighs 1, plus 1 per multiple of this length, so the key limit also bounds the bytes. */
  private static final int BYTES_PER_WEIGHT = Threshold.of(256);

  /**
   * A range whose locks are not indexed. A scan compares object identity to detect that the range
   * was replaced.
   */
  static final class UnknownRange {
    private static final int MAX_BACKOFF = Threshold.of(64);

    final byte[] start;

    /** The exclusive end; empty if unbounded. */
    final byte[] end;

    /** Owned by the thread that scans. */
    private int backoff;

    private int skips;

    private UnknownRange(byte[] start, byte[] end) {
      this.start = start;
      this.end = end;
    }

    /** Counts down the backoff by one attempt. Returns whether to scan the range now. */
    boolean isDue() {
      skips = Math.max(-1, skips - 1);
      return skips < 0;
    }

    /** Doubles the backoff after a failed scan. */
    void postpone() {
      backoff = Math.min(2 * backoff + 1, MAX_BACKOFF);
      skips = backoff;
    }
  }

  private final int maxKeys;
  private final SortedTree<Boolean> keys;
  private final int weight;

  /** The unknown ranges, which are disjoint, by start key. */
  private final SortedTree<UnknownRange> unknown;

  private StoredLocks(
      int maxKeys, SortedTree<Boolean> keys, int weight, SortedTree<UnknownRange> unknown) {
    this.weight = weight;
    this.maxKeys = maxKeys;
    this.keys = keys;
    this.unknown = unknown;
  }

  /**
   * Returns an index in which the whole key space is unknown.
   *
   * @param maxKeys the limit on the total weight of the keys; 0 disables the index
   */
  static StoredLocks unknown(int maxKeys) {
    return new StoredLocks(maxKeys, SortedTree.empty(), 0, SortedTree.empty())
        .withUnknownRange(Bytes.EMPTY, Bytes.EMPTY);
  }

  SortedTree<Boolean> keys() {
    return keys;
  }

  static int weightOf(byte[] key) {
    return 1 + key.length / BYTES_PER_WEIGHT;
  }

  /** Returns the remaining capacity, in units of key weight. */
  int remainingCapacity() {
    return maxKeys - weight;
  }

  List<UnknownRange> unknownRanges() {
    List<UnknownRange> ranges = new ArrayList<>();
    unknown.forEach((_, range) -> ranges.add(range));
    return ranges;
  }

  boolean mayContain(byte[] key) {
    return keys.get(key) != null || rangeAt(key) != null;
  }

  /** Whether {@link #keys} has every lock of [lower, upper). */
  boolean covers(byte[] lower, byte[] upper) {
    return rangeAt(lower) == null && !unknown.hasKeyIn(lower, upper);
  }

  private @Nullable UnknownRange rangeAt(byte[] key) {
    SortedTree.Node<UnknownRange> node = unknown.floorEntry(key);
    return node != null && Bytes.inRange(key, node.key, node.value.end) ? node.value : null;
  }

  /**
   * Returns a copy with the batch's puts but not its deletions. This is the state while the batch
   * is being written, or after the write fails.
   */
  StoredLocks withPutsOf(EncodedBatch batch) {
    return maxKeys == 0 ? this : withKeys(new KeySetBuilder(this, null).apply(batch));
  }

  /**
   * The state after a batch is written.
   *
   * @param isAbsent whether a key that the batch deleted is still absent
   */
  StoredLocks withBatch(EncodedBatch batch, Predicate<byte[]> isAbsent) {
    if (maxKeys == 0) {
      return this;
    }
    KeySetBuilder builder = new KeySetBuilder(this, isAbsent).apply(batch);
    StoredLocks next = withKeys(builder);
    while (next.remainingCapacity() < 0) {
      next = next.collapseAround(builder.lastPut);
    }
    return next;
  }

  static boolean hasLockPuts(EncodedBatch batch) {
    boolean[] found = {false};
    batch.forEachInPlace((cf, _, _, _, _, _) -> found[0] |= cf == Cf.LOCK);
    return found[0];
  }

  private StoredLocks withKeys(KeySetBuilder changed) {
    return new StoredLocks(maxKeys, changed.keys, changed.weight, unknown);
  }

  /**
   * Replaces the run of keys around {@code key} with an unknown range. The caller passes the last
   * key written, which is likely to belong to the large transaction that filled the index.
   */
  private StoredLocks collapseAround(byte[] key) {
    int count = Math.max(2, maxKeys / COLLAPSE_DIVISOR);
    byte[] start = key;
    for (int i = 0; i < count; i++) {
      SortedTree.Node<Boolean> before = keys.lowerEntry(start);
      start = before == null ? start : before.key;
    }
    byte[] end = start;
    for (int i = 0; i <= count; i++) {
      SortedTree.Node<Boolean> next = keys.ceilingEntry(end);
      end = next == null ? end : Bytes.next(next.key);
    }
    KeySetBuilder collapsed = new KeySetBuilder(this, _ -> true);
    collapsed.deleteRange(start, end);
    return withKeys(collapsed).withUnknownRange(start, end);
  }

  /** A copy in which [start, end) is unknown. */
  StoredLocks withUnknownRange(byte[] start, byte[] end) {
    if (new KeyRange(start, end).isEmpty()) {
      return this;
    }
    byte[] from = start;
    byte[] to = end;
    SortedTree.Node<UnknownRange> before = unknown.floorEntry(start);
    if (unknown.size()
        > maxKeys
            / COLLAPSE_DIVISOR) { // There are too many unknown ranges, so merge this one with a
      // neighbor.
      from = before == null ? from : before.key;
      to = before == null ? largerEnd(to, Objects.requireNonNull(unknown.first()).value.end) : to;
    } else if (before != null && rangeAt(start) != null) {
      from = before.key;
    }
    SortedTree.Node<UnknownRange> last = to.length == 0 ? null : unknown.lowerEntry(to);
    to = last == null ? to : largerEnd(to, last.value.end);
    return new StoredLocks(
        maxKeys, keys, weight, unknown.removeRange(from, to).put(from, new UnknownRange(from, to)));
  }

  private static byte[] largerEnd(byte[] a, byte[] b) {
    return Arrays.equals(Bytes.smallerEnd(a, b), a) ? b : a;
  }

  /**
   * Returns a copy in which the unknown range is replaced by its scanned keys. Returns this index
   * if the range has been replaced or the keys do not fit.
   *
   * @param found the result of a scan that began after the range was created
   */
  StoredLocks withResolvedRange(UnknownRange range, List<byte[]> found) {
    if (unknown.get(range.start) != range
        || found.stream().mapToInt(StoredLocks::weightOf).sum() > remainingCapacity()) {
      return this;
    }
    KeySetBuilder builder = new KeySetBuilder(this, null);
    found.forEach(builder::put);
    return new StoredLocks(maxKeys, builder.keys, builder.weight, unknown.remove(range.start));
  }

  private static final class KeySetBuilder implements EncodedBatch.KeyVisitor {
    /** Null to ignore deletions. */
    private final @Nullable Predicate<byte[]> isAbsent;

    private SortedTree<Boolean> keys;
    private int weight;
    private byte[] lastPut = Bytes.EMPTY;

    KeySetBuilder(StoredLocks from, @Nullable Predicate<byte[]> isAbsent) {
      this.keys = from.keys;
      this.weight = from.weight;
      this.isAbsent = isAbsent;
    }

    KeySetBuilder apply(EncodedBatch batch) {
      batch.forEachKey(Cf.LOCK, this);
      return this;
    }

    @Override
    public void put(byte[] key) {
      lastPut = key;
      if (keys.get(key) == null) {
        keys = keys.put(key, true);
        weight += weightOf(key);
      }
    }

    @Override
    public void delete(byte[] key) {
      if (isAbsent != null && keys.get(key) != null && isAbsent.test(key)) {
        keys = keys.remove(key);
        weight -= weightOf(key);
      }
    }

    @Override
    public void deleteRange(byte[] start, byte[] end) {
      for (SortedTree.Node<Boolean> node = keys.ceilingEntry(start);
          node != null && Bytes.compare(node.key, end) < 0;
          node = keys.higherEntry(node.key)) {
        delete(node.key);
      }
    }
  }
}
