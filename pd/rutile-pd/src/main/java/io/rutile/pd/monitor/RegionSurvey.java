package io.rutile.pd.monitor;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.pd.schedule.placement.PlacementRule;
import io.rutile.pd.schedule.placement.RuleRole;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds unavailable and under-replicated regions in one pass over the region map.
 *
 * <p>A region that has lost its majority sends no more heartbeats, so the region map keeps showing
 * its last, healthy state. Availability is therefore derived from the health of the stores that
 * hold its voters. Pending peers are ignored, because they are normal under load.
 *
 * <p>Immutable once constructed.
 */
final class RegionSurvey {
  /**
   * The outages found by probing the stores' status ports.
   *
   * @param lostStores stores whose replicas cannot acknowledge writes
   * @param leaderless for each store, the regions whose replica on that store knows of no leader
   */
  record Outages(Set<Long> lostStores, Map<Long, Set<Long>> leaderless) {}

  private final ClusterImage image;
  private final RuleSet rules;
  private final Outages outages;
  private final RegionTally withoutMajority = new RegionTally();
  private final RegionTally withoutLeader = new RegionTally();
  private final RegionTally electing = new RegionTally();
  private final RegionTally underReplicated = new RegionTally();

  RegionSurvey(ClusterImage image, RuleSet rules, Outages outages) {
    this.image = image;
    this.rules = rules;
    this.outages = outages;
    image
        .regions()
        .tree()
        .forEach(
            Bytes.EMPTY,
            region -> {
              checkRegion(region);
              return true;
            });
  }

  private void checkRegion(RegionInfo region) {
    List<Peer> voters = region.voters();
    List<Long> failed = new ArrayList<>(0);
    for (Peer voter : voters) {
      if (isLost(voter) || region.isDown(voter.getId())) {
        failed.add(voter.getStoreId());
      }
    }
    // Ignore the leader's list of down peers here: it stays stale after their stores return.
    if (!failed.isEmpty() && !hasMajority(voters, voter -> !isLost(voter))) {
      failed.retainAll(outages.lostStores);
      withoutMajority.add(region, failed);
      return;
    }
    if (!outages.leaderless.isEmpty()
        && voters.stream().allMatch(voter -> isLost(voter) || knowsNoLeader(voter, region))) {
      withoutLeader.add(region, failed);
      return;
    }
    if (isLost(region.leaderHint())) {
      electing.add(region, List.of(region.leaderHint().getStoreId()));
    }
    if (voters.size() - failed.size() < expectedVoters(region)) {
      underReplicated.add(region, failed);
    }
  }

  private boolean isLost(Peer peer) {
    return outages.lostStores.contains(peer.getStoreId());
  }

  private boolean knowsNoLeader(Peer peer, RegionInfo region) {
    return outages.leaderless.getOrDefault(peer.getStoreId(), Set.of()).contains(region.id());
  }

  /** During a joint membership change, both the old and the new voters need a majority. */
  private static boolean hasMajority(List<Peer> voters, Predicate<Peer> alive) {
    for (PeerRole excludedRole : List.of(PeerRole.IncomingVoter, PeerRole.DemotingVoter)) {
      int aliveMinusFailed = 0;
      for (Peer voter : voters) {
        if (voter.getRole() != excludedRole) {
          aliveMinusFailed += alive.test(voter) ? 1 : -1;
        }
      }
      if (aliveMinusFailed <= 0) {
        return false;
      }
    }
    return true;
  }

  private int expectedVoters(RegionInfo region) {
    if (!image.config().replication().enablePlacementRules()) {
      return image.config().replication().maxReplicas();
    }
    int expected = 0;
    for (PlacementRule rule : rules.of(region)) {
      expected += rule.role() == RuleRole.LEARNER ? 0 : rule.count();
    }
    // No rule applies to a region that has yet to be split at a rule's boundary.
    return expected == 0 ? region.voters().size() : expected;
  }

  Outages outages() {
    return outages;
  }

