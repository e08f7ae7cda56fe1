package io.rutile.importer;

import io.rutile.base.config.Setting;
import java.time.Duration;

/** Settings of SST import. */
public record ImportSettings(
    @Setting(
            key = "import.num-threads",
            about =
                "Maximum number of backup files that are downloaded, and of log files that are applied, in parallel. BR reads it to size its own concurrency.",
            byDefault = "8",
            min = "1",
            max = "256",
            online = true)
        int maxDownloads,
    @Setting(
            key = "import.import-mode-timeout",
            about = "Time after which the store leaves import mode unless a client renews it.",
            byDefault = "10m",
            min = "1s",
            online = true)
        Duration modeTimeout,
    @Setting(
            key = "raftstore.cleanup-import-sst-interval",
            about = "Interval between cleanups of stale import SST files.",
            byDefault = "10m",
            min = "1s",
            online = true)
        Duration cleanupInterval,
    @Setting(
            about =
                "Number of L0 files in the write CF at which ingests are rejected outside"
                    + " import mode, to avoid a write stall.",
            byDefault = "20",
            internal = true)
        int level0Files) {}
