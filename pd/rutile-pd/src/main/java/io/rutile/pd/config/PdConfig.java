package io.rutile.pd.config;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.util.Map;

/** The cluster settings, in the sections of TiKV's PD. All but the TSO's can change at runtime. */
@Section("")
public record PdConfig(
    ScheduleConfig schedule,
    ReplicationConfig replication,
    ReplicationModeConfig replicationMode,
    ServiceConfig pdServer,
    GcConfig gc,
    @Setting(
            about =
                "Size of the TSO window that PD persists ahead of the clock. Read at startup only.",
            byDefault = "5s")
        ReadableDuration tsoSaveInterval,
    @Setting(
            about = "Interval between updates of the TSO's physical time. Read at startup only.",
            byDefault = "50ms",
            min = "1ms",
            max = "10s")
        ReadableDuration tsoUpdatePhysicalInterval) {
  public static final PdConfig DEFAULT = ConfigRecords.defaults(PdConfig.class);

  public PdConfig {
    if (tsoSaveInterval.compareTo(tsoUpdatePhysicalInterval) <= 0) {
      throw new IllegalArgumentException(
          "tso-save-interval must be longer than tso-update-physical-interval");
    }
  }

  /**
   * Returns a copy with some items changed.
   *
   * @param changes keys may be nested maps, dotted, or unqualified
   * @throws ConfigException if an item is unknown or invalid
   */
  public PdConfig with(Map<String, ?> changes) {
    return ConfigItems.with(this, changes);
  }

  /** All items, as the HTTP API shows them. */
  public Map<String, Object> toMap() {
    return ConfigItems.toMap(this);
  }
}
