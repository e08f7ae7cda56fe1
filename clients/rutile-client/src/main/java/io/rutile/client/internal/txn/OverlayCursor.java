package io.rutile.client.internal.txn;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Cursor;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.ScanSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Merges a transaction's own writes into a scan of its snapshot. It works on a copy of the writes,
 * so the application can write to the range while scanning it, and the scan does not see those
 * writes.
 */
final class OverlayCursor implements Cursor {
  private final Cursor source;
  private final boolean keysOnly;

  /** The writes that the scan has not passed yet, in its direction. An empty value is a delete. */
  private final NavigableMap<byte[], Optional<byte[]>> bufferedWrites;

  /**
   * The pending increments by key. For these keys, {@code bufferedWrites} holds the result that
   * applies if no value is stored.
   */
  private final Map<byte[], Long> increments;

  private long remaining;

  /** The page being merged. It stays set if merging throws, so that a retry does not skip it. */
  private Optional<List<Entry>> pendingPage = Optional.empty();

  private OverlayCursor(
      Cursor source,
      NavigableMap<byte[], Optional<byte[]>> bufferedWrites,
      Map<byte[], Long> increments,
      ScanSpec spec) {
    this.source = source;
    this.bufferedWrites = bufferedWrites;
    this.increments = increments;
    this.keysOnly = spec.keysOnly();
    this.remaining = spec.limit();
  }

  static Cursor of(SnapshotReader snapshot, WriteBuffer buffer, ScanSpec spec) {
    if (spec.isEmpty()) {
      return snapshot.scan(spec);
    }
    NavigableMap<byte[], Long> increments = copyOfRange(buffer.increments(), spec);
    NavigableMap<byte[], Optional<byte[]>> inRange = copyOfRange(buffer.writes(), spec);
    increments.forEach(
        (key, delta) -> inRange.put(key, Optional.of(Counters.plus(key, Optional.empty(), delta))));
    if (inRange.isEmpty()) {
      return snapshot.scan(spec);
    }
    // Each delete can hide one stored entry.
    long deletes = inRange.values().stream().filter(Optional::isEmpty).count();
    long limit = Math.min(spec.limit(), Long.MAX_VALUE - deletes) + deletes;
    return new OverlayCursor(snapshot.scan(spec.withLimit(limit)), inRange, increments, spec);
  }

  /** Copies the scanned range, ordered in the direction of the scan. */
  private static <V> NavigableMap<byte[], V> copyOfRange(
      NavigableMap<byte[], V> all, ScanSpec spec) {
    NavigableMap<byte[], V> inRange =
        spec.end().length == 0
            ? all.tailMap(spec.start(), true)
            : all.subMap(spec.start(), true, spec.end(), false);
    return new TreeMap<>(spec.reverse() ? inRange.descendingMap() : inRange);
  }

  @Override
  public CompletableFuture<List<Entry>> nextPage() {
    if (remaining == 0) {
      return completedFuture(List.of());
    }
    return pendingPage
        .map(CompletableFuture::completedFuture)
        .orElseGet(source::nextPage)
        .thenCompose(page -> {
          pendingPage = Optional.of(page);
          List<Entry> merged = merge(page);
          pendingPage = Optional.empty();
          return merged.isEmpty() && !page.isEmpty() ? nextPage() : completedFuture(merged);
        });
  }

  /** Merges a page with the buffered writes up to its last key, or with all if it is empty. */
  private List<Entry> merge(List<Entry> page) {
    NavigableMap<byte[], Optional<byte[]>> covered =
        page.isEmpty()
            ? bufferedWrites
            : bufferedWrites.headMap(page.get(page.size() - 1).key(), true);
    NavigableMap<byte[], Optional<byte[]>> all = new TreeMap<>(covered);
    for (Entry entry : page) {
      Optional<byte[]> value = Optional.of(entry.value());
      Long delta = keysOnly ? null : increments.get(entry.key());
      if (delta == null) {
        all.putIfAbsent(entry.key(), value);
      } else {
        all.put(entry.key(), Optional.of(Counters.plus(entry.key(), value, delta)));
      }
    }
    covered.clear();
    List<Entry> merged = new ArrayList<>();
    all.forEach((key, value) -> {
      if (value.isPresent() && merged.size() < remaining) {
        merged.add(new Entry(key, keysOnly ? Bytes.EMPTY : value.get()));
      }
    });
    remaining -= merged.size();
    return merged;
  }
}
