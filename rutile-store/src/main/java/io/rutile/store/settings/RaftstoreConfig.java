package io.rutile.store.settings;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.raft.core.LeaderLease;
import java.time.Duration;
import java.util.Map;

/**
 * Settings of the store, grouped by what they tune: section {@code [raftstore]}, and what sections
 * {@code [coprocessor]}, {@code [split]} and {@code [server]} say of splits and snapshots.
 */
public record RaftstoreConfig(
    Election election,
    Log log,
    Split split,
    Heartbeat heartbeat,
    Peers peers,
    Snapshots snapshots,
    Pools pools) {

  /** Ticks and leases. */
  @Section("raftstore")
  public record Election(
      @Setting(
              about = "Ask before an election, so that a peer that was away disturbs nobody.",
              byDefault = "true")
          boolean prevote,
      @Setting(
              key = "raft-base-tick-interval",
              about = "The unit of elections and leases.",
              byDefault = "1s",
              min = "1ms")
          Duration baseTick,
      @Setting(
              key = "raft-heartbeat-ticks",
              about = "Ticks between a leader's heartbeats.",
              byDefault = "2",
              min = "1")
          int heartbeatTicks,
      @Setting(
              key = "raft-election-timeout-ticks",
              about = "Ticks without a heartbeat after which a peer elects.",
              byDefault = "10",
              min = "2")
          int electionTicks,
      @Setting(
              key = "raft-min-election-timeout-ticks",
              about = "The least of such ticks; raft-election-timeout-ticks when 0.",
              byDefault = "0",
              min = "0")
          int minElectionTicks,
      @Setting(
              key = "raft-max-election-timeout-ticks",
              about = "Their limit; twice raft-election-timeout-ticks when 0.",
              byDefault = "0",
              min = "0")
          int maxElectionTicks,
      @Setting(
              key = "raft-store-max-leader-lease",
              about =
                  "How long a leader may read without asking; cut to what the election timeout"
                      + " allows.",
              byDefault = "9s",
              online = true)
          Duration maxLeaderLease,
      @Setting(
              about = "Vote at once after a restart, although a lease may still be valid.",
              byDefault = "false")
          boolean allowUnsafeVoteAfterStart,
      @Setting(
              key = "raft-read-index-retry-interval-ticks",
              about = "Ticks after which a leader is asked again for a read index.",
              byDefault = "4",
              min = "1")
          int readIndexRetryTicks,
      @Setting(
              key = "raft-election-priority",
              about =
                  "Of peers that know as much, one on a store of the greatest priority is elected:"
                      + " give less to a distant data centre.",
              byDefault = "0",
              min = "0")
          int priority,
      @Setting(about = "Whether idle regions stop ticking.", byDefault = "true")
          boolean hibernateRegions) {

    public Election {
      if (electionTicks <= heartbeatTicks) {
        throw new IllegalArgumentException(
            "raft-election-timeout-ticks = "
                + electionTicks
                + " must be above raft-heartbeat-ticks = "
                + heartbeatTicks);
      }
      if (maxLeaderLease.compareTo(baseTick.multipliedBy(electionTicks)) > 0) {
        throw new IllegalArgumentException(
            "raft-store-max-leader-lease = \""
                + new ReadableDuration(maxLeaderLease)
                + "\" must not be above the election timeout, raft-base-tick-interval *"
                + " raft-election-timeout-ticks");
      }
      int min = minElectionTicks;
      int max = maxElectionTicks;
      if (min != 0 && min < electionTicks || max != 0 && max <= Math.max(min, 1)) {
        throw new IllegalArgumentException(
            "raft-min-election-timeout-ticks must not be below raft-election-timeout-ticks, and"
                + " raft-max-election-timeout-ticks must be above it");
      }
    }

    /** Length of a leader's lease: as long as voters hold still, or less. */
    public long leaseNanos() {
      return Math.min(
          maxLeaderLease.toNanos(), LeaderLease.length(electionTicks, baseTick.toNanos()));
    }
  }

  /** The Raft log. */
  @Section("raftstore")
  public record Log(
      @Setting(
              key = "raft-max-size-per-msg",
              about = "Bytes of one message of entries.",
              byDefault = "1MB",
              min = "1KB",
              max = "3GB",
              bytes = true,
              online = true)
          long maxSizePerMessageBytes,
      @Setting(
              key = "raft-max-inflight-msgs",
              about = "Messages on their way to one follower.",
              byDefault = "256",
              min = "1",
              max = "16384",
              online = true)
          int maxInflightMessages,
      @Setting(
              key = "raft-entry-max-size",
              about = "The largest entry, and so the largest write.",
              byDefault = "8MB",
              min = "1KB",
              max = "3GB",
              bytes = true,
              online = true)
          long entryMaxBytes,
      @Setting(
              key = "raft-log-gc-tick-interval",
              about = "How often logs are looked at for compaction.",
              byDefault = "3s",
              min = "1ms",
              online = true)
          Duration gcTick,
      @Setting(
              key = "raft-log-gc-threshold",
              about = "Entries that are not worth a compaction.",
              byDefault = "50",
              min = "1",
              online = true)
          long gcThreshold,
      @Setting(
              key = "raft-log-gc-count-limit",
              about = "Entries beyond which a slow follower is not waited for.",
              byDefault = "196608",
              derived = true,
              min = "1",
              online = true)
          long gcCountLimit,
      @Setting(
              key = "raft-log-gc-size-limit",
              about = "Bytes beyond which a slow follower is not waited for.",
              byDefault = "192MB",
              derived = true,
              bytes = true,
              online = true)
          long gcSizeLimitBytes,
      @Setting(
              key = "raft-log-reserve-max-ticks",
              about = "Checks after which few entries are compacted too.",
              byDefault = "6",
              min = "0")
          int reserveMaxTicks,
      @Setting(
              about = "Bytes of entries kept in memory, over all regions.",
              byDefault = "64MB",
              bytes = true,
              internal = true)
          long entryCacheBytes,
      @Setting(
              about = "Whether several writes may share an entry.",
              byDefault = "true",
              online = true)
          boolean cmdBatch) {}

  /** When and where regions split. */
  public record Split(
      @Setting(
              key = "raftstore.split-region-check-tick-interval",
              about = "How often regions are looked at for splits.",
              byDefault = "10s",
              min = "1ms",
              online = true)
          Duration checkTick,
      @Setting(
              key = "raftstore.region-split-check-diff",
              about = "Bytes written to a region since its last check that make it worth one.",
              byDefault = "16MB",
              derived = true,
              bytes = true,
              online = true)
          long checkDiffBytes,
      @Setting(
              key = RegionLimits.MAX_SIZE,
              about = "Bytes above which a region splits; by default 1.5 times those of the parts.",
              byDefault = "384MB",
              derived = true,
              min = "1KB",
              bytes = true,
              online = true)
          long regionMaxBytes,
      @Setting(
              key = "coprocessor.region-split-size",
              about = "Bytes of the parts.",
              byDefault = "256MB",
              min = "1KB",
              bytes = true,
              online = true)
          long regionSplitBytes,
      @Setting(
              key = RegionLimits.MAX_KEYS,
              about =
                  "Committed versions above which a region splits, by default 1.5 times those of"
                      + " the parts; raw keys do not count.",
              byDefault = "3840000",
              derived = true,
              min = "1",
              online = true)
          long regionMaxKeys,
      @Setting(
              key = RegionLimits.SPLIT_KEYS,
              about = "Keys of the parts; by default 10,000 for each MB of their size.",
              byDefault = "2560000",
              derived = true,
              min = "1",
              online = true)
          long regionSplitKeys,
      @Setting(
              key = "coprocessor.batch-split-limit",
              about = "Parts that one split makes at most.",
              byDefault = "10",
              min = "1",
              max = "1000",
              online = true)
          int batchSplitLimit,
      @Setting(
              key = "raftstore.right-derive-when-split",
              about = "After a split, the last part keeps the region's id.",
              byDefault = "true")
          boolean rightDerive,
      LoadSplit load,
      Buckets buckets) {}

  /** Parts into which regions are divided for those to whom a region is too coarse. */
  @Section("coprocessor")
  public record Buckets(
      @Setting(
              key = "enable-region-bucket",
              about = "Regions are divided into buckets, whose traffic PD hears of.",
              byDefault = "false",
              online = true)
          boolean enabled,
      @Setting(
              key = "region-bucket-size",
              about = "Bytes of a bucket.",
              byDefault = "50MB",
              min = "1KB",
              bytes = true,
              online = true)
          long bytes,
      @Setting(
              key = "raftstore.report-region-buckets-tick-interval",
              about = "How often a leader reports its region's buckets to PD.",
              byDefault = "10s",
              min = "1ms",
              online = true)
          Duration reportInterval) {}

  /** When regions split because they are read too much. */
  @Section("split")
  public record LoadSplit(
      @Setting(
              about = "Reads of a region a second above which it splits; 0 for never.",
              byDefault = "3000",
              online = true)
          long qpsThreshold,
      @Setting(
              about = "Bytes read of it a second above which it splits.",
              byDefault = "30MB",
              min = "1B",
              bytes = true,
              online = true)
          long byteThreshold,
      @Setting(
              about = "Seconds on end for which it is above.",
              byDefault = "10",
              min = "1",
              max = "10000",
              online = true)
          int detectTimes,
      @Setting(
              about = "Reads that have to be sampled to choose a key.",
              byDefault = "100",
              min = "1",
              max = "600",
              online = true)
          int sampleThreshold,
      @Setting(
              key = "split-balance-score",
              about = "Share by which the reads of both parts may differ.",
              byDefault = "0.8",
              online = true)
          double balanceScore,
      @Setting(
              key = "split-contained-score",
              about = "Share of the reads that may reach over the key.",
              byDefault = "0.5",
              online = true)
          double containedScore) {}

  /** Reports. */
  @Section("raftstore")
  public record Heartbeat(
      @Setting(
              key = "pd-heartbeat-tick-interval",
              about = "How often a leader reports its region to PD.",
              byDefault = "1m",
              min = "1ms",
              online = true)
          Duration region,
      @Setting(
              key = "pd-store-heartbeat-tick-interval",
              about = "How often the store reports itself to PD.",
              byDefault = "10s",
              min = "1ms",
              online = true)
          Duration store,
      @Setting(
              key = "inspect-interval",
              about =
                  "A write of the Raft log that takes longer makes the store's slow score rise.",
              byDefault = "100ms",
              min = "1ms")
          Duration inspect) {}

  /** Peers that come and go. */
  @Section("raftstore")
  public record Peers(
      @Setting(
              key = "max-peer-down-duration",
              about = "Silence after which a peer is reported as down.",
              byDefault = "10m",
              online = true)
          Duration maxPeerDown,
      @Setting(
              key = "max-leader-missing-duration",
              about = "Time without a leader after which a peer asks PD whether it still belongs.",
              byDefault = "2h",
              online = true)
          Duration maxLeaderMissing,
      @Setting(
              key = "peer-stale-state-check-interval",
              about = "How often peers look whether they have a leader.",
              byDefault = "5m",
              min = "1ms",
              online = true)
          Duration staleCheck,
      @Setting(
              about = "Entries that a follower may lack to become leader by transfer.",
              byDefault = "128",
              min = "10")
          long leaderTransferMaxLogLag,
      @Setting(
              about = "Entries that a peer may lack when its region merges.",
              byDefault = "10",
              min = "0")
          long mergeMaxLogGap,
      @Setting(
              key = "merge-check-tick-interval",
              about = "How often a merge is driven on.",
              byDefault = "2s",
              min = "1ms",
              online = true)
          Duration mergeCheck,
      @Setting(
              key = "consistency-check-interval",
              about = "How often replicas are compared; never when 0.",
              byDefault = "0s",
              online = true)
          Duration consistencyCheck,
      @Setting(
              key = "coprocessor.consistency-check-method",
              about =
                  "What stores of TiKV compare that share the cluster; it must be the same there.",
              byDefault = "mvcc",
              oneOf = {"mvcc", "raw"})
          String consistencyMethod) {}

  /** Snapshots. */
  @Section("raftstore")
  public record Snapshots(
      @Setting(
              key = "snap-mgr-gc-tick-interval",
              about = "How often snapshot files are looked at for deletion.",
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
              about = "Bytes of snapshots per second; no limit when 0.",
              byDefault = "100MB",
              bytes = true,
              online = true)
          long ioMaxBytesPerSecond,
      @Setting(
              key = "server.concurrent-send-snap-limit",
              about = "Snapshots that are sent at once.",
              byDefault = "32",
              min = "1",
              online = true)
          int maxConcurrentSend,
      @Setting(
              key = "server.concurrent-recv-snap-limit",
              about = "Snapshots that are received at once.",
              byDefault = "32",
              min = "1",
              online = true)
          int maxConcurrentReceive) {}

  /** Threads and queues. */
  @Section("raftstore")
  public record Pools(
      @Setting(
              key = "store-pool-size",
              about = "Threads that drive regions.",
              byDefault = "2",
              min = "1",
              max = "256")
          int storeLoops,
      @Setting(
              key = "store-io-pool-size",
              about =
                  "Threads that write the Raft log: with 0 those that drive regions do, otherwise"
                      + " one.",
              byDefault = "1",
              min = "0",
              max = "256")
          int logWriters,
      @Setting(
              key = "apply-pool-size",
              about = "Threads that apply writes.",
              byDefault = "2",
              min = "1",
              max = "256")
          int applyWorkers,
      @Setting(
              key = "snap-generator-pool-size",
              about = "Threads that make snapshots.",
              byDefault = "2",
              min = "1",
              max = "16")
          int snapshotBuilders,
      @Setting(about = "Commands that may wait at one thread.", byDefault = "40960", min = "1")
          int notifyCapacity,
      @Setting(
              about = "Commands that a thread handles in one turn.",
              byDefault = "4096",
              min = "1",
              online = true)
          int messagesPerTick,
      @Setting(
              key = "server.raft-msg-max-batch-size",
              about = "Raft messages that are sent to a store together.",
              byDefault = "256",
              min = "1",
              online = true)
          int messagesPerFrame,
      @Setting(
              about =
                  "Regions with something to do in one turn of a loop that make a crowd, in which"
                      + " the writes of a region gather behind its earlier ones.",
              byDefault = "16",
              internal = true)
          int crowd) {}

  public static RaftstoreConfig defaults() {
    return ConfigRecords.defaults(RaftstoreConfig.class);
  }

  /**
   * What follows from the size of a region, by key: a log is kept for slow followers as long as it
   * costs less than a snapshot.
   */
  public static Map<String, String> derived(long regionBytes) {
    long logBytes = regionBytes * 3 / 4;
    return Map.of(
        "raftstore.raft-log-gc-size-limit", logBytes + "",
        "raftstore.raft-log-gc-count-limit", Math.max(1, logBytes >> 10) + "", // entries of 1 KiB
        "raftstore.region-split-check-diff", regionBytes / 16 + "");
  }

  /** The same but for one setting, by its whole key: {@code raftstore.cmd-batch}. */
  public RaftstoreConfig with(String key, Object value) {
    return with(Map.of(key, value));
  }

  /** The same but for some settings. */
  public RaftstoreConfig with(Map<String, ?> settings) {
    return ConfigRecords.with(this, settings);
  }
}
