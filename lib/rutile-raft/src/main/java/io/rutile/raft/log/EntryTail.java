package io.rutile.raft.log;

import io.rutile.proto.eraftpb.Entry;
import java.util.Arrays;
import java.util.List;

/**
 * The unstable tail of the log: contiguous entries in memory that are not durable yet. It keeps its
 * position while empty. Slices are copies, so they stay valid when it changes.
 */
final class EntryTail {
  private static final Entry[] NONE = new Entry[0];
  private static final int INITIAL_SLOTS = 4;

  /** An emptied tail keeps a backing array up to this size, for the next burst. */
  private static final int RETAINED_SLOTS = 256;

  private Entry[] slots = NONE;
  private int head;
  private int size;
  private long firstIndex;

  EntryTail(long firstIndex) {
    this.firstIndex = firstIndex;
  }

  /** The index of the first entry or, if the tail is empty, of the next entry to be appended. */
  long firstIndex() {
    return firstIndex;
  }

  long lastIndex() {
    return firstIndex + size - 1;
  }

  Entry get(long index) {
    return slots[head + (int) (index - firstIndex)];
  }

  void append(Entry entry) {
    if (head + size == slots.length) {
      makeRoom();
    }
    slots[head + size++] = entry;
  }

  private void makeRoom() {
    if (head > size) {
      System.arraycopy(slots, head, slots, 0, size);
      Arrays.fill(slots, size, head + size, null);
    } else {
      Entry[] larger = new Entry[Math.max(INITIAL_SLOTS, 2 * size)];
      System.arraycopy(slots, head, larger, 0, size);
      slots = larger;
    }
    head = 0;
  }

  /** Drops the entries from {@code index} on. An index below the first becomes the new first. */
  void truncateFrom(long index) {
    if (index <= firstIndex) {
      reset(index);
      return;
    }
    int keep = (int) (index - firstIndex);
    Arrays.fill(slots, head + keep, head + size, null);
    size = keep;
  }

  void dropBefore(long index) {
    int drop = (int) (index - firstIndex);
    if (drop == size) {
      reset(index);
      return;
    }
    Arrays.fill(slots, head, head + drop, null);
    head += drop;
    size -= drop;
    firstIndex = index;
  }

  void reset(long newFirstIndex) {
    firstIndex = newFirstIndex;
    Arrays.fill(slots, head, head + size, null);
    head = 0;
    size = 0;
    if (slots.length > RETAINED_SLOTS) {
      slots = NONE;
    }
  }

  /** Returns the entries in [low, high), limited to {@code maxBytes} but always at least one. */
  List<Entry> slice(long low, long high, long maxBytes) {
    int from = head + (int) (low - firstIndex);
    int limit = head + (int) (high - firstIndex);
    int to = from;
    long bytes = 0;
    while (to < limit) {
      bytes += slots[to].getSerializedSize();
      if (bytes > maxBytes && to > from) {
        break;
      }
      to++;
    }
    return Arrays.asList(Arrays.copyOfRange(slots, from, to));
  }
}
