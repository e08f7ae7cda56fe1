package io.rutile.server.config;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How a store shares out the memory of its machine, or of its container, so that all parts together
 * stay below what there is. The heap is given, since Java has it before any code runs: a quarter
 * unless the operator says otherwise. Of the rest, a sixth each is for the buffers of connections
 * and for memtables, and a twelfth stays with the operating system. The block cache gets what
 * remains, at most TiKV's 45 % of the memory. What the operator has set stands, and the block cache
 * makes room for it.
 *
 * @param memoryBytes what there is
 * @param heapBytes the Java heap
 * @param directBytes buffers of connections, outside of the heap
 * @param memtableBytes writes that are not in files yet
 * @param blockCacheBytes blocks of data files
 * @param runtimeBytes Java itself: threads, compiled code, the collector's notes; and hot rows
 */
public record MemoryPlan(
    long memoryBytes,
    long heapBytes,
    long directBytes,
    long memtableBytes,
    long blockCacheBytes,
    long runtimeBytes) {
  private static final int BUFFERS_PART_OF_REST = 6;
  private static final int SYSTEM_PART_OF_REST = 12;
  private static final int CACHE_PERCENT_MAX = 45;
  private static final long CACHE_BYTES_MIN = 8L << 20;
  private static final long DIRECT_BYTES_MIN = 64L << 20;
  private static final long HEAP_BYTES_MIN = 96L << 20;
  private static final int HEAP_PART_OF_SHARE = 3;
  private static final long RUNTIME_BYTES = 192L << 20;
  private static final int RUNTIME_PART_OF_HEAP = 16;
  private static final int HOT_ROWS_PART_OF_HEAP = 16;
  private static final long HOT_ROW_BYTES_MAX = 1L << 30;

  /**
   * What the engine may hold in memtables.
   *
   * @param limitBytes for all together: 0 for none, null when it is to be planned
   * @param fullBytes when each family has as many as it may
   */
  record Memtables(@Nullable Long limitBytes, long fullBytes) {}

  /**
   * @param blockCacheBytes null when it is to be planned
   */
  static MemoryPlan of(Machine machine, Memtables memtables, @Nullable Long blockCacheBytes) {
    long rest = Math.max(0, machine.memoryBytes() - machine.heapBytes());
    long direct = directBytes(machine);
    Long limit = memtables.limitBytes;
    long written =
        Math.min(
            memtables.fullBytes,
            limit == null ? rest / BUFFERS_PART_OF_REST : limit == 0 ? Long.MAX_VALUE : limit);
    long runtime =
        RUNTIME_BYTES
            + machine.heapBytes() / RUNTIME_PART_OF_HEAP
            + hotRowBytes(machine.heapBytes());
    long left = rest - direct - written - runtime - rest / SYSTEM_PART_OF_REST;
    long cache =
        blockCacheBytes != null
            ? blockCacheBytes
            : Math.max(
                CACHE_BYTES_MIN, Math.min(left, machine.memoryBytes() / 100 * CACHE_PERCENT_MAX));
    return new MemoryPlan(
        machine.memoryBytes(), machine.heapBytes(), direct, written, cache, runtime);
  }

  /**
   * What connections of a server on that machine may take outside of the heap; Java allows as much
   * as the heap has.
   */
  public static long directBytes(Machine machine) {
    long rest = machine.memoryBytes() - machine.heapBytes();
    return Math.min(machine.heapBytes(), Math.max(DIRECT_BYTES_MIN, rest / BUFFERS_PART_OF_REST));
  }

  /** What hot rows may take beside such a heap. */
  public static long hotRowBytes(long heapBytes) {
    return Math.min(heapBytes / HOT_ROWS_PART_OF_HEAP, HOT_ROW_BYTES_MAX);
  }

  /** The heap of each of several servers that share that machine evenly, with small caches. */
  public static long sharedHeapBytes(Machine machine, int servers) {
    long share = machine.memoryBytes() / servers;
    return Math.min(machine.heapBytes(), Math.max(HEAP_BYTES_MIN, share / HEAP_PART_OF_SHARE));
  }

  /** All parts together. */
  public long totalBytes() {
    return heapBytes + directBytes + memtableBytes + blockCacheBytes + runtimeBytes;
  }

  /** Whether there is as much. */
  public boolean fits() {
    return totalBytes() <= memoryBytes;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "up to %d of %d MiB of memory: heap %d, network buffers %d, memtables %d, block cache %d,"
            + " JVM overhead %d",
        totalBytes() >> 20,
        memoryBytes >> 20,
        heapBytes >> 20,
        directBytes >> 20,
        memtableBytes >> 20,
        blockCacheBytes >> 20,
        runtimeBytes >> 20);
  }
}
