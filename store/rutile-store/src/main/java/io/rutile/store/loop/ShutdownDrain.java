package io.rutile.store.loop;

import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a store loop's leaders away before the store stops, so that their regions need not wait
 * for an election. Owned by: the store loop.
 *
 * <p>The leaders move a few at a time, because requests on the other stores would queue behind a
 * burst of elections. A pass over all peers on each tick retries the transfers that have not
 * completed. The drain does not wait for a region whose other voters are all down or stopping.
 */
final class ShutdownDrain {
  /** The leaders whose turn has not come yet. */
  private final Set<Peer> waiting = new HashSet<>();

  private final Set<Peer> leaders = new HashSet<>();
  private final PeerScheduler scheduler;
  private @Nullable Runnable done;
  private boolean sweeping;
  private boolean rechecked;

  ShutdownDrain(PeerScheduler scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * Starts the drain.
   *
   * @param spread the longest time over which to spread the transfers
   * @param whenDone runs when no region is left that another store could lead
   */
  void begin(Duration spread, Runnable whenDone) {
    done = whenDone;
    rechecked = false;
    List<Peer> current = scheduler.leaders();
    waiting.addAll(current);
    scheduler.startTransferSweep(current, spread, this::takeTurn, waiting::clear);
  }

  private void takeTurn(Peer peer) {
    waiting.remove(peer);
    drain(peer);
  }

  void tick() {
    if (done != null && !sweeping) {
      sweeping = true;
      scheduler.startPacedSweep(this, this::drain, () -> sweeping = false);
    }
  }

  private void drain(Peer peer) {
    if (peer.isLeader() && !waiting.contains(peer)) {
      leaders.add(peer);
      peer.onCommand(new PeerCommand.DrainLeader(peer.regionId(), () -> leaders.remove(peer)));
    }
  }

  /** Called at the end of each loop iteration. */
  void checkDone() {
    Runnable callback = done;
    if (callback == null || sweeping || !waiting.isEmpty()) {
      return;
    }
    leaders.removeIf(peer -> !peer.isLeader());
    if (!leaders.isEmpty()) {
      return;
    }
    if (!rechecked) {
      rechecked = true;
      tick(); // More peers may have become leaders during the sweep.
    } else {
      done = null;
      callback.run();
    }
  }
}
