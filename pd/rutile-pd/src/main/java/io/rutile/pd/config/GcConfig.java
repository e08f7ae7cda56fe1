package io.rutile.pd.config;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.time.Duration;

/** PD's section {@code gc}, which only Rutile has. */
@Section("gc")
public record GcConfig(
    @Setting(
            about =
                "How long old versions stay readable when no TiDB runs GC. PD then advances the GC"
                    + " safe point, and stores refuse reads below it. 0s turns this off.",
            byDefault = "0s",
            max = "87600h")
        ReadableDuration retention) {
  private static final Duration MIN_RETENTION = Duration.ofSeconds(10);

  public GcConfig {
    if (!retention.duration().isZero() && retention.duration().compareTo(MIN_RETENTION) < 0) {
      throw new IllegalArgumentException("gc.retention must be at least 10s, or 0s to turn it off");
    }
  }

  public boolean isOn() {
    return !retention.duration().isZero();
  }
}
