package io.rutile.pd.schedule;

import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.checker.CorruptPeerRepair;
import io.rutile.pd.schedule.checker.RegionMerge;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.CheckPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Builds the operators that an administrator requests. They ignore the schedule limits and the
 * store limits, and replace any running operator of the region. Scatters differ: they can be held
 * to the store limits, and do not replace a repair. Checkers may later undo these operators.
 * Stateless; called on the cluster loop.
 */
public final class AdminOperators {
  private AdminOperators() {}

  /** An administrator's request. */
  public sealed interface Request {}

  public record TransferLeader(long regionId, long toStore) implements Request {}

  /** Places the region's voters on exactly these stores. */
  public record TransferRegion(long regionId, List<Long> toStores) implements Request {}

  public record TransferPeer(long regionId, long fromStore, long toStore) implements Request {}

  public record AddPeer(long regionId, long store, boolean learner) implements Request {}

  public record RemovePeer(long regionId, long store) implements Request {}

  /** Removes all corrupt peers of a store, even where only one intact replica remains. */
  public record RemoveCorruptPeers(long store) implements Request {}

  public record Merge(long sourceRegionId, long targetRegionId) implements Request {}

  /** {@code policy} is {@code scan}, {@code approximate} or {@code usekey}. */
  public record Split(long regionId, String policy, List<byte[]> keys) implements Request {}

  public record Scatter(long regionId, String group, boolean skipStoreLimit) implements Request {}

