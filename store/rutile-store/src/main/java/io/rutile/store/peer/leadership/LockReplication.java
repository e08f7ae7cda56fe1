package io.rutile.store.peer.leadership;

import io.rutile.base.error.Async;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.log.Replica;
import java.util.concurrent.CompletableFuture;

/**
 * Holds a leader transfer, split or merge back until the pessimistic locks that the leader has in
 * memory are replicated. Called on the store loop.
 */
public final class LockReplication {
  private LockReplication() {}

  /**
   * Returns true if the caller must stop: {@code retry} is posted once the locks are replicated.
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
