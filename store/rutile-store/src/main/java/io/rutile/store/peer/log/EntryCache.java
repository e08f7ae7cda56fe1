package io.rutile.store.peer.log;

import io.rutile.proto.eraftpb.Entry;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the newest durable entries of one region's log. All caches of a store share one byte
 * counter; above its limit, applied entries are evicted. Owned by: store loop.
 */
final class EntryCache {
  private static final int MIN_CAPACITY = 4;

  private final AtomicLong totalBytes;
  private @Nullable Entry[] ring = new Entry[MIN_CAPACITY];
  private int head;
  private int size;
  private long firstIndex;
  private long bytes;

  EntryCache(AtomicLong totalBytes) {
    this.totalBytes = totalBytes;
  }

  boolean isEmpty() {
    return size == 0;
  }

  /** Returns the first cached index. Meaningful only if the cache is not empty. */
  long firstIndex() {
    return firstIndex;
  }

  boolean contains(long index) {
    return size > 0 && index >= firstIndex && index < firstIndex + size;
  }

  Entry get(long index) {
    Entry entry = ring[slot((int) (index - firstIndex))];
    if (entry == null) {
      throw new IllegalStateException("entry " + index + " is not cached");
    }
    return entry;
  }

  /** Appends entries, replacing any tail that they overlap. */
  void append(List<Entry> entries) {
    if (entries.isEmpty()) {
      return;
    }
    long startIndex = entries.getFirst().getIndex();
    if (size > 0 && (startIndex < firstIndex || startIndex > firstIndex + size)) {
      clear();
    }
    while (size > 0 && firstIndex + size > startIndex) {
      dropLast();
    }
    if (size == 0) {
      firstIndex = startIndex;
    }
    reserve(size + entries.size());
    long added = 0;
    for (Entry entry : entries) {
      ring[slot(size)] = entry;
      size++;
      added += entry.getSerializedSize();
    }
    bytes += added;
    totalBytes.addAndGet(added);
  }

  void evictBelow(long index) {
    long dropped = 0;
    while (size > 0 && firstIndex < index) {
      Entry entry = ring[head];
      dropped += entry == null ? 0 : entry.getSerializedSize();
      ring[head] = null;
      head = head + 1 == ring.length ? 0 : head + 1;
      size--;
      firstIndex++;
    }
    bytes -= dropped;
    totalBytes.addAndGet(-dropped);
    if (size == 0 && ring.length > MIN_CAPACITY) {
      ring = new Entry[MIN_CAPACITY];
      head = 0;
    }
  }

  void clear() {
    totalBytes.addAndGet(-bytes);
    bytes = 0;
    ring = new Entry[MIN_CAPACITY];
    head = 0;
    size = 0;
  }

  private void dropLast() {
    int slot = slot(size - 1);
    Entry entry = ring[slot];
    long dropped = entry == null ? 0 : entry.getSerializedSize();
    ring[slot] = null;
    size--;
    bytes -= dropped;
    totalBytes.addAndGet(-dropped);
  }

  private int slot(int offset) {
    int slot = head + offset;
    return slot >= ring.length ? slot - ring.length : slot;
  }

  private void reserve(int minCapacity) {
    if (minCapacity <= ring.length) {
      return;
    }
    int capacity = ring.length;
    while (capacity < minCapacity) {
      capacity *= 2;
    }
    @Nullable Entry[] larger = new Entry[capacity];
    for (int i = 0; i < size; i++) {
      larger[i] = ring[slot(i)];
    }
    ring = larger;
    head = 0;
  }
}
