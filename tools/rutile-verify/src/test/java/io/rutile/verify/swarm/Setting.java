package io.rutile.verify.swarm;

import io.rutile.verify.process.ServerJvm;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A non-default store setting. Each seed selects a random subset. */
enum Setting {
  TINY_MEMTABLES(
      60,
      """
      rocksdb.defaultcf.write-buffer-size = "512KB"
      rocksdb.defaultcf.target-file-size-base = "256KB"
      rocksdb.writecf.write-buffer-size = "256KB"
      rocksdb.writecf.target-file-size-base = "256KB"
      rocksdb.lockcf.write-buffer-size = "512KB"
      """),
  TINY_LEVELS(
      20,
      """
      rocksdb.defaultcf.max-bytes-for-level-base = "1MB"
      rocksdb.defaultcf.max-bytes-for-level-multiplier = 2
      rocksdb.writecf.max-bytes-for-level-base = "1MB"
      rocksdb.writecf.max-bytes-for-level-multiplier = 2
      """),
  TINY_REGIONS(
      40,
      """
      coprocessor.region-split-size = "512KB"
      raftstore.split-region-check-tick-interval = "1s"
      """),
  TINY_LOGS(
      50,
      """
      raft-engine.target-file-size = "256KB"
      raft-engine.purge-threshold = "4MB"
      raftstore.raft-log-gc-tick-interval = "500ms"
      raftstore.raft-log-gc-threshold = 10
      raftstore.raft-log-gc-count-limit = 100
      """),
  THROTTLED_FLUSHES(40, "rocksdb.rate-bytes-per-sec = \"512KB\""),
  TLS(25, ""),
  SMALL_HEAP(30, ""),
  MANY_CORES(25, ""),
  ENCRYPTION(
      30,
      """
      security.encryption.data-encryption-method = "aes256-ctr"
      security.encryption.master-key.type = "file"
      security.encryption.master-key.path = "MASTER_KEY"
      """),
  BLOB_FILES(
      30,
      """
      rocksdb.titan.enabled = true
      rocksdb.defaultcf.titan.min-blob-size = "1KB"
      """),
  /** Store liveness is on in production, but the short Raft ticks here would turn it off. */
  STORE_LIVENESS(70, "raftstore.store-liveness-timeout = \"1s\""),
  NO_DIRECT_FRAMES("server.enable-direct-frames = false"),
  NO_INLINE_EXECUTION("server.enable-inline-execution = false"),
  NO_BLOCK_READER("rocksdb.enable-block-reader = false"),
  NO_ROW_CACHE("rocksdb.enable-row-cache = false"),
  NO_DEAD_RANGE_INDEX("rocksdb.enable-dead-range-index = false"),
  NO_LOCK_INDEX("rocksdb.enable-lock-index = false"),
  NO_WRITE_STAGING("rocksdb.enable-write-staging = false"),
  NO_COMPACTION_FILTER("gc.enable-compaction-filter = false"),
  NO_PIPELINED_LOCKS("pessimistic-txn.pipelined = false"),
  NO_IN_MEMORY_LOCKS("pessimistic-txn.in-memory = false"),
  NO_LOG_RECYCLING("raft-engine.enable-log-recycle = false"),
  NO_LOG_COMPRESSION("raft-engine.batch-compression-threshold = \"0KB\""),
  NO_LOG_WRITER("raftstore.store-io-pool-size = 0"),
  NO_EARLY_APPLY("raftstore.max-apply-unpersisted-log-limit = 0"),
  NO_COMMAND_BATCHING("raftstore.cmd-batch = false"),
  NO_HIBERNATION("raftstore.hibernate-regions = false"),
  NO_PACING("storage.background-min-bytes-per-sec = \"0KB\""),
  /** Serial GC and C1 in place of the launcher's options, which leaves more CPU for the load. */
  CHEAP_JVM(35, "");

