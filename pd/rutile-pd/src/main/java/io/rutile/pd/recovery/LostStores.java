package io.rutile.pd.recovery;

import io.rutile.base.text.Texts;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import java.util.Set;
import java.util.TreeSet;

/** Determines which stores a recovery treats as failed. Stateless. */
final class LostStores {
  /** Time for a running store to find a new PD leader. */
  private static final long RECONNECT_NANOS = 60_000_000_000L;

  private LostStores() {}

  /**
   * @param leadingNanos how long this member has been the leader
   * @throws RecoveryException if the request is unsafe
   */
  static Set<Long> of(ClusterImage image, Set<Long> named, boolean detect, long leadingNanos) {
    checkNoneRebuilding(image);
    if (detect) {
      return downStores(image, leadingNanos);
    }
    checkLost(named, image);
    return Set.copyOf(named);
  }

  /** Such a store never sends a report, and its heartbeat would end the recovery if it is named. */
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
   * A store that is only disconnected may come back, so it is neither given up nor awaited. A
   * store's silence includes PD's own downtime, so it proves nothing to a new leader, unless all of
   * it falls within its term.
   */
  private static Set<Long> downStores(ClusterImage image, long leadingNanos) {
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
          store.hasReported() && store.silentNanos(image.nowNanos()) <= leadingNanos;
      if (leadingNanos < RECONNECT_NANOS && !reportedInTerm) {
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
