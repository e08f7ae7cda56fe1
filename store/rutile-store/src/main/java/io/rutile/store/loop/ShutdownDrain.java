package io.rutile.store.loop;

import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Transfers a store loop's leaders away before the store stops, so that their regions need not wait
 * for an election. Owned by: the store loop.
 *
 * <p>A transfer pauses writes, so the peers are visited in rate-limited passes until none of them
 * leads. The drain does not wait for a region that has no other live voter.
 */
final class ShutdownDrain {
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
      scheduler.startPacedSweep(this, this::drain, () -> sweeping = false);
    }
  }

  private void drain(Peer peer) {
    if (peer.isLeader()) {
      leaders.add(peer);
      peer.onCommand(new PeerCommand.DrainLeader(peer.regionId(), () -> leaders.remove(peer)));
    }
  }

  /** Called at the end of each loop iteration. */
  void checkDone() {
    Runnable callback = done;
    if (callback == null || sweeping) {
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
