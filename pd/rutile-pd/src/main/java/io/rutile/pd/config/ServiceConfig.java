package io.rutile.pd.config;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;

/** PD's section {@code pd-server}. */
@Section("pd-server")
public record ServiceConfig(
    @Setting(
            about = "Maximum distance by which reset-ts can move the TSO forward.",
            byDefault = "24h")
        ReadableDuration maxGapResetTs,
    @Setting(
            about = "Key type of the cluster, which determines how PD decodes region boundaries.",
            byDefault = "table",
            oneOf = {"table", "raw", "txn"})
        String keyType,
    @Setting(
            about =
                "Interval at which the cluster's minimum resolved ts is updated and persisted, at most once a second. 0 stops the updates.",
            byDefault = "1s")
        ReadableDuration minResolvedTsPersistenceInterval) {}
