package io.rutile.store.settings;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.base.memory.MemoryBudget.Share;
import java.time.Duration;
import java.util.Map;

/**
 * The store's settings, grouped by topic: the {@code [raftstore]} section, and the split and
 * snapshot settings of {@code [coprocessor]}, {@code [split]} and {@code [server]}.
 */
public record RaftstoreConfig(
    ElectionConfig election,
    Log log,
    Split split,
    Heartbeat heartbeat,
    Peers peers,
    Snapshots snapshots,
    Pools pools,
    ScrubConfig scrub) {

  /** The Raft log. */
  @Section("raftstore")
  public record Log(
      @Setting(
              key = "raft-max-size-per-msg",
              about = "Maximum size of the entries in one Raft append message.",
              byDefault = "1MB",
              min = "1KB",
              max = "3GB",
              bytes = true,
              online = true)
          long maxSizePerMessageBytes,
      @Setting(
              key = "raft-max-inflight-msgs",
              about = "Maximum number of Raft append messages in flight to one follower.",
              byDefault = "256",
              min = "1",
              max = "16384",
              online = true)
          int maxInflightMessages,
      @Setting(
              key = "raft-entry-max-size",
              about = "Maximum size of a Raft entry, which also limits the size of a write.",
              byDefault = "8MB",
              min = "1KB",
              max = "3GB",
              bytes = true,
              online = true)
          long entryMaxBytes,
      @Setting(
              key = "raft-log-gc-tick-interval",
              about = "Interval between checks for Raft logs to compact.",
              byDefault = "3s",
              min = "1ms",
              online = true)
          Duration gcTick,
      @Setting(
              key = "raft-log-gc-threshold",
              about = "Minimum number of entries that makes a Raft log worth compacting.",
              byDefault = "50",
              min = "1",
              online = true)
          long gcThreshold,
      @Setting(
              key = "raft-log-gc-count-limit",
              about =
                  "Number of entries above which a Raft log is compacted even if a follower still"
                      + " needs them.",
              byDefault = "196608",
              derived = true,
              min = "1",
              online = true)
          long gcCountLimit,
      @Setting(
              key = "raft-log-gc-size-limit",
              about =
                  "Size above which a Raft log is compacted even if a follower still needs its"
                      + " entries.",
              byDefault = "192MB",
              derived = true,
              bytes = true,
              online = true)
          long gcSizeLimitBytes,
      @Setting(
              key = "raft-log-reserve-max-ticks",
              about =
                  "Number of Raft log GC ticks after which a log below raft-log-gc-threshold is"
                      + " compacted anyway.",
              byDefault = "6",
              min = "0")
          int reserveMaxTicks,
      @Setting(
              about =
                  "Maximum number of committed entries that a leader applies before its own Raft"
                      + " log has synced them; 0 makes it wait for its disk.",
              byDefault = "1024",
              min = "0",
              max = "1000000000",
              online = true)
          long maxApplyUnpersistedLogLimit,
      @Setting(
              about = "Size of the Raft entry cache, shared by all regions; 0 for the default.",
              byDefault = "0KB",
              bytes = true,
              internal = true)
          long entryCacheBytes,
      @Setting(
              about = "Heap for the entries that wait for the Raft log; 0 for the default.",
              byDefault = "0KB",
              bytes = true,
              internal = true)
          long appendBacklogBytes,
      @Setting(
              about = "Whether multiple writes may be batched into one Raft entry.",
              byDefault = "true",
              online = true)
          boolean cmdBatch) {
    public Log {
      entryCacheBytes = entryCacheBytes == 0 ? Share.RAFT_ENTRY_CACHE.bytes() : entryCacheBytes;
      appendBacklogBytes =
          appendBacklogBytes == 0 ? Share.RAFT_APPENDS.bytes() : appendBacklogBytes;
    }
  }

  /** When and where regions split. */
  public record Split(
      @Setting(
              key = "raftstore.split-region-check-tick-interval",
              about = "Interval between checks for regions that need to split.",
              byDefault = "10s",
              min = "1ms",
              online = true)
          Duration checkTick,
      @Setting(
              key = "raftstore.region-split-check-diff",
              about =
                  "Bytes written to a region since its last split check that trigger another"
                      + " check.",
              byDefault = "16MB",
              derived = true,
              bytes = true,
              online = true)
          long checkDiffBytes,
      @Setting(
              key = RegionLimits.MAX_SIZE,
              about = "Size above which a region splits; defaults to 1.5 times region-split-size.",
              byDefault = "384MB",
              derived = true,
              min = "1KB",
              bytes = true,
              online = true)
          long regionMaxBytes,
      @Setting(
              key = "coprocessor.region-split-size",
              about = "Target size of the regions that a split creates.",
              byDefault = "256MB",
              min = "1KB",
              bytes = true,
              online = true)
          long regionSplitBytes,
      @Setting(
              key = RegionLimits.MAX_KEYS,
              about =
                  "Number of committed MVCC versions above which a region splits; defaults to 1.5"
                      + " times region-split-keys. RawKV data splits by size only.",
              byDefault = "3840000",
              derived = true,
              min = "1",
              online = true)
          long regionMaxKeys,
      @Setting(
              key = RegionLimits.SPLIT_KEYS,
              about =
                  "Target number of keys in the regions that a split creates; defaults to 10,000"
                      + " per MB of region-split-size.",
              byDefault = "2560000",
              derived = true,
              min = "1",
              online = true)
          long regionSplitKeys,
      @Setting(
              key = "coprocessor.batch-split-limit",
              about = "Maximum number of new regions that one batch split creates.",
              byDefault = "10",
              min = "1",
              max = "1000",
              online = true)
          int batchSplitLimit,
      @Setting(
              key = "raftstore.right-derive-when-split",
              about = "Whether the rightmost region keeps the original region ID after a split.",
              byDefault = "true")
          boolean rightDerive,
      LoadSplit load,
      Buckets buckets) {}

  /** Region buckets. */
  @Section("coprocessor")
  public record Buckets(
      @Setting(
              key = "enable-region-bucket",
              about = "Whether regions are divided into buckets, whose traffic is reported to PD.",
              byDefault = "false",
              online = true)
          boolean enabled,
      @Setting(
              key = "region-bucket-size",
              about = "Target size of a region bucket.",
              byDefault = "50MB",
              min = "1KB",
              bytes = true,
              online = true)
          long bytes,
      @Setting(
              key = "raftstore.report-region-buckets-tick-interval",
              about = "Interval at which a leader reports its region's buckets to PD.",
              byDefault = "10s",
              min = "1ms",
              online = true)
          Duration reportInterval) {}

  /** Load-based splitting. */
  @Section("split")
  public record LoadSplit(
      @Setting(
              about =
                  "Read QPS above which a region is split by load; 0 disables load-based"
                      + " splitting.",
              byDefault = "3000",
              online = true)
          long qpsThreshold,
      @Setting(
              about =
                  "Read throughput, in bytes per second, above which a region is split by load.",
              byDefault = "30MB",
              min = "1B",
              bytes = true,
              online = true)
          long byteThreshold,
      @Setting(
              about =
                  "Number of consecutive seconds that a region must exceed a load threshold before"
                      + " it is split.",
              byDefault = "10",
              min = "1",
              max = "10000",
              online = true)
          int detectTimes,
      @Setting(
              about = "Minimum number of sampled reads needed to choose a load-based split key.",
              byDefault = "100",
              min = "1",
              max = "600",
              online = true)
          int sampleThreshold,
      @Setting(
              key = "split-balance-score",
              about =
                  "Maximum imbalance of reads between the two sides of a load-based split key, from"
                      + " 0 to 1.",
              byDefault = "0.8",
              online = true)
          double balanceScore,
      @Setting(
              key = "split-contained-score",
              about = "Maximum fraction of reads that may span a load-based split key.",
              byDefault = "0.5",
              online = true)
          double containedScore) {}

  /** PD heartbeats and store health. */
  @Section("raftstore")
  public record Heartbeat(
      @Setting(
              key = "pd-heartbeat-tick-interval",
              about = "Interval between region heartbeats to PD.",
              byDefault = "1m",
              min = "1ms",
              online = true)
          Duration region,
      @Setting(
              key = "pd-store-heartbeat-tick-interval",
              about = "Interval between store heartbeats to PD.",
              byDefault = "10s",
              min = "1ms",
              online = true)
          Duration store,
      @Setting(
              key = "inspect-interval",
              about = "Raft log write latency above which the store's slow score rises.",
              byDefault = "100ms",
              min = "1ms")
          Duration inspect,
      @Setting(
              key = "disk-stall-timeout",
              about =
                  "Time after which a pending write to the Raft log or the data disk makes the"
                      + " store transfer its leaders to stores whose disks respond; 0 disables this.",
              byDefault = "1s",
              online = true)
          Duration diskStall,
      @Setting(
              key = "warm-up-duration",
              about =
                  "Time that a returning store spends as a follower of active regions before it"
                      + " accepts leader transfers.",
              byDefault = "10s",
              online = true)
          Duration warmUp) {}

  /** Peer lifecycle, leader transfers, merges and consistency checks. */
  @Section("raftstore")
  public record Peers(
      @Setting(
              key = "max-peer-down-duration",
              about = "Time without a response after which a peer is reported to PD as down.",
              byDefault = "10m",
              online = true)
          Duration maxPeerDown,
      @Setting(
              key = "max-leader-missing-duration",
              about =
                  "Time without a leader after which a peer asks PD whether it is still a member of"
                      + " its region.",
              byDefault = "2h",
              online = true)
          Duration maxLeaderMissing,
      @Setting(
              key = "peer-stale-state-check-interval",
              about = "Interval at which a peer checks whether its leader is missing.",
              byDefault = "5m",
              min = "1ms",
              online = true)
          Duration staleCheck,
      @Setting(
              about =
                  "Maximum number of log entries that the target of a leader transfer may lag"
                      + " behind.",
              byDefault = "128",
              min = "10")
          long leaderTransferMaxLogLag,
      @Setting(
              about =
                  "Maximum number of log entries that a peer may lag behind when its region is"
                      + " merged.",
              byDefault = "10",
              min = "0")
          long mergeMaxLogGap,
      @Setting(
              key = "merge-check-tick-interval",
              about = "Interval between progress checks of a pending merge.",
              byDefault = "2s",
              min = "1ms",
              online = true)
          Duration mergeCheck,
      @Setting(
              key = "consistency-check-interval",
              about = "Interval between replica consistency checks; 0 disables them.",
              byDefault = "0s",
              online = true)
          Duration consistencyCheck,
      @Setting(
              key = "coprocessor.consistency-check-method",
              about =
                  "Method of the replica consistency check; must match any TiKV stores in the"
                      + " cluster. Beside them, raw compares nothing after GC or with TTL enabled.",
              byDefault = "mvcc",
              oneOf = {"mvcc", "raw"})
          String consistencyMethod) {}

  /** Snapshots. */
  @Section("raftstore")
  public record Snapshots(
      @Setting(
              key = "snap-mgr-gc-tick-interval",
              about = "Interval between checks for stale snapshot files.",
              byDefault = "1m",
              min = "1ms",
              online = true)
          Duration gcTick,
      @Setting(
              key = "snap-gc-timeout",
              about = "Age at which an unused snapshot file is deleted.",
              byDefault = "4h",
              online = true)
          Duration gcTimeout,
      @Setting(
              key = "server.snap-io-max-bytes-per-sec",
              about =
                  "Bytes per second at which snapshots are built and sent, and at which PD moves"
                      + " replicas to this store; 0 means no limit.",
              byDefault = "100MB",
              bytes = true,
              online = true)
          long ioMaxBytesPerSecond,
      @Setting(
              key = "server.concurrent-send-snap-limit",
              about = "Maximum number of snapshots sent concurrently.",
              byDefault = "32",
              min = "1",
              online = true)
          int maxConcurrentSend,
      @Setting(
              key = "server.concurrent-recv-snap-limit",
              about = "Maximum number of snapshots received concurrently.",
              byDefault = "32",
              min = "1",
              online = true)
          int maxConcurrentReceive) {}

  /** Threads and queues. */
  @Section("raftstore")
  public record Pools(
      @Setting(
              key = "store-pool-size",
              about = "Number of raftstore threads, which run Raft for the regions.",
              byDefault = "2",
              derived = true,
              min = "1",
              max = "256")
          int storeLoops,
      @Setting(
              key = "store-io-pool-size",
              about =
                  "Number of Raft log writer threads: 0 writes on the raftstore threads, any other"
                      + " value uses one dedicated thread.",
              byDefault = "1",
              min = "0",
              max = "256")
          int logWriters,
      @Setting(
              key = "apply-pool-size",
              about = "Number of threads that apply committed Raft entries.",
              byDefault = "2",
              derived = true,
              min = "1",
              max = "256")
          int applyWorkers,
      @Setting(
              key = "snap-generator-pool-size",
              about = "Number of threads that generate snapshots.",
              byDefault = "2",
              min = "1",
              max = "16")
          int snapshotBuilders,
      @Setting(
              about =
                  "Queue length at which a raftstore thread refuses requests. It drops Raft messages"
                      + " beyond this many, plus four for each of its regions.",
              byDefault = "40960",
              min = "1")
          int notifyCapacity,
      @Setting(
              about =
                  "Maximum number of messages that a raftstore thread handles per loop iteration.",
              byDefault = "4096",
              min = "1",
              online = true)
          int messagesPerTick,
      @Setting(
              key = "server.raft-msg-max-batch-size",
              about = "Maximum number of Raft messages sent to a store in one batch.",
              byDefault = "256",
              min = "1",
              online = true)
          int messagesPerFrame,
      @Setting(
              key = "server.grpc-raft-conn-num",
              about =
                  "Number of Raft connections to each other store; at most one per raftstore thread is used.",
              byDefault = "1",
              derived = true,
              min = "1",
              max = "64",
              formerlyIgnored = true)
          int raftConnections,
      @Setting(
              about =
                  "Number of active regions in one loop iteration at which a region's new writes"
                      + " are batched behind its in-flight ones.",
              byDefault = "16",
              internal = true)
          int crowd) {}

  public static RaftstoreConfig defaults() {
    return ConfigRecords.defaults(RaftstoreConfig.class);
  }

  /**
   * Returns the defaults that depend on the region size, by setting key. They keep the log for slow
   * followers for as long as sending it is cheaper than sending a snapshot.
   */
  public static Map<String, String> derived(long regionBytes) {
    long logBytes = regionBytes * 3 / 4;
    return Map.of(
        "raftstore.raft-log-gc-size-limit", logBytes + "",
        // Assumes entries of 1 KiB.
        "raftstore.raft-log-gc-count-limit", Math.max(1, logBytes >> 10) + "",
        "raftstore.region-split-check-diff", regionBytes / 16 + "");
  }

  /**
   * One store loop's share of the append backlog. The incoming appends in its mailbox are limited
   * to half of this. A leader's flow control is per region, so only the follower's store can bound
   * the total.
   */
  public long loopBacklogBytes() {
    return log.appendBacklogBytes() / pools.storeLoops();
  }

  /** A copy with one setting changed, by its full key, such as {@code raftstore.cmd-batch}. */
  public RaftstoreConfig with(String key, Object value) {
    return with(Map.of(key, value));
  }

  public RaftstoreConfig with(Map<String, ?> settings) {
    return ConfigRecords.with(this, settings);
  }
}
