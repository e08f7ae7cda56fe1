package io.rutile.txn.storage;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.RegionGate;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.pool.TaskPools;
import java.time.Duration;
import java.util.Map;

/**
 * Everything the transaction layer of one store is given. All of it belongs to the caller, who
 * closes it after the layer.
 *
 * @param deadlocks the way to the store that finds deadlocks while this one does not
 * @param engine for work on this store only that bypasses replication
 * @param pools where the work is done
 * @param memory limits what the responses to reads hold together
 */
public record StorageOptions(
    Settings settings,
    RegionGate gate,
    KvEngine engine,
    TimestampOracle oracle,
    DeadlockTransport deadlocks,
    Clock clock,
    Timers timers,
    TaskPools pools,
    MetricRegistry metrics,
    MemoryQuota memory) {
  private static final String READERS = "readpool.unified.max-thread-count";
  private static final String WRITERS = "storage.scheduler-worker-pool-size";

  /** Options without a limit of memory. */
  public StorageOptions(
      Settings settings,
      RegionGate gate,
      KvEngine engine,
      TimestampOracle oracle,
      DeadlockTransport deadlocks,
      Clock clock,
      Timers timers,
      TaskPools pools,
      MetricRegistry metrics) {
    this(
        settings,
        gate,
        engine,
        oracle,
        deadlocks,
        clock,
        timers,
        pools,
        metrics,
        MemoryQuota.unlimited());
  }

  /** Settings, and the format of what is stored. */
  public record Settings(
      APIVersion apiVersion, Reads reads, Writes writes, Locks locks, MaxTs maxTs) {
    /** All at their defaults for a machine with so many processors. */
    public static Settings defaults(APIVersion apiVersion, int cores) {
      Map<String, String> threads = derived(cores);
      return new Settings(
          apiVersion,
          ConfigRecords.with(
              ConfigRecords.defaults(Reads.class), Map.of(READERS, threads.get(READERS))),
          ConfigRecords.with(
              ConfigRecords.defaults(Writes.class), Map.of(WRITERS, threads.get(WRITERS))),
          ConfigRecords.defaults(Locks.class),
          ConfigRecords.defaults(MaxTs.class));
    }
  }

  /** What follows from the heap size, by key. A write is copied several times on its way. */
  public static Map<String, String> derivedFromHeap(long heapBytes) {
    return Map.of("storage.memory-quota", Math.clamp(heapBytes / 12, 8 << 20, 256 << 20) + "");
  }

  /** What follows from the number of processors, by key. */
  public static Map<String, String> derived(int cores) {
    int writers = cores >= 16 ? 8 : Math.clamp(cores / 2, 1, 4);
    return Map.of(READERS, Math.max(4, cores * 4 / 5) + "", WRITERS, writers + "");
  }

  /** The read pool. */
  public record Reads(
      @Setting(
              key = READERS,
              about = "Threads that serve reads.",
              byDefault = "4",
              derived = true,
              min = "1",
              max = "1024",
              online = true)
          int threads,
      @Setting(
              key = "readpool.unified.max-tasks-per-worker",
              about = "Reads that may wait for each of them.",
              byDefault = "2000",
              min = "2",
              online = true)
          int maxTasksPerThread) {}

  /** The scheduler. */
  @Section("storage")
  public record Writes(
      @Setting(
              about = "The longest key, in bytes; of a transactional one as it is encoded.",
              byDefault = "8192",
              min = "1",
              max = "65536")
          int maxKeySize,
      @Setting(
              key = WRITERS,
              about = "Threads that run writes.",
              byDefault = "1",
              derived = true,
              min = "1",
              max = "1024",
              online = true)
          int threads,
      @Setting(
              key = "scheduler-concurrency",
              about = "Slots among which keys that are being written are spread.",
              byDefault = "524288",
              min = "1",
              max = "2097152")
          int latchSlots,
      @Setting(
              key = "scheduler-pending-write-threshold",
              about = "Bytes of writes under way above which further ones are sent back.",
              byDefault = "100MB",
              min = "1KB",
              bytes = true,
              online = true)
          long pendingWriteThreshold,
      @Setting(
              about = "Memory for writes in flight, above which new ones are refused as busy.",
              byDefault = "256MB",
              derived = true,
              min = "1MB",
              bytes = true,
              online = true)
          long memoryQuota,
      @Setting(
              key = "txn-status-cache-capacity",
              about = "Transactions whose outcome is remembered, 16 bytes each.",
              byDefault = "262144",
              min = "0",
              max = "16777216")
          int txnStatusCapacity) {}

  /** Pessimistic locks. */
  @Section("pessimistic-txn")
  public record Locks(
      @Setting(
              key = "wait-for-lock-timeout",
              about = "How long a request waits for a lock at most.",
              byDefault = "1s",
              min = "1ms",
              alsoMillis = true,
              online = true)
          Duration waitTimeout,
      @Setting(
              key = "wake-up-delay-duration",
              about = "How long after the first waiter the others wake up.",
              byDefault = "20ms",
              alsoMillis = true,
              online = true)
          Duration wakeUpDelay,
      @Setting(
              about =
                  "Whether a lock is answered before it is replicated. One that gets lost is made"
                      + " good when its key is written.",
              byDefault = "true",
              online = true)
          boolean pipelined) {}

  /** The limit of the greatest timestamp of a reader. */
  @Section("storage.max-ts")
  public record MaxTs(
      @Setting(about = "How far ahead of PD's time a reader's timestamp may be.", byDefault = "60s")
          Duration maxDrift,
      @Setting(
              key = "cache-sync-interval",
              about = "How often PD's time is asked for.",
              byDefault = "15s",
              min = "1s")
          Duration syncInterval) {}

  /** How much of a small machine the writes of clients may use. */
  @Section("quota")
  public record Quota(
      @Setting(
              key = "foreground-write-bandwidth",
              about =
                  "Bytes that clients write per second before their writes are delayed; 0 for no"
                      + " limit.",
              byDefault = "0",
              bytes = true,
              online = true)
          long writeBytesPerSecond,
      @Setting(
              key = "max-delay-duration",
              about = "The longest such delay of one write.",
              byDefault = "500ms",
              online = true)
          Duration maxDelay) {}
}
