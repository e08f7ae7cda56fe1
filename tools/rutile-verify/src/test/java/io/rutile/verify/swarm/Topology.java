package io.rutile.verify.swarm;

import java.util.List;
import java.util.Map;

/**
 * The number and placement of each region's replicas.
 *
 * @param zones the number of zones over which stores and replicas are spread; 1 for no labels
 * @param jointConsensus whether PD changes several peers in one step
 */
record Topology(int voters, int learners, int zones, boolean jointConsensus) {
  int replicas() {
    return voters + learners;
  }

  /** Whether a region keeps its majority when it loses one replica. */
  boolean toleratesLoss() {
    return voters >= 3;
  }

  int zoneOf(int store) {
    return store % zones;
  }

  /** TOML for PD. The learners need a placement rule too. */
  String pdConfig() {
    return "replication.max-replicas = "
        + voters
        + "\nschedule.enable-joint-consensus = "
        + jointConsensus
        + "\n"
        + (zones > 1 ? "replication.location-labels = [\"zone\"]\n" : "");
  }

  List<String> storeFlags(int store) {
    return zones > 1 ? List.of("--labels=zone=z" + zoneOf(store)) : List.of();
  }

  Map<String, ?> learnerRule() {
    return Map.of(
        "group_id",
        "pd",
        "id",
        "learners",
        "start_key",
        "",
        "end_key",
        "",
        "role",
        "learner",
        "count",
        learners);
  }

  @Override
  public String toString() {
    return "%d voters, %d learners, %d zones, %s"
        .formatted(voters, learners, zones, jointConsensus ? "joint consensus" : "simple changes");
  }
}
