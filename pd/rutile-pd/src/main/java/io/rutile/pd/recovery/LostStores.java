package io.rutile.pd.recovery;

import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import java.util.Set;
import java.util.TreeSet;

/** Determines which stores an unsafe recovery treats as failed. Stateless. */
final class LostStores {
  /** The time that a running store is given to find a new PD leader. */
  private static final long RECONNECT_NANOS = 60_000_000_000L;

  private LostStores() {}

  /**
   * Returns the failed stores.
   *
   * @param leaderNanos how long this member has been the leader
   * @throws RecoveryException if the request is unsafe
   */
  static Set<Long> of(
      ClusterImage image, Set<Long> requested, boolean autoDetect, long leaderNanos) {
    checkNoneRebuilding(image);
    if (autoDetect) {
      return downStores(image, leaderNanos);
    }
    checkLost(requested, image);
    return Set.copyOf(requested);
  }

  /**
   * Rejects the request if a store is rebuilding, because such a store never sends a recovery
   * report. If it were listed as failed, its heartbeat would abort the recovery.
   */
  private static void checkNoneRebuilding(ClusterImage image) {
    for (StoreInfo store : image.liveStores()) {
      if (store.isUp()
          && store.isRebuilding()
          && store.silentNanos(image.nowNanos()) <= StoreInfo.DISCONNECT_NANOS) {
        throw RecoveryException.invalid(
            Texts.format(
                "store %d is waiting to be rebuilt; stop it, wait 20 seconds, and list it among"
                    + " the failed stores",
                store.id()));
      }
    }
  }

  /**
   * Auto-detects the failed stores. A store that is disconnected but not yet down may come back, so
   * the request is rejected instead of treating the store as failed or waiting for it. The time
   * since a store's last heartbeat includes PD's own downtime, so a new leader trusts it only if
   * that heartbeat arrived during its own term, or once stores have had time to reconnect.
   */
  private static Set<Long> downStores(ClusterImage image, long leaderNanos) {
    long maxDownNanos = image.config().schedule().maxStoreDownTime().duration().toNanos();
    Set<Long> down = new TreeSet<>();
    for (StoreInfo store : image.liveStores()) {
      if (!store.isDisconnected(image.nowNanos()) || store.meta().getPhysicallyDestroyed()) {
        continue;
      }
      if (store.silentNanos(image.nowNanos()) <= maxDownNanos) {
        throw RecoveryException.invalid(
            Texts.format(
                "store %d is disconnected, but not yet down (max-store-down-time); start it, or"
                    + " list the failed stores instead of using auto-detect",
                store.id()));
      }
      boolean reportedInTerm =
          store.hasReported() && store.silentNanos(image.nowNanos()) <= leaderNanos;
      if (leaderNanos < RECONNECT_NANOS && !reportedInTerm) {
        throw RecoveryException.invalid(
            Texts.format(
                "store %d may still be reconnecting to PD's new leader; try again in a minute",
                store.id()));
      }
      down.add(store.id());
    }
    if (image.liveStores().stream().allMatch(store -> down.contains(store.id()))) {
      throw RecoveryException.invalid("all stores are down; start the surviving ones first");
    }
    return down;
  }

  private static void checkLost(Set<Long> stores, ClusterImage image) {
    if (stores.isEmpty()) {
      throw RecoveryException.invalid("no store specified");
    }
    for (long id : stores) {
      StoreInfo store = image.store(id);
      if (store == null) {
        throw RecoveryException.invalid(Texts.format("store %d doesn't exist", id));
      }
      if (store.isUp() && !store.isDisconnected(image.nowNanos())) {
        throw RecoveryException.invalid(Texts.format("store %d is up and connected", id));
      }
    }
  }
}
