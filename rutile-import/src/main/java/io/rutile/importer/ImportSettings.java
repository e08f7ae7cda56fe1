package io.rutile.importer;

import io.rutile.base.config.Setting;
import java.time.Duration;

/** Files that regions take in as a whole. */
public record ImportSettings(
    @Setting(
            key = "import.num-threads",
            about =
                "Files of backups that are fetched at a time. BR, which reads this, asks for eight"
                    + " times as many.",
            byDefault = "8",
            min = "1",
            max = "256",
            online = true)
        int downloadsMax,
    @Setting(
            key = "import.import-mode-timeout",
            about = "How long import mode lasts unless it is asked for again.",
            byDefault = "10m",
            min = "1s",
            online = true)
        Duration modeTimeout,
    @Setting(
            key = "raftstore.cleanup-import-sst-interval",
            about = "How often files of imports are looked for that no region takes in any more.",
            byDefault = "10m",
            min = "1s",
            online = true)
        Duration tidyInterval,
    @Setting(
            about =
                "Files of the write family from which on others are refused outside of import mode,"
                    + " since writes would begin to be slowed down.",
            byDefault = "20",
            internal = true)
        int level0Files) {}
