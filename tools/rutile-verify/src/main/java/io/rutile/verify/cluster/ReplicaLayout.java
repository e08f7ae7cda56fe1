package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.store.testing.SimCluster;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The number and placement of each region's replicas in a simulated cluster.
 *
 * @param zones how many zones the stores are in; 0 if they have no labels
 */
record ReplicaLayout(int voters, int learners, int zones) {
  static final ReplicaLayout DEFAULT = new ReplicaLayout(3, 0, 0);

  private static final String ZONE = "zone";

  /** Generates a random layout. Seven consecutive seeds cover one to seven voters. */
  static ReplicaLayout generate(long seed) {
    SplittableRandom random = new SplittableRandom(~seed);
    int voters = 1 + Math.floorMod(seed, 7);
    return new ReplicaLayout(voters, random.nextInt(3), random.nextBoolean() ? 3 : 0);
  }

  /** Returns the number of stores, including one spare so that replicas can move. */
  int stores() {
    return voters + learners + 1;
  }

  boolean matches(List<Peer> peers) {
    return peers.size() == voters + learners
        && count(peers, PeerRole.Voter) == voters
        && count(peers, PeerRole.Learner) == learners;
  }

  private static long count(List<Peer> peers, PeerRole role) {
    return peers.stream().filter(peer -> peer.getRole() == role).count();
  }

  PdConfig configure(PdConfig config) {
    List<String> labels = zones == 0 ? List.of() : List.of(ZONE);
    return config.with(
        Map.of("replication", Map.of("max-replicas", voters, "location-labels", labels)));
  }

  /** Labels the stores, and adds the rule for learners. */
  void apply(SimCluster cluster, SimPlacement placement) {
    for (int i = 0; zones > 0 && i < cluster.size(); i++) {
      StoreLabel zone = StoreLabel.newBuilder().setKey(ZONE).setValue("z" + i % zones).build();
      placement.ensureLeader().cluster().setStoreLabels(cluster.storeId(i), List.of(zone), false);
    }
    if (learners > 0) {
      PlacementRule rule =
          new PlacementRule(
              PlacementRule.DEFAULT_GROUP,
              "learners",
              1,
              false,
              Bytes.EMPTY,
              Bytes.EMPTY,
              RuleRole.LEARNER,
              learners,
              List.of(),
              List.of(),
              "");
      placement.ensureLeader().changeRules(rules -> rules.put(rule));
    }
  }
}
