package io.rutile.pd.config;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.util.Map;

/** Everything that is configurable in PD and not only at start, in PD's own sections. */
@Section("")
public record PdConfig(
    ScheduleConfig schedule,
    ReplicationConfig replication,
    ReplicationModeConfig replicationMode,
    ServiceConfig pdServer,
    GcConfig gc,
    @Setting(
            about = "Size of the TSO window that PD persists ahead of the clock.",
            byDefault = "5s")
        ReadableDuration tsoSaveInterval,
    @Setting(
            about = "Interval between updates of the TSO's physical time.",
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
   * The same with some items changed.
   *
   * @param changes keys may be nested maps, dotted, or bare item names
   * @throws ConfigException when one is unknown or wrong
   */
  public PdConfig with(Map<String, ?> changes) {
    return ConfigItems.with(this, changes);
  }

  /** All items as PD shows them. */
  public Map<String, Object> toMap() {
    return ConfigItems.toMap(this);
  }
}
