package io.rutile.store.settings;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;

/** Settings for the background scrub and for rebuilding a corrupt store. */
@Section("raftstore")
public record ScrubConfig(
    @Setting(
            key = "scrub-interval",
            about =
                "Interval between scrubs, which verify all SST files and compare replicas; 0 to"
                    + " scrub only on request.",
            byDefault = "168h",
            online = true)
        Duration interval,
    @Setting(
            key = "scrub-max-bytes-per-sec",
            about =
                "Read rate of a requested scrub, per second. A scheduled one is slower if it can"
                    + " still finish in half its interval.",
            byDefault = "64MB",
            min = "1MB",
            bytes = true,
            online = true)
        long maxBytesPerSecond,
    @Setting(
            key = "scrub-recheck-delay",
            about =
                "Delay before replicas that differ are compared again. Keep it above twice"
                    + " TiDB's GC interval, at which a missed range destruction is repeated.",
            byDefault = "30m",
            min = "10s",
            online = true)
        Duration recheckDelay,
    @Setting(
            key = "rebuild-corrupt-store",
            about =
                "Whether a store that is too corrupt to start has PD remove its replicas, sets its"
                    + " files aside and starts empty.",
            byDefault = "true")
        boolean rebuildCorruptStore) {}
