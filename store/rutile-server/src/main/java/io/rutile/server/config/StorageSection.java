package io.rutile.server.config;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import io.rutile.proto.kvrpcpb.APIVersion;
import java.time.Duration;

/** Where and in which format data is stored. */
@Section("storage")
public record StorageSection(
    @Setting(
            about = "Path of the data directory, which only one process may use at a time.",
            byDefault = "./")
        String dataDir,
    @Setting(
            key = "raft-engine.dir",
            about =
                "Path of the Raft log directory; if empty, the log is kept in the data directory.")
        String raftLogDir,
    @Setting(
            about = "Storage engine type; only raft-kv is supported.",
            byDefault = "raft-kv",
            oneOf = "raft-kv")
        String engine,
    @Setting(
            about =
                "API version, which determines the storage format. Data written with one version"
                    + " cannot be read with another.",
            byDefault = "1",
            oneOf = {"1", "2"})
        int apiVersion,
    @Setting(
            about = "Whether RawKV keys can have a TTL; always enabled with API V2.",
            byDefault = "false")
        boolean enableTtl,
    @Setting(
            key = "raftstore.capacity",
            about = "Store capacity reported to PD; 0 means the size of the disk.",
            byDefault = "0",
            bytes = true)
        long capacityBytes,
    @Setting(
            key = "reserve-space",
            about = "Disk space held in reserve so that the store can recover from a full disk.",
            byDefault = "5GB",
            bytes = true)
        long reservedBytes,
    @Setting(
            about =
                "Interval between checks for expired RawKV keys. In API V2, small stores check more often.",
            byDefault = "12h",
            min = "1s",
            online = true)
        Duration ttlCheckPollInterval,
    @Setting(
            key = "storage.io-rate-limit.max-bytes-per-sec",
            about =
                "Maximum bytes per second written by flushes and compactions; 0 leaves only"
                    + " RocksDB's own rate limit.",
            byDefault = "0",
            bytes = true,
            online = true)
        long ioBytesPerSecond,
    @Setting(
            key = "background-min-bytes-per-sec",
            about =
                "Minimum rate to which compactions and snapshots are throttled while requests are slower than usual; 0 also turns off the pacing of GC, backups and long reads.",
            byDefault = "8MB",
            bytes = true,
            online = true)
        long backgroundMinBytesPerSecond) {

  /** The API version, which determines the storage format. */
  public APIVersion api() {
    if (apiVersion == 2) {
      return APIVersion.V2;
    }
    return enableTtl ? APIVersion.V1TTL : APIVersion.V1;
  }
}
