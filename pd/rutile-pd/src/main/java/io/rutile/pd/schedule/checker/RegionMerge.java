package io.rutile.pd.schedule.checker;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the operators that merge two adjacent regions. The source's peers first move to the
 * target's stores. Both regions get an operator, so that only an urgent operator can start on
 * either region. Stateless.
 */
public final class RegionMerge {
  private RegionMerge() {}

  /**
   * Whether the region is healthy, fully replicated, has no operator, and no label denies merging.
   */
  public static boolean isMergeable(Planning planning, RegionInfo region) {
    return region.leader() != null
        && region.isHealthy()
        && !region.inJointState()
        && planning.operators().operator(region.id()) == null
        && !planning.labels().denies(region, RegionLabels.MERGE)
        && Safeguard.of(planning, region).isReplicated();
  }

  /** Whether a rule, label or table boundary keeps the two adjacent regions apart. */
  public static boolean isBoundaryBetween(Planning planning, RegionInfo a, RegionInfo b) {
    RegionInfo first = Bytes.compare(a.startKey(), b.startKey()) < 0 ? a : b;
    RegionInfo second = first == a ? b : a;
    byte[] start = first.startKey();
    byte[] end = second.endKey();
    return !planning.labels().boundariesWithin(start, end).isEmpty()
        || (planning.usesPlacementRules()
            && !planning.rules().boundariesWithin(start, end).isEmpty())
        || isTableBoundary(planning, first, second);
  }

  /** Whether the regions belong to different tables, and cross-table merge is disabled. */
  private static boolean isTableBoundary(Planning planning, RegionInfo a, RegionInfo b) {
    return !planning.schedule().enableCrossTableMerge()
        && planning.image().config().pdServer().keyType().equals("table")
        && TableKeys.tableId(a.startKey()) != TableKeys.tableId(b.startKey());
  }

  /** Whether merging would add peers to a store that is being removed, only to move them again. */
  public static boolean addsPeerToOfflineStore(
      Planning planning, RegionInfo source, RegionInfo target) {
    for (Peer peer : target.peers()) {
      StoreInfo store = planning.image().store(peer.getStoreId());
      if (source.peerOnStore(peer.getStoreId()) == null && (store == null || !store.isUp())) {
        return true;
      }
    }
    return false;
  }

  public static Proposal merge(
      Planning planning,
      String description,
      OperatorKind kind,
      RegionInfo source,
      RegionInfo target) {
    List<OperatorStep> steps = new ArrayList<>();
    Map<Long, Boolean> targetRoles = learners(target);
    if (!learners(source).equals(targetRoles)) {
      OperatorBuilder builder = planning.plan(description, kind, source);
      targetRoles.forEach((store, learner) -> {
        if (learner) {
          builder.addLearner(store);
        } else {
          builder.addVoter(store);
        }
      });
      for (Peer peer : source.peers()) {
        if (!targetRoles.containsKey(peer.getStoreId())) {
          builder.remove(peer.getStoreId());
        }
      }
      Operator match = builder.build();
      if (match == null) {
        return Proposal.nothing("cannot move the source's peers to the target's stores");
      }
      steps.addAll(match.steps());
    }
    steps.add(new OperatorStep.MergeRegion(source.meta(), target.meta(), false));
    OperatorStep passive = new OperatorStep.MergeRegion(source.meta(), target.meta(), true);
    return Proposal.ofGroup(
        List.of(
            new Operator(description, kind, source, steps),
            new Operator(description, kind, target, List.of(passive))));
  }

  /** Maps each store of the region to whether its peer is a learner. A merge needs equal maps. */
  private static Map<Long, Boolean> learners(RegionInfo region) {
    Map<Long, Boolean> learners = new TreeMap<>();
    for (Peer peer : region.peers()) {
      learners.put(peer.getStoreId(), RegionInfo.isLearner(peer));
    }
    return learners;
  }
}
