package io.rutile.store.loop;

import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts a consistency check every {@code raftstore.consistency-check-interval}, on the leader that
 * was checked least recently. Owned by: the first store loop, on whose ticks it runs.
 */
final class ConsistencyCheckTimer {
  private final StoreContext store;
  private final Consumer<PeerCommand> toPeer;
  private Map<Long, Long> checkedNanos = new HashMap<>();
  private long lastNanos;

  ConsistencyCheckTimer(StoreContext store, Consumer<PeerCommand> toPeer) {
    this.store = store;
    this.toPeer = toPeer;
    this.lastNanos = store.clock().monotonicNanos();
  }

  void tick() {
    long now = store.clock().monotonicNanos();
    long periodNanos = store.config().peers().consistencyCheck().toNanos();
    if (periodNanos == 0 || now - lastNanos < periodNanos) {
      return;
    }
    lastNanos = now;
    Long oldest = leastRecentlyChecked(now);
    if (oldest != null) {
      checkedNanos.put(oldest, now);
      toPeer.accept(new PeerCommand.CheckConsistency(oldest, false, new CompletableFuture<>()));
    }
  }

  private @Nullable Long leastRecentlyChecked(long now) {
    Map<Long, Long> leaderCheckTimes = new HashMap<>();
    Long oldest = null;
    long maxAge = -1;
    for (RegionHandle handle : store.directory().handles()) {
      ReadView view = handle.view();
      if (view == null || !view.leader()) {
        continue;
      }
      Long checked = checkedNanos.get(handle.regionId());
      if (checked != null) {
        leaderCheckTimes.put(handle.regionId(), checked);
      }
      long age = checked == null ? Long.MAX_VALUE : now - checked;
      if (age > maxAge || (age == maxAge && oldest != null && handle.regionId() < oldest)) {
        maxAge = age;
        oldest = handle.regionId();
      }
    }
    checkedNanos = leaderCheckTimes;
    return oldest;
  }
}
