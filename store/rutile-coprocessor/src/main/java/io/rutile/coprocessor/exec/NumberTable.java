package io.rutile.coprocessor.exec;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.memory.QueryMemory;

/**
 * An open-addressing hash table from integer keys to groups. Keys are stored inline, so a lookup
 * usually touches one cache line.
 *
 * <p>Owned by: the thread that runs the request.
 */
final class NumberTable {
  private static final int FIRST_SLOTS = 256;

  /** 2^64 divided by the golden ratio, for Fibonacci hashing of consecutive keys. */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  /** Two longs per slot: the key, and its group plus 1, or 0 if the slot is empty. */
  private long[] slots = new long[2 * FIRST_SLOTS];

  private int used;
  private int nullGroup = -1;

  /**
   * Probes only the home slot of each key. The loop has no branches, so the CPU can overlap the
   * cache misses.
   *
   * @param groups receives each key's group, or -1 if the caller must use {@link #find}
   */
  void probe(long[] numbers, int count, int[] groups) {
    long[] table = slots;
    for (int i = 0; i < count; i++) {
      int at = homeSlot(numbers[i], table);
      long difference = table[at] ^ numbers[i];
      int other = (int) ((difference | -difference) >> Long.SIZE - 1);
      groups[i] = (int) table[at + 1] - 1 | other;
    }
  }

  /**
   * Returns the key's group.
   *
   * @param next the group to assign to a new key
   */
  int find(long number, int next) {
    long[] table = slots;
    int mask = table.length - 1;
    int at = homeSlot(number, table);
    while (table[at + 1] != 0) {
      if (table[at] == number) {
        return (int) table[at + 1] - 1;
      }
      at = at + 2 & mask;
    }
    table[at] = number;
    table[at + 1] = next + 1L;
    if (++used > table.length / 8 * 3) {
      grow();
    }
    return next;
  }

  /** Returns the group of the NULL key, assigning {@code next} if there is none yet. */
  int findNull(int next) {
    if (nullGroup < 0) {
      nullGroup = next;
    }
    return nullGroup;
  }

  private static int homeSlot(long number, long[] table) {
    return (int) (number * SPREAD >>> Long.numberOfLeadingZeros(table.length) + 2) << 1;
  }

  private void grow() {
    long[] old = slots;
    MemoryAccount memory = QueryMemory.current().retained();
    memory.reserve(2L * Long.BYTES * old.length);
    long[] table = new long[old.length * 2];
    for (int from = 0; from < old.length; from += 2) {
      if (old[from + 1] != 0) {
        int at = homeSlot(old[from], table);
        while (table[at + 1] != 0) {
          at = at + 2 & table.length - 1;
        }
        table[at] = old[from];
        table[at + 1] = old[from + 1];
      }
    }
    slots = table;
    memory.release((long) Long.BYTES * old.length);
  }
}