  /** Rejects a request. It is an expected outcome, so it has no stack trace. */
  private static final class RejectedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private RejectedException(String message) {
      super(message, null, false, false);
    }
  }

  /** Starts the request's operators. Returns null on success, or else the reason. */
  public static @Nullable String start(
      SchedulingCoordinator coordinator, ClusterImage image, Request adminRequest) {
    try {
      Planning planning = coordinator.planning(image);
      return switch (adminRequest) {
        case Scatter scatter ->
            coordinator.scatter(
                image, scatter.regionId(), scatter.group(), scatter.skipStoreLimit());
        case Merge merge -> start(coordinator, image, merge(planning, merge));
        case RemoveCorruptPeers request ->
            start(coordinator, image, removals(planning, request.store()));
        case Split split -> start(coordinator, image, List.of(split(planning, split)));
        case TransferLeader request -> {
          RegionInfo region = region(planning, request.regionId());
          requirePeerOn(region, request.toStore());
          yield build(
              coordinator,
              image,
              plan(planning, region, "transfer-leader").leader(request.toStore()));
        }
        case TransferRegion request -> build(coordinator, image, transfer(planning, request));
        case TransferPeer request -> build(coordinator, image, transfer(planning, request));
        case AddPeer request -> {
          RegionInfo region = region(planning, request.regionId());
          checkNoPeerOn(planning, region, request.store());
          OperatorBuilder builder =
              plan(planning, region, request.learner() ? "add-learner" : "add-peer");
          yield build(
              coordinator,
              image,
              request.learner()
                  ? builder.addLearner(request.store())
                  : builder.addVoter(request.store()));
        }
        case RemovePeer request -> {
          RegionInfo region = region(planning, request.regionId());
          requirePeerOn(region, request.store());
          yield build(
              coordinator, image, plan(planning, region, "remove-peer").remove(request.store()));
        }
      };
    } catch (RejectedException e) {
      return e.getMessage();
    }
  }

  private static List<Operator> removals(Planning planning, long storeId) {
    StoreInfo store = planning.image().store(storeId);
    if (store == null) {
      throw new RejectedException("store " + storeId + " not found");
    }
    CorruptPeerRepair repair = new CorruptPeerRepair(planning);
    List<Operator> removals = new ArrayList<>();
    for (CorruptPeerRepair.CorruptPeer corrupt : repair.corruptPeersOn(store)) {
      Operator removal =
          plan(planning, corrupt.region(), CorruptPeerRepair.REMOVAL)
              .removeCorrupt(storeId)
              .build();
      if (removal == null || !repair.mayForceRemoval(corrupt)) {
        throw new RejectedException(
            Texts.format(
                "nothing was removed: without store %d, region %d would lack a quorum, a leader or"
                    + " an intact replica",
                storeId, corrupt.region().id()));
      }
      removals.add(removal);
    }
    if (removals.isEmpty()) {
      throw new RejectedException("store " + storeId + " reports no corrupt replicas");
    }
    return removals;
  }

  private static OperatorBuilder plan(Planning planning, RegionInfo region, String name) {
    return planning.plan("admin-" + name, OperatorKind.ADMIN, region);
  }

  private static @Nullable String build(
      SchedulingCoordinator coordinator, ClusterImage image, OperatorBuilder builder) {
    Operator operator = builder.build();
    return operator == null
        ? "nothing to do, or no voter would be left that can become leader"
        : start(coordinator, image, List.of(operator));
  }

  private static @Nullable String start(
      SchedulingCoordinator coordinator, ClusterImage image, List<Operator> operators) {
    return coordinator.operators().add(image, operators);
  }

  private static RegionInfo region(Planning planning, long id) {
    RegionInfo region = planning.image().regions().region(id);
    if (region == null) {
      throw new RejectedException("region " + id + " not found");
    }
    if (!region.isReported()) {
      throw new RejectedException(
          "region " + id + " has no leader: it has not sent a heartbeat yet");
    }
    return region;
  }

  private static Peer requirePeerOn(RegionInfo region, long store) {
    Peer peer = region.peerOnStore(store);
    if (peer == null) {
      throw new RejectedException(
          Texts.format("region %d has no peer in store %d", region.id(), store));
    }
    return peer;
  }

  private static void checkStore(Planning planning, long id) {
    StoreInfo store = planning.image().store(id);
    if (store == null) {
      throw new RejectedException("store " + id + " not found");
    }
    if (!store.isUp()) {
      throw new RejectedException("store " + id + " is not up");
    }
  }

  private static void checkNoPeerOn(Planning planning, RegionInfo region, long store) {
    checkStore(planning, store);
    if (region.peerOnStore(store) != null) {
      throw new RejectedException(
          Texts.format("region %d has a peer in store %d already", region.id(), store));
    }
  }

  private static OperatorBuilder transfer(Planning planning, TransferRegion request) {
    RegionInfo region = region(planning, request.regionId());
    if (request.toStores().isEmpty()) {
      throw new RejectedException("to_store_ids is empty");
    }
    OperatorBuilder builder = plan(planning, region, "move-region");
    for (long store : request.toStores()) {
      checkStore(planning, store);
      builder.addVoter(store);
    }
    for (Peer peer : region.peers()) {
      if (!request.toStores().contains(peer.getStoreId())) {
        builder.remove(peer.getStoreId());
      }
    }
    return builder;
  }

  private static OperatorBuilder transfer(Planning planning, TransferPeer request) {
    RegionInfo region = region(planning, request.regionId());
    Peer peer = requirePeerOn(region, request.fromStore());
    checkNoPeerOn(planning, region, request.toStore());
    OperatorBuilder builder = plan(planning, region, "move-peer").remove(request.fromStore());
    return RegionInfo.isLearner(peer)
        ? builder.addLearner(request.toStore())
        : builder.addVoter(request.toStore());
  }

  private static List<Operator> merge(Planning planning, Merge request) {
    RegionInfo source = region(planning, request.sourceRegionId());
    RegionInfo target = region(planning, request.targetRegionId());
    boolean adjacent =
        target.equals(planning.image().regions().tree().after(source))
            || target.equals(planning.image().regions().tree().before(source));
    if (!adjacent) {
      throw new RejectedException(
          Texts.format("regions %d and %d are not adjacent", source.id(), target.id()));
    }
    if (!source.isHealthy() || !target.isHealthy()) {
      throw new RejectedException("cannot merge a region with down or pending peers");
    }
    Proposal proposal =
        RegionMerge.merge(planning, "admin-merge-region", OperatorKind.ADMIN, source, target);
    if (proposal.isEmpty()) {
      throw new RejectedException(proposal.reason());
    }
    return proposal.groups().getFirst();
  }

  private static Operator split(Planning planning, Split request) {
    RegionInfo region = region(planning, request.regionId());
    CheckPolicy policy =
        switch (request.policy().toLowerCase(Locale.ROOT)) {
          case "scan" -> CheckPolicy.SCAN;
          case "approximate" -> CheckPolicy.APPROXIMATE;
          case "usekey" -> CheckPolicy.USEKEY;
          default ->
              throw new RejectedException("check policy " + request.policy() + " is not supported");
        };
    if (policy == CheckPolicy.USEKEY && request.keys().isEmpty()) {
      throw new RejectedException("split keys are missing");
    }
    for (byte[] key : request.keys()) {
      if (!region.contains(key)) {
        throw new RejectedException("a split key is not in region " + region.id());
      }
    }
    OperatorStep step =
        new OperatorStep.Split(region.startKey(), region.endKey(), policy, request.keys());
    return new Operator("admin-split-region", OperatorKind.ADMIN, region, List.of(step));
  }
}
