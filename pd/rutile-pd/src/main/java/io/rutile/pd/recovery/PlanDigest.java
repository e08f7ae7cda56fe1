package io.rutile.pd.recovery;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.text.Texts;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.DemoteFailedVoters;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Describes unsafe recovery plans for the administrator. Stateless. */
final class PlanDigest {
  private PlanDigest() {}

  /** Lists each store's actions. Stores that only have to report are omitted. */
  static Map<String, List<String>> of(Map<Long, RecoveryPlan> plans) {
    Map<String, List<String>> digest = new TreeMap<>();
    plans.forEach((store, plan) -> {
      List<String> actions = actions(plan);
      if (!actions.isEmpty()) {
        digest.put("store " + store, actions);
      }
    });
    return digest;
  }

  /** Previews a recovery that uses force leaders. */
  static List<String> previewForceLeader(RecoverySurvey survey, Map<Long, StoreReport> reports) {
    List<String> lines = new ArrayList<>();
    KeyRanges holes = new KeyRanges(List.of(KeyRange.ALL));
    for (ReportedPeer peer : survey.newest()) {
      KeyRange range = KeyRanges.of(peer.region());
      holes.subtract(range);
      if (!survey.canElect(peer.region())) {
        ReportedPeer best = survey.bestPeer(peer.region());
        RangeSource.Copy copy = new RangeSource.Copy(best.storeId(), best.asRemnant());
        lines.add(new RangeSource(range, copy).describe());
      }
    }
    RangeSource.choose(holes.all(), survey.remnants()).forEach(hole -> lines.add(hole.describe()));
    if (survey.hasUncoveredCopy()) {
      lines.add("stale peers hold the last copy of some keys, so the recovery will stop early");
    }
    if (!lines.isEmpty()) {
      lines.add(
          "TiKV's protocol is used, since these stores cannot recover by key range: "
              + reports.entrySet().stream()
                  .filter(report -> !report.getValue().hasRanges())
                  .map(Map.Entry::getKey)
                  .toList());
    }
    return lines;
  }

  private static List<String> actions(RecoveryPlan plan) {
    List<String> actions = new ArrayList<>();
    if (plan.getForceLeader().getEnterForceLeadersCount() > 0) {
      actions.add(
          "force leader on regions: "
              + plan.getForceLeader().getEnterForceLeadersList().stream()
                  .map(String::valueOf)
                  .collect(Collectors.joining(", ")));
    }
    for (DemoteFailedVoters demote : plan.getDemotesList()) {
      actions.add(
          Texts.format(
              "region %d demotes peers %s",
              demote.getRegionId(), peers(demote.getFailedVotersList())));
    }
    if (plan.getChecksCount() > 0) {
      actions.add("ranges to read: " + plan.getChecksCount());
    }
    for (long region : plan.getTombstonesList()) {
      actions.add("tombstone the peer of region " + region);
    }
    for (Region region : plan.getCreatesList()) {
      actions.add(
          Texts.format(
              "create region %d: [%s, %s) with %s",
              region.getId(),
              Bytes.hex(region.getStartKey().toByteArray()),
              Bytes.hex(region.getEndKey().toByteArray()),
              peers(region.getPeersList())));
    }
    return actions;
  }

  private static String peers(List<Peer> peers) {
    return peers.stream()
        .map(peer -> Texts.format("{ id:%d store_id:%d}", peer.getId(), peer.getStoreId()))
        .collect(Collectors.joining(", "));
  }
}
