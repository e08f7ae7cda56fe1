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
import io.rutile.region.RaftKv;
import io.rutile.txn.deadlock.DeadlockTransport;
import io.rutile.txn.pool.TaskPools;
import java.time.Duration;
import java.util.Map;

/**
 * The dependencies of one store's transaction layer. The caller owns them and closes them after the
 * layer.
 *
 * @param deadlocks the connection to the deadlock detector's leader, if that is another store
 * @param engine the engine for local work that bypasses replication
 * @param pools creates the thread pools
 * @param memory limits the memory of running requests and their responses
 */
public record StorageOptions(
    Settings settings,
    RaftKv raftKv,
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

  /** Options without a memory limit. */
  public StorageOptions(
      Settings settings,
      RaftKv raftKv,
      KvEngine engine,
      TimestampOracle oracle,
      DeadlockTransport deadlocks,
      Clock clock,
      Timers timers,
      TaskPools pools,
      MetricRegistry metrics) {
    this(
        settings,
        raftKv,
        engine,
        oracle,
        deadlocks,
        clock,
        timers,
        pools,
        metrics,
        MemoryQuota.unlimited());
  }

  /** The settings and the storage API version. */
  public record Settings(
      APIVersion apiVersion, Reads reads, Writes writes, Locks locks, MaxTs maxTs) {
    /** The defaults for a machine with {@code cores} CPUs. */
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

  /** The defaults that depend on the number of CPUs, by config key. */
  public static Map<String, String> derived(int cores) {
    int writers = cores >= 16 ? 8 : Math.clamp(cores / 2, 1, 4);
    return Map.of(READERS, Math.max(4, cores * 4 / 5) + "", WRITERS, writers + "");
  }

  /** The read pool. */
  public record Reads(
      @Setting(
              key = READERS,
              about =
                  "Number of reads that run at once. Gets and small scans may use a quarter more.",
              byDefault = "4",
              derived = true,
              min = "1",
              max = "1024",
              online = true)
          int threads,
      @Setting(
              key = "readpool.unified.max-tasks-per-worker",
              about = "Maximum number of queued reads per thread of the unified read pool.",
              byDefault = "2000",
              min = "2",
              online = true)
          int maxTasksPerThread) {}

  /** The scheduler. */
  @Section("storage")
  public record Writes(
      @Setting(
              about = "Maximum key size, in bytes; transactional keys are measured after encoding.",
              byDefault = "8192",
              min = "1",
              max = "65536")
          int maxKeySize,
      @Setting(
              key = WRITERS,
              about = "Number of scheduler worker threads, which execute write commands.",
              byDefault = "1",
              derived = true,
              min = "1",
              max = "1024",
              online = true)
          int threads,
      @Setting(
              key = "scheduler-concurrency",
              about = "Number of latch slots, which serialize concurrent writes to the same key.",
              byDefault = "524288",
              min = "1",
              max = "2097152")
          int latchSlots,
      @Setting(
              key = "scheduler-pending-write-threshold",
              about =
                  "Size of pending writes above which new writes are rejected with ServerIsBusy.",
              byDefault = "100MB",
              min = "1KB",
              bytes = true,
              online = true)
          long pendingWriteThreshold,
      @Setting(
              about = "Memory for writes in flight, above which new ones get ServerIsBusy.",
              byDefault = "256MB",
              derived = true,
              min = "1MB",
              bytes = true,
              online = true)
          long memoryQuota,
      @Setting(
              key = "txn-status-cache-capacity",
              about =
                  "Maximum number of entries in the transaction status cache, at 16 bytes each.",
              byDefault = "262144",
              min = "0",
              max = "16777216")
          int txnStatusCapacity) {}

  /** Pessimistic locks. */
  @Section("pessimistic-txn")
  public record Locks(
      @Setting(
              key = "wait-for-lock-timeout",
              about = "Maximum time that a request waits for a pessimistic lock.",
              byDefault = "1s",
              min = "1ms",
              alsoMillis = true,
              online = true)
          Duration waitTimeout,
      @Setting(
              key = "wake-up-delay-duration",
              about =
                  "Delay between waking the first waiter for a released lock and waking the"
                      + " others.",
              byDefault = "20ms",
              alsoMillis = true,
              online = true)
          Duration wakeUpDelay,
      @Setting(
              about =
                  "Whether a pessimistic lock is acknowledged before it is replicated. Prewrite"
                      + " repairs a lost lock if there is no conflict.",
              byDefault = "true",
              online = true)
          boolean pipelined,
      @Setting(
              about =
                  "Whether a leader keeps pessimistic locks in memory instead of replicating them."
                      + " Requires pipelined.",
              byDefault = "true",
              online = true)
          boolean inMemory,
      @Setting(
              key = "in-memory-peer-size-limit",
              about =
                  "Memory for the pessimistic locks of one region; further ones are replicated.",
              byDefault = "512KB",
              bytes = true,
              online = true)
          long regionLimitBytes,
      @Setting(
              key = "in-memory-instance-size-limit",
              about =
                  "Memory for the pessimistic locks of all regions; further ones are replicated.",
              byDefault = "100MB",
              derived = true,
              bytes = true,
              online = true)
          long storeLimitBytes) {}

  /** The upper bound on max_ts. */
  @Section("storage.max-ts")
  public record MaxTs(
      @Setting(
              about = "Maximum time by which a read timestamp may be ahead of PD's TSO.",
              byDefault = "60s")
          Duration maxDrift,
      @Setting(
              key = "cache-sync-interval",
              about = "Interval at which the max_ts limit is refreshed from PD's TSO.",
              byDefault = "15s",
              min = "1s")
          Duration syncInterval) {}

  /** The foreground write quota, meant for small machines. */
  @Section("quota")
  public record Quota(
      @Setting(
              key = "foreground-write-bandwidth",
              about =
                  "Foreground write throughput, in bytes per second, above which writes are"
                      + " delayed; 0 means no limit.",
              byDefault = "0",
              bytes = true,
              online = true)
          long writeBytesPerSecond,
      @Setting(
              key = "max-delay-duration",
              about = "Maximum time that the write quota delays one request.",
              byDefault = "500ms",
              online = true)
          Duration maxDelay) {}
}
