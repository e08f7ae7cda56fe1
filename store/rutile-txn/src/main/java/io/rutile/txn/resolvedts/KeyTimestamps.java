package io.rutile.txn.resolvedts;

import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.BytesHash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.ObjLongConsumer;

/**
 * A hash map from keys to timestamps that needs no object per entry. A large transaction holds
 * millions of locks for seconds, and the JVM's garbage collector would copy and trace each of those
 * objects repeatedly.
 *
 * <p>Entries (timestamp, key length, key) are appended to pages and found by linear probing. The
 * map is rebuilt when removed entries take up most of its bytes. Not thread-safe.
 */
final class KeyTimestamps {
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;
  private static final int SLOT_BYTES = Integer.BYTES + Long.BYTES;
  private static final int MIN_SLOTS = 4;
  private static final int MAX_PAGE_BYTES = 64 << 10;
  private static final int EMPTY = 0;

  private int[] hashes = new int[MIN_SLOTS];

  /** For each slot, its entry's page in the high half and its offset in the low half. */
  private long[] positions = new long[MIN_SLOTS];

  private List<byte[]> pages = new ArrayList<>();
  private int pageEnd;
  private long pageBytes;
  private long liveBytes;
  private int size;

  /** Sets the key's timestamp, and returns the previous one. */
  OptionalLong put(byte[] key, long timestamp) {
    int hash = hash(key);
    int slot = find(key, hash);
    if (hashes[slot] != EMPTY) {
      long previous = timestampAt(slot);
      Numbers.putLong(pageAt(slot), offsetAt(slot), timestamp);
      return OptionalLong.of(previous);
    }
    hashes[slot] = hash;
    positions[slot] = allocate(HEADER_BYTES + key.length);
    byte[] page = pageAt(slot);
    int offset = offsetAt(slot);
    Numbers.putLong(page, offset, timestamp);
    Numbers.putInt(page, offset + Long.BYTES, key.length);
    System.arraycopy(key, 0, page, offset + HEADER_BYTES, key.length);
    liveBytes += HEADER_BYTES + key.length;
    if (++size > hashes.length / 2) {
      rehash();
    }
    return OptionalLong.empty();
  }

  /** Removes the key, and returns its timestamp. */
  OptionalLong remove(byte[] key) {
    if (size == 0) {
      return OptionalLong.empty();
    }
    int slot = find(key, hash(key));
    if (hashes[slot] == EMPTY) {
      return OptionalLong.empty();
    }
    long previous = timestampAt(slot);
    vacate(slot);
    size--;
    liveBytes -= HEADER_BYTES + key.length;
    if (size == 0 || pageBytes > 4 * liveBytes + MAX_PAGE_BYTES) {
      rehash();
      compactPages();
    }
    return OptionalLong.of(previous);
  }

  /** Visits a copy of each key, in no order. The visitor must not change the map. */
  void forEach(ObjLongConsumer<byte[]> visitor) {
    for (int slot = 0; slot < hashes.length; slot++) {
      if (hashes[slot] != EMPTY) {
        byte[] page = pageAt(slot);
        int offset = offsetAt(slot);
        byte[] key = Arrays.copyOfRange(page, offset + HEADER_BYTES, entryEnd(page, offset));
        visitor.accept(key, timestampAt(slot));
      }
    }
  }

  int size() {
    return size;
  }

  /** The heap size of the map, beyond that of an empty one. */
  long bytes() {
    return pageBytes + (long) SLOT_BYTES * (hashes.length - MIN_SLOTS);
  }

  /** Returns the key's hash, which is never {@link #EMPTY}. */
  private static int hash(byte[] key) {
    return (int) BytesHash.of(key) | Integer.MIN_VALUE;
  }

  /** The key's slot, or the empty one where it belongs. */
  private int find(byte[] key, int hash) {
    int mask = hashes.length - 1;
    int slot = hash & mask;
    while (hashes[slot] != EMPTY && !(hashes[slot] == hash && keyEquals(slot, key))) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private boolean keyEquals(int slot, byte[] key) {
    byte[] page = pageAt(slot);
    int offset = offsetAt(slot);
    return Arrays.equals(page, offset + HEADER_BYTES, entryEnd(page, offset), key, 0, key.length);
  }

  /** Empties a slot, and moves back the entries whose probes passed over it. */
  private void vacate(int slot) {
    int mask = hashes.length - 1;
    int hole = slot;
    for (int probe = (slot + 1) & mask; hashes[probe] != EMPTY; probe = (probe + 1) & mask) {
      if (((probe - hashes[probe]) & mask) >= ((probe - hole) & mask)) {
        hashes[hole] = hashes[probe];
        positions[hole] = positions[probe];
        hole = probe;
      }
    }
    hashes[hole] = EMPTY;
  }

  /** Resizes the table so that it is between a quarter and half full. */
  private void rehash() {
    int[] oldHashes = hashes;
    long[] oldPositions = positions;
    hashes = new int[Math.max(MIN_SLOTS, 4 * Integer.highestOneBit(size))];
    positions = new long[hashes.length];
    int mask = hashes.length - 1;
    for (int old = 0; old < oldHashes.length; old++) {
      if (oldHashes[old] != EMPTY) {
        int slot = oldHashes[old] & mask;
        while (hashes[slot] != EMPTY) {
          slot = (slot + 1) & mask;
        }
        hashes[slot] = oldHashes[old];
        positions[slot] = oldPositions[old];
      }
    }
  }

  private void compactPages() {
    List<byte[]> oldPages = pages;
    pages = new ArrayList<>();
    pageBytes = 0;
    for (int slot = 0; slot < hashes.length; slot++) {
      if (hashes[slot] != EMPTY) {
        byte[] page = oldPages.get(pageNumberAt(slot));
        int offset = offsetAt(slot);
        int length = entryEnd(page, offset) - offset;
        positions[slot] = allocate(length);
        System.arraycopy(page, offset, pageAt(slot), offsetAt(slot), length);
      }
    }
  }

  /** Returns the position of the allocated bytes. Pages start small, since most maps stay small. */
  private long allocate(int length) {
    if (pages.isEmpty() || pageEnd + length > pages.getLast().length) {
      byte[] page = new byte[Math.max(length, (int) Math.min(pageBytes, MAX_PAGE_BYTES))];
      pages.add(page);
      pageBytes += page.length;
      pageEnd = 0;
    }
    long position = (pages.size() - 1L) << Integer.SIZE | pageEnd;
    pageEnd += length;
    return position;
  }

  private int pageNumberAt(int slot) {
    return (int) (positions[slot] >>> Integer.SIZE);
  }

  private byte[] pageAt(int slot) {
    return pages.get(pageNumberAt(slot));
  }

  private int offsetAt(int slot) {
    return (int) positions[slot];
  }

  private long timestampAt(int slot) {
    return Numbers.getLong(pageAt(slot), offsetAt(slot));
  }

  private static int entryEnd(byte[] page, int offset) {
    return offset + HEADER_BYTES + Numbers.getInt(page, offset + Long.BYTES);
  }
}
