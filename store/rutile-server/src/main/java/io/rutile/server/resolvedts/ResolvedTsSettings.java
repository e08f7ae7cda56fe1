package io.rutile.server.resolvedts;

import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;

/** The {@code [resolved-ts]} section. */
@Section("resolved-ts")
public record ResolvedTsSettings(
    @Setting(
            key = "enable",
            about = "Whether to advance the resolved ts, which stale reads need.",
            byDefault = "true")
        boolean enabled,
    @Setting(
            key = "advance-ts-interval",
            about = "Interval between resolved ts updates.",
            byDefault = "20s",
            min = "10ms",
            online = true)
        Duration advanceInterval,
    @Setting(
            key = "memory-quota",
            about = "Memory for tracking the locks of all regions for the resolved ts.",
            byDefault = "256MB",
            derived = true,
            bytes = true,
            online = true)
        long memoryQuotaBytes) {}
