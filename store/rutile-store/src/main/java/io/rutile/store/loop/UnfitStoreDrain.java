package io.rutile.store.loop;

import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.StoreContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

/**
 * Transfers a store loop's leaders away while the store is unfit to lead, because its disk is
 * stalled or it cannot reach PD. Runs a few times a second. Owned by: the store loop.
 *
 * <p>When a disk stalls, the leaders of active regions are transferred at once. The leaders of
 * hibernated regions, and all leaders of a store that cannot reach PD, are transferred in batches
 * that grow only while transfers succeed. So a short stall does not wake any region, and an outage
 * of PD itself costs only a few messages.
 */
final class UnfitStoreDrain {
  private static final int MIN_BATCH_SIZE = 32;
  private static final int MAX_BATCH_SIZE = 1_024;

  private final StoreContext store;
  private final ArrayDeque<Peer> waiting = new ArrayDeque<>();
  private final List<Peer> batch = new ArrayList<>();

  UnfitStoreDrain(StoreContext store) {
    this.store = store;
  }

  /** Transfers leaders as the store's condition requires. {@code active} lists the awake peers. */
  void sweep(Collection<Peer> peers, Supplier<List<Peer>> active) {
    Condition condition = store.health().condition();
    if (condition.isDiskStalled()) {
      active.get().stream().filter(peer -> !peer.isDestroyed()).forEach(UnfitStoreDrain::evacuate);
    }
    if (condition == Condition.HUNG || condition == Condition.WITHOUT_PD) {
      nextBatch(peers);
    } else {
      waiting.clear();
      batch.clear();
    }
  }

  private void nextBatch(Collection<Peer> peers) {
    long transferred = batch.stream().filter(peer -> !peer.isLeader()).count();
    long size = Math.min(MIN_BATCH_SIZE + 2 * transferred, MAX_BATCH_SIZE);
    batch.clear();
    if (waiting.isEmpty()) {
      peers.stream().filter(Peer::isLeader).forEach(waiting::add);
    }
    while (batch.size() < size && !waiting.isEmpty()) {
      Peer peer = waiting.remove();
      if (peer.isLeader()) {
        batch.add(peer);
        evacuate(peer);
      }
    }
  }

  private static void evacuate(Peer peer) {
    peer.onCommand(new PeerCommand.Evacuate(peer.regionId()));
  }
}