  int unavailableCount() {
    return withoutMajority.count() + withoutLeader.count();
  }

  int underReplicatedCount() {
    return underReplicated.count();
  }

  /** The IDs of the first regions affected by a finding of this kind. */
  List<Long> regionIds(Kind kind) {
    Map<Kind, List<RegionTally>> tallies =
        Map.of(
            Kind.REGIONS_UNAVAILABLE, List.of(withoutMajority, withoutLeader),
            Kind.REGIONS_ELECTING, List.of(electing),
            Kind.REGIONS_UNDER_REPLICATED, List.of(underReplicated));
    return tallies.getOrDefault(kind, List.of()).stream()
        .flatMap(tally -> tally.ids().stream())
        .toList();
  }

  List<Finding> findings() {
    List<Finding> findings = new ArrayList<>();
    if (withoutMajority.count() > 0) {
      findings.add(withRegions(withoutMajority, lostMajority()));
    }
    if (withoutLeader.count() > 0) {
      findings.add(withRegions(withoutLeader, noLeader()));
    }
    if (electing.count() > 0) {
      findings.add(withRegions(electing, election()));
    }
    if (underReplicated.count() > 0) {
      findings.add(withRegions(underReplicated, tooFewReplicas()));
    }
    return findings;
  }

  private static Finding withRegions(RegionTally tally, Finding finding) {
    return finding.withRegions(tally.count(), tally.ranges());
  }

  private static String formatRegionCount(RegionTally tally) {
    return FindingText.count(tally.count(), "region is", "regions are");
  }

  private Finding lostMajority() {
    Set<Long> stores = withoutMajority.stores();
    return Finding.of(
        Kind.REGIONS_UNAVAILABLE,
        Severity.CRITICAL,
        "no-majority",
        formatRegionCount(withoutMajority) + " unavailable: a majority of replicas is down",
        Texts.format(
            "Reads and writes of these keys fail. Bring back %s. Only if the data there is lost"
                + " for good, run `rutile pd-ctl unsafe remove-failed-stores %s`, which can lose"
                + " acknowledged writes.",
            FindingText.stores(stores),
            stores.stream().map(String::valueOf).collect(Collectors.joining(","))));
  }

  private Finding noLeader() {
    return Finding.of(
        Kind.REGIONS_UNAVAILABLE,
        Severity.CRITICAL,
        "no-leader",
        formatRegionCount(withoutLeader) + " unavailable: no leader has been elected",
        "A majority of replicas is running. If this lasts beyond an election timeout, check the"
            + " network between the stores, and their logs.");
  }

  private Finding election() {
    return Finding.of(
        Kind.REGIONS_ELECTING,
        Severity.WARNING,
        "",
        formatRegionCount(electing) + " waiting for a new leader",
        "Requests wait until the other replicas have taken over from "
            + FindingText.stores(electing.stores())
            + ", which needs no action.");
  }

  private Finding tooFewReplicas() {
    long stores =
        image.liveStores().stream().filter(store -> store.isUp() && !store.isTiFlash()).count();
    String advice;
    if (!underReplicated.stores().isEmpty()) {
      advice =
          "One more failure could make them unavailable. Bring back "
              + FindingText.stores(underReplicated.stores())
              + ", and stop no other store until then.";
    } else if (stores < image.config().replication().maxReplicas()) {
      advice =
          Texts.format(
              "The cluster has only %s. Add stores, or run `rutile pd-ctl config set max-replicas %d`.",
              FindingText.count(stores, "store", "stores"), Math.max(1, stores));
    } else {
      advice =
          "PD adds the missing replicas. If the number does not fall, check that enough stores"
              + " have free space and match the placement rules.";
    }
    return Finding.of(
        Kind.REGIONS_UNDER_REPLICATED,
        // A single store is a development setup, not a degraded cluster.
        image.liveStores().size() == 1 ? Severity.NOTICE : Severity.WARNING,
        "",
        formatRegionCount(underReplicated) + " under-replicated",
        advice);
  }
}
