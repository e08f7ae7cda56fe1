package io.rutile.store.loop;

import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives the regions that a loop leads to other stores, before this one stops: they would else be
 * without a leader for an election timeout. Owned by: the store loop.
 *
 * <p>A transfer pauses writes, so the peers are asked in paced sweeps, until none leads. A region
 * that nobody else can lead, since its other peers are dead or it has none, is not waited for.
 */
final class ShutdownDrain {
  private final Set<Peer> leading = new HashSet<>();
  private final PeerScheduler scheduler;
  private @Nullable Runnable done;
  private boolean sweeping;
  private boolean rechecked;

  ShutdownDrain(PeerScheduler scheduler) {
    this.scheduler = scheduler;
  }

  /**
   * @param whenDone runs when no region is left that another store could lead
   */
  void begin(Runnable whenDone) {
    done = whenDone;
    rechecked = false;
    tick();
  }

  void tick() {
    if (done != null && !sweeping) {
      sweeping = true;
      scheduler.sweepSlowly(this, this::drain, () -> sweeping = false);
    }
  }

  private void drain(Peer peer) {
    if (peer.isLeader()) {
      leading.add(peer);
      peer.on(new PeerCommand.DrainLeader(peer.regionId(), () -> leading.remove(peer)));
    }
  }

  /** At the end of each turn, in which some may have ceased to lead. */
  void checkDone() {
    Runnable waiting = done;
    if (waiting == null || sweeping) {
      return;
    }
    leading.removeIf(peer -> !peer.isLeader());
    if (!leading.isEmpty()) {
      return;
    }
    if (!rechecked) {
      rechecked = true;
      tick(); // Leaders may have arrived during the sweep.
    } else {
      done = null;
      waiting.run();
    }
  }
}
