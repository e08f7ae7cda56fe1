package io.rutile.pd.config;

import io.rutile.base.config.ReadableDuration;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;

/**
 * PD's section {@code replication-mode.dr-auto-sync}: synchronous replication from a primary to a
 * DR data center, for as long as both are available.
 */
@Section("replication-mode.dr-auto-sync")
public record DrAutoSyncConfig(
    @Setting(about = "Store label that identifies the data center.") String labelKey,
    @Setting(about = "Value of label-key for stores in the primary data center.") String primary,
    @Setting(about = "Value of label-key for stores in the disaster recovery (DR) data center.")
        String dr,
    @Setting(
            about = "Number of voters of each region in the primary data center.",
            byDefault = "0",
            min = "0",
            max = "100")
        int primaryReplicas,
    @Setting(
            about = "Number of voters of each region in the DR data center.",
            byDefault = "0",
            min = "0",
            max = "100")
        int drReplicas,
    @Setting(
            about = "Time without a heartbeat after which DR auto-sync treats a store as down.",
            byDefault = "1m")
        ReadableDuration waitStoreTimeout,
    @Setting(
            about = "Minimum time in the async state before recovery to sync starts.",
            byDefault = "0s")
        ReadableDuration waitRecoverTimeout,
    @Setting(
            about = "Pause region splits while replication is not in the sync state.",
            byDefault = "false")
        boolean pauseRegionSplit) {

  /** A data center without a name or without voters could never be in sync. */
  void check() {
    if (labelKey.isEmpty() || primary.isEmpty() || dr.isEmpty()) {
      throw new IllegalArgumentException("dr-auto-sync needs label-key, primary and dr");
    }
    if (primary.equals(dr)) {
      throw new IllegalArgumentException("dr-auto-sync.primary and dr-auto-sync.dr are the same");
    }
    if (primaryReplicas == 0 || drReplicas == 0) {
      throw new IllegalArgumentException(
          "dr-auto-sync needs primary-replicas and dr-replicas of at least 1");
    }
  }
}
