package io.rutile.pd.config;

import io.rutile.base.config.ConfigRecords;
import io.rutile.base.config.Section;
import io.rutile.base.config.Setting;
import java.util.List;

/** PD's section {@code replication}. */
@Section("replication")
public record ReplicationConfig(
    @Setting(about = "Number of replicas of each region.", byDefault = "3", min = "1", max = "100")
        int maxReplicas,
    @Setting(
            about =
                "Store labels that describe the topology, from the widest to the narrowest failure domain.")
        List<String> locationLabels,
    @Setting(
            about = "Require every store's labels to match location-labels exactly.",
            byDefault = "false")
        boolean strictlyMatchLabel,
    @Setting(about = "Use placement rules to place replicas.", byDefault = "true")
        boolean enablePlacementRules,
    @Setting(
            about =
                "Location label in which all replicas of a region must differ. Empty enforces no isolation.")
        String isolationLevel) {
  public static final ReplicationConfig DEFAULT = ConfigRecords.defaults(ReplicationConfig.class);

  public ReplicationConfig {
    locationLabels = List.copyOf(locationLabels);
    if (!isolationLevel.isEmpty() && !locationLabels.contains(isolationLevel)) {
      throw new IllegalArgumentException(
          "replication.isolation-level must be one of replication.location-labels");
    }
  }
}
