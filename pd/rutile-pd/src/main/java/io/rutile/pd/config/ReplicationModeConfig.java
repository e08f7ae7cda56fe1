package io.rutile.pd.config;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;

/** PD's section {@code replication-mode}. */
@Section("replication-mode")
public record ReplicationModeConfig(
    @Setting(
            about =
                "Replication mode: majority, or dr-auto-sync for synchronous replication between two data centers.",
            byDefault = "majority",
            oneOf = {"majority", "dr-auto-sync"})
        String replicationMode,
    DrAutoSyncConfig drAutoSync) {
  public static final ReplicationModeConfig DEFAULT =
      ConfigRecords.defaults(ReplicationModeConfig.class);

  public ReplicationModeConfig {
    if (replicationMode.equals("dr-auto-sync")) {
      drAutoSync.check();
    }
  }

  /** Whether a commit may have to wait for both data centers. */
  public boolean isDrAutoSync() {
    return replicationMode.equals("dr-auto-sync");
  }
}
