package io.rutile.store.peer.leadership;

import io.rutile.base.error.Async;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.log.Replica;
import java.util.concurrent.CompletableFuture;

/**
 * Delays a leader transfer, split or merge until the leader's in-memory pessimistic locks are
 * replicated. Called on the store loop.
 */
public final class LockReplication {
  private LockReplication() {}

  /**
   * Starts replicating the locks. Returns true if the caller must wait, in which case {@code retry}
   * is posted once they are replicated.
   */
  public static boolean deferUntilReplicated(Replica replica, PeerCommand retry) {
    CompletableFuture<?> replicated =
        replica.store().hooks().replicatePessimisticLocks(replica.regionId()).toCompletableFuture();
    if (replicated.isDone()) {
      return false;
    }
    PeerHost host = replica.host();
    Async.whenComplete(replicated, (done, failure) -> host.post(retry.regionId(), retry));
    return true;
  }
}
