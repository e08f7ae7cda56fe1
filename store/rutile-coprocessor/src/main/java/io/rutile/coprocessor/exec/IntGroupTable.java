package io.rutile.coprocessor.exec;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.memory.QueryMemory;

/**
 * An open-addressing hash table from integer keys to groups. Keys are stored inline, so a lookup
 * usually touches one cache line.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class IntGroupTable {
  private static final int INITIAL_SLOTS = 256;

  /** 2^64 divided by the golden ratio, for Fibonacci hashing of consecutive keys. */
  private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

  /** Two longs per slot: the key, and its group plus 1, or 0 if the slot is empty. */
  private long[] slots = new long[2 * INITIAL_SLOTS];

  private int used;
  private int nullGroup = -1;

  /**
   * Probes only the home slot of each key. The loop has no branches, so the CPU can overlap the
   * cache misses.
   *
   * @param groups receives each key's group, or -1 if the caller must use {@link #find}
   */
  void probe(long[] keys, int count, int[] groups) {
    long[] table = slots;
    for (int i = 0; i < count; i++) {
      int slot = homeSlot(keys[i], table);
      long difference = table[slot] ^ keys[i];
      int mismatchMask = (int) ((difference | -difference) >> Long.SIZE - 1);
      groups[i] = (int) table[slot + 1] - 1 | mismatchMask;
    }
  }

  /** Returns the key's group, assigning {@code newGroup} if the key is new. */
  int find(long key, int newGroup) {
    long[] table = slots;
    int mask = table.length - 1;
    int slot = homeSlot(key, table);
    while (table[slot + 1] != 0) {
      if (table[slot] == key) {
        return (int) table[slot + 1] - 1;
      }
      slot = slot + 2 & mask;
    }
    table[slot] = key;
    table[slot + 1] = newGroup + 1L;
    if (++used > table.length / 8 * 3) {
      grow();
    }
    return newGroup;
  }

  /** Returns the group of the NULL key, assigning {@code newGroup} if there is none yet. */
  int findNull(int newGroup) {
    if (nullGroup < 0) {
      nullGroup = newGroup;
    }
    return nullGroup;
  }

  private static int homeSlot(long key, long[] table) {
    return (int) (key * HASH_MULTIPLIER >>> Long.numberOfLeadingZeros(table.length) + 2) << 1;
  }

  private void grow() {
    long[] old = slots;
    MemoryAccount memory = QueryMemory.current().retained();
    memory.reserve(2L * Long.BYTES * old.length);
    long[] table = new long[old.length * 2];
    for (int from = 0; from < old.length; from += 2) {
      if (old[from + 1] != 0) {
        int slot = homeSlot(old[from], table);
        while (table[slot + 1] != 0) {
          slot = slot + 2 & table.length - 1;
        }
        table[slot] = old[from];
        table[slot + 1] = old[from + 1];
      }
    }
    slots = table;
    memory.release((long) Long.BYTES * old.length);
  }
}