  /** Short timers, so that what takes an hour in production happens within a minute. */
  private static final String BASE_CONFIG =
      """
      storage.reserve-space = "0MB"
      storage.block-cache.capacity = "8MB"
      storage.ttl-check-poll-interval = "10s"
      raftstore.capacity = "100GB"
      raftstore.pd-heartbeat-tick-interval = "2s"
      raftstore.pd-store-heartbeat-tick-interval = "1s"
      raftstore.warm-up-duration = "1s"
      raftstore.peer-stale-state-check-interval = "10s"
      raftstore.max-leader-missing-duration = "30s"
      server.graceful-shutdown-timeout = "3s"
      resolved-ts.advance-ts-interval = "1s"
      log-backup.max-flush-interval = "2s"
      log-backup.min-ts-interval = "500ms"
      """;

  /**
   * The configuration of TiKV stores: the same short timers as far as TiKV allows, and less memory
   * and fewer open files than its defaults. Its disk probes get more time, because busy stores
   * would all report themselves as slow, and PD would then move no leader to them.
   */
  private static final String TIKV_BASE_CONFIG =
      """
      memory-usage-limit = "2GB"
      pd.update-interval = "2s"
      server.inspect-network-interval = "1s"
      raftstore.disk-hang-timeout = "30s"
      raftstore.inspect-interval = "5s"
      raftstore.inspect-kvdb-interval = "5s"
      storage.reserve-space = "0MB"
      storage.reserve-raft-space = "0MB"
      storage.block-cache.capacity = "64MB"
      raftstore.capacity = "100GB"
      raftstore.pd-heartbeat-tick-interval = "2s"
      raftstore.pd-store-heartbeat-tick-interval = "1s"
      raftstore.peer-stale-state-check-interval = "10s"
      raftstore.abnormal-leader-missing-duration = "20s"
      raftstore.max-leader-missing-duration = "30s"
      resolved-ts.advance-ts-interval = "1s"
      log-backup.max-flush-interval = "10s"
      log-backup.min-ts-interval = "1s"
      rocksdb.max-open-files = 1000
      raftdb.max-open-files = 100
      """;

  static final String ELECTION_TIMERS =
      """
      raftstore.raft-base-tick-interval = "100ms"
      raftstore.raft-store-max-leader-lease = "900ms"
      """;

  /** Long enough for a debug build of TiKV. */
  static final String MIGRATION_ELECTION_TIMERS =
      """
      raftstore.raft-base-tick-interval = "300ms"
      raftstore.raft-store-max-leader-lease = "2700ms"
      """;

  /** Makes a Rutile or TiKV store exit if one of its replicas differs from the leader. */
  static final String CONSISTENCY_CHECKS =
      """
      raftstore.consistency-check-interval = "5s"
      coprocessor.consistency-check-method = "raw"
      """;

  /** The percentage of seeds that select this setting. */
  final int percent;

  private final String toml;

  Setting(String toml) {
    this(25, toml);
  }

  Setting(int percent, String toml) {
    this.percent = percent;
    this.toml = toml;
  }

  static String storeConfig(Set<Setting> selected, Path masterKey) {
    return BASE_CONFIG
        + selected.stream()
            .map(setting -> setting.toml + "\n")
            .collect(Collectors.joining())
            .replace("MASTER_KEY", masterKey.toString());
  }

  /**
   * Returns TiKV's configuration. Of the selected settings, it includes those that make TiKV split,
   * send snapshots and compact.
   */
  static String tikvConfig(Set<Setting> selected) {
    return Stream.of(TINY_MEMTABLES, TINY_REGIONS, TINY_LOGS, NO_HIBERNATION)
        .filter(selected::contains)
        .map(setting -> setting.toml + "\n")
        .collect(Collectors.joining("", TIKV_BASE_CONFIG, ""));
  }

  static ServerJvm jvm(Set<Setting> selected) {
    String heap = selected.contains(SMALL_HEAP) ? "160m" : "384m";
    return (selected.contains(CHEAP_JVM) ? ServerJvm.lightweight(heap) : ServerJvm.production(heap))
        .with("-XX:ActiveProcessorCount=" + (selected.contains(MANY_CORES) ? 32 : 2));
  }
}
