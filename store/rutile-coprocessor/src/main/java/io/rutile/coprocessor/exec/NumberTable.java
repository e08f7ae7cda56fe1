package io.rutile.coprocessor.exec;

import io.rutile.base.memory.MemoryAccount;
import io.rutile.coprocessor.memory.QueryMemory;

/**
 * The groups of numbers: an open hash table with the numbers themselves in it, so that finding a
 * group among many touches one place in memory. Owned by the thread that runs the request.
 */
final class NumberTable {
  private static final int FIRST_SLOTS = 256;

  /** 2^64 divided by the golden ratio: spreads numbers that follow one another. */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  /** For each slot a number, and its group and 1, or 0 if the slot is empty. */
  private long[] slots = new long[2 * FIRST_SLOTS];

  private int used;
  private int nullGroup = -1;

  /**
   * Looks for the groups of many numbers where each should be, and nowhere else. The loop has no
   * branches, so the processor waits for several places in memory at once.
   *
   * @param groups gets a group each, or -1: then {@link #find} knows more
   */
  void look(long[] numbers, int count, int[] groups) {
    long[] table = slots;
    for (int i = 0; i < count; i++) {
      int at = place(numbers[i], table);
      long difference = table[at] ^ numbers[i];
      int other = (int) ((difference | -difference) >> Long.SIZE - 1);
      groups[i] = (int) table[at + 1] - 1 | other;
    }
  }

  /**
   * The number's group.
   *
   * @param next becomes its group if it has none
   */
  int find(long number, int next) {
    long[] table = slots;
    int mask = table.length - 1;
    int at = place(number, table);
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

  /** The group of NULL. */
  int findNull(int next) {
    if (nullGroup < 0) {
      nullGroup = next;
    }
    return nullGroup;
  }

  private static int place(long number, long[] table) {
    return (int) (number * SPREAD >>> Long.numberOfLeadingZeros(table.length) + 2) << 1;
  }

  private void grow() {
    long[] old = slots;
    MemoryAccount memory = QueryMemory.current().retained();
    memory.reserve(2L * Long.BYTES * old.length);
    long[] table = new long[old.length * 2];
    for (int from = 0; from < old.length; from += 2) {
      if (old[from + 1] != 0) {
        int at = place(old[from], table);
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
