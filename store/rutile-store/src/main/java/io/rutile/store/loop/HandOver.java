package io.rutile.store.loop;

import io.rutile.store.peer.Peer;
import io.rutile.store.peer.PeerCommand;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gives the regions that a loop leads to other stores, before this one stops: they would else be
 * without a leader for an election timeout. Owned by: the store loop.
 *
 * <p>Every tick those that still lead are asked again. A region that nobody else can lead, since
 * its other peers are dead or it has none, is not waited for.
 */
final class HandOver {
  private final Set<Peer> leading = new HashSet<>();
  private @Nullable Runnable done;

  /**
   * @param whenDone runs when no region is left that another store could lead
   */
  void begin(Collection<Peer> peers, Runnable whenDone) {
    done = whenDone;
    ask(peers);
  }

  void tick(Collection<Peer> peers) {
    if (done != null) {
      ask(peers);
    }
  }

  private void ask(Collection<Peer> peers) {
    leading.clear();
    for (Peer peer : peers) {
      if (peer.isLeader()) {
        leading.add(peer);
        peer.on(new PeerCommand.HandOver(peer.regionId(), () -> leading.remove(peer)));
      }
    }
  }

  /** At the end of each turn, in which some may have ceased to lead. */
  void look() {
    Runnable waiting = done;
    if (waiting == null) {
      return;
    }
    leading.removeIf(peer -> !peer.isLeader());
    if (leading.isEmpty()) {
      done = null;
      waiting.run();
    }
  }
}
