package io.rutile.base.memory;

import java.util.Locale;

/**
 * Divides a server's memory among its consumers. The record's components divide the memory of a
 * store process, and the {@linkplain Share shares} divide the heap of a store or of PD.
 *
 * <p>The heap size is fixed when the JVM starts; the launcher gives it a quarter of the memory. Of
 * the rest, a sixth each is for network buffers and memtables, and a twelfth is left to the
 * operating system. The block cache gets what remains, up to TiKV's 45% of the memory.
 *
 * @param memoryBytes the limit for the process
 * @param directBytes the memory for network buffers
 * @param overheadBytes the memory for threads, compiled code, the garbage collector's tables, and
 *     the row cache
 */
public record MemoryBudget(
    long memoryBytes,
    long heapBytes,
    long directBytes,
    long memtableBytes,
    long blockCacheBytes,
    long overheadBytes) {
  private static final long MIB = 1 << 20;
  private static final long NO_MAX = Integer.MAX_VALUE;

  /**
   * A share of the heap, enforced as a quota. Every structure that grows with data, load or
   * connections is charged to a share.
   *
   * <p>With all of a server's shares at their peaks, about a tenth of the heap remains for region
   * metadata, for fixed-size structures (latches, write staging buffers, the lock index) and for
   * the garbage collector.
   */
  public enum Share {
    /**
     * Requests and responses in flight. One request may {@linkplain MemoryQuota#tryGrow exceed the
     * quota}.
     */
    REQUESTS(16, 1.5, 32, NO_MAX),
    /** Write requests in the scheduler, until they are applied. */
    WRITES(4, 1, 8, 256),
    PESSIMISTIC_LOCKS(1, 1, 0, 100),
    RESOLVED_TS(2, 1, 0, 256),
    /** CDC events. The subscriptions themselves may use another quarter of this quota. */
    CDC(4, 1.25, 1, 512),
    /**
     * Log backup's buffered changes. The peak is twice the quota, because changes keep arriving
     * while a full buffer is flushed.
     */
    LOG_BACKUP(2, 2, 1, 256),
    /**
     * Cached Raft entries. The peak is twice the quota, because the apply queues may hold the same
     * amount.
     */
    RAFT_ENTRY_CACHE(3, 2, 8, 1024),
    /**
     * Entries that wait to be written to the Raft log. The mailboxes of the raftstore threads may
     * hold another half of this quota.
     */
    RAFT_APPENDS(4, 1.5, 8, NO_MAX),
    RAFT_SEND_QUEUES(4, 1, 8, 256),
    /** The index of entry positions in the Raft log, which grows while a follower is down. */
    RAFT_LOG_INDEX(2, 1, 8, NO_MAX),

    /**
     * PD's keys, history and leases, which may exceed the quota by a sixteenth. A follower holds a
     * second copy while it installs a snapshot; the leader uses that headroom to parse HTTP bodies.
     */
    PD_METADATA(16, 2.125, 0, NO_MAX),
    /**
     * PD's Raft log since the last snapshot. The log of the previous snapshot interval is also
     * kept, for lagging members.
     */
    PD_LOG(2, 2, 0, NO_MAX),
    PD_WATCHES(2, 1, 0, NO_MAX),
    PD_WATCH_EVENTS(2, 1, 0, NO_MAX);

    private final int heapSixtyFourths;
    private final double peakFactor;
    private final long minMib;
    private final long maxMib;

    Share(int heapSixtyFourths, double peakFactor, long minMib, long maxMib) {
      this.heapSixtyFourths = heapSixtyFourths;
      this.peakFactor = peakFactor;
      this.minMib = minMib;
      this.maxMib = maxMib;
    }

    /** The quota in this process. */
    public long bytes() {
      return bytes(Runtime.getRuntime().maxMemory());
    }

    public long bytes(long heapBytes) {
      return Math.clamp(heapBytes / 64 * heapSixtyFourths, minMib * MIB, maxMib * MIB);
    }

    /** Returns the maximum heap usage under this quota, which may exceed the quota itself. */
    public long peakBytes(long heapBytes) {
      return (long) (peakFactor * bytes(heapBytes));
    }
  }

  /** Returns the default budget for the given memory limit and heap size. */
  public static MemoryBudget of(long memoryBytes, long heapBytes) {
    long nonHeapBytes = Math.max(0, memoryBytes - heapBytes);
    long direct = Math.min(heapBytes, Math.max(64 * MIB, nonHeapBytes / 6));
    long overhead = 192 * MIB + heapBytes / 16 + rowCacheBytes(heapBytes);
    return new MemoryBudget(memoryBytes, heapBytes, direct, 0, 0, overhead)
        .withMemtables(nonHeapBytes / 6);
  }

  /** Resizes the memtables, and adjusts the block cache to compensate. */
  public MemoryBudget withMemtables(long bytes) {
    long nonHeapBytes = memoryBytes - heapBytes;
    long availableBytes = nonHeapBytes - nonHeapBytes / 12 - directBytes - overheadBytes - bytes;
    long cache = Math.max(8 * MIB, Math.min(availableBytes, memoryBytes / 100 * 45));
    return new MemoryBudget(memoryBytes, heapBytes, directBytes, bytes, cache, overheadBytes);
  }

  public MemoryBudget withBlockCache(long bytes) {
    return new MemoryBudget(
        memoryBytes, heapBytes, directBytes, memtableBytes, bytes, overheadBytes);
  }

  /** Returns the size of the row cache, which is off-heap but proportional to the heap. */
  public static long rowCacheBytes(long heapBytes) {
    return Math.min(heapBytes / 16, 1024 * MIB);
  }

  /** Returns one server's even share of this budget, with small caches. */
  public MemoryBudget sharedBy(int servers) {
    long perServerBytes = memoryBytes / servers;
    return of(perServerBytes, Math.min(heapBytes, Math.max(96 * MIB, perServerBytes / 3)));
  }

  public long totalBytes() {
    return heapBytes + directBytes + memtableBytes + blockCacheBytes + overheadBytes;
  }

  public boolean fits() {
    return totalBytes() <= memoryBytes;
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "up to %d of %d MiB of memory: heap %d, network buffers %d, memtables %d, block cache %d,"
            + " JVM overhead %d",
        totalBytes() / MIB,
        memoryBytes / MIB,
        heapBytes / MIB,
        directBytes / MIB,
        memtableBytes / MIB,
        blockCacheBytes / MIB,
        overheadBytes / MIB);
  }
}
