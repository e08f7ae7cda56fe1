package io.rutile.pd.schedule.plan;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import org.jspecify.annotations.Nullable;

/**
 * Filters for source and target stores. Each returns why the store is excluded, or null if it
 * passes. Stateless.
 */
public final class StoreFilters {
  private StoreFilters() {}

  /** Checks the target of a new peer. */
  public static @Nullable String peerTarget(Planning planning, StoreInfo store) {
    if (planning.dryRunTargets() != null) {
      return permanentPeerTarget(planning, store);
    }
    String reason = peerTargetIgnoringLimit(planning, store);
    return reason != null || planning.operators().hasStoreLimitTokens(store, true, planning.image())
        ? reason
        : "add-peer store limit exceeded";
  }

  /** Like {@link #peerTarget}, but ignores the store limit. */
  public static @Nullable String peerTargetIgnoringLimit(Planning planning, StoreInfo store) {
    String permanent = permanentPeerTarget(planning, store);
    return permanent == null ? transientPeerTarget(planning, store) : permanent;
  }

  /** Like {@link #peerTarget}, but ignores transient conditions. */
  public static @Nullable String permanentPeerTarget(Planning planning, StoreInfo store) {
    ScheduleConfig config = planning.schedule();
    if (!store.isUp()) {
      return "store is not up";
    }
    if (store.isTiFlash() && !planning.usesPlacementRules()) {
      return "store accepts only learners placed by rules";
    }
    if (store.silentNanos(planning.image().nowNanos())
        > config.maxStoreDownTime().duration().toNanos()) {
      return "store is down";
    }
    if (store.refusesSnapshots()) {
      return "store is full";
    }
    StoreRegions regions = planning.image().regions().onStore(store.id());
    return store.isLowSpace(config.lowSpaceRatio(), regions) ? "store is low on space" : null;
  }

  private static @Nullable String transientPeerTarget(Planning planning, StoreInfo store) {
    ScheduleConfig config = planning.schedule();
    if (store.isDisconnected(planning.image().nowNanos())) {
      return "store is disconnected";
    }
    if (store.stats().getIsBusy()) {
      return "store is busy";
    }
    int pending = planning.image().regions().onStore(store.id()).pending().size();
    if (config.maxPendingPeerCount() > 0 && pending > config.maxPendingPeerCount()) {
      return "store has too many pending peers";
    }
    return hasTooManySnapshots(planning, store) ? "store has too many snapshots" : null;
  }

  private static boolean hasTooManySnapshots(Planning planning, StoreInfo store) {
    long snapshots =
        Math.max(
            store.stats().getSendingSnapCount(),
            Math.max(store.stats().getReceivingSnapCount(), store.stats().getApplyingSnapCount()));
    return snapshots > planning.schedule().maxSnapshotCount();
  }

  /** Checks the source of a balancing peer move. */
  public static @Nullable String peerSource(Planning planning, StoreInfo store) {
    return store.isUp() ? transientPeerSource(planning, store) : "store is not up";
  }

  /** Checks only the transient conditions of a source, whatever the store's state. */
  public static @Nullable String transientPeerSource(Planning planning, StoreInfo store) {
    if (store.stats().getIsBusy()) {
      return "store is busy";
    }
    if (hasTooManySnapshots(planning, store)) {
      return "store has too many snapshots";
    }
    return planning.operators().hasStoreLimitTokens(store, false, planning.image())
        ? null
        : "remove-peer store limit exceeded";
  }

  /** Checks the target of a leader transfer. */
  public static @Nullable String leaderTarget(Planning planning, StoreInfo store) {
    if (!store.isUp()) {
      return "store is not up";
    }
    if (store.isTiFlash()) {
      return "store cannot hold leaders";
    }
    if (store.isDisconnected(planning.image().nowNanos())) {
      return "store is disconnected";
    }
    if (store.stats().getIsBusy()) {
      return "store is busy";
    }
    if (store.isSlow()) {
      return "store is slow";
    }
    if (store.stats().getIsStopping()) {
      return "store is stopping";
    }
    if (store.refusesLeaders()) {
      return "store is almost full";
    }
    if (planning.rejectingLeaders().contains(store.id())) {
      return "store rejects or evicts leaders";
    }
    return null;
  }

  /** Checks the source of a balancing leader transfer. */
  public static @Nullable String leaderSource(Planning planning, StoreInfo store) {
    if (!store.isUp()) {
      return "store is not up";
    }
    if (store.isDisconnected(planning.image().nowNanos())) {
      return "store is disconnected";
    }
    return planning.pinningLeaders().contains(store.id())
        ? "leaders are pinned to the store"
        : null;
  }
}
