package io.rutile.store.peer;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import java.util.concurrent.CompletableFuture;

/**
 * Flushes the memtables ahead of a split while the WAL is bypassed.
 *
 * <p>A new region is unavailable until its split is {@linkplain SplitParts durable}, which then
 * takes a flush. After this one, that flush holds only what was written in between. Correctness
 * does not depend on it, so the leader does not wait for its followers.
 *
 * <p>Called by the store loop. Stateless.
 */
final class SplitFlush {
  private static final ExtraMessage REQUEST =
      ExtraMessage.newBuilder().setType(ExtraMessageType.MsgFlushMemtable).build();

  private SplitFlush() {}

  /** Called on the leader; completes when its own flush has ended. */
  static CompletableFuture<Void> onAllReplicas(StoreContext store, PeerLinks links) {
    if (!store.engine().bypassesWal()) {
      return CompletableFuture.completedFuture(null);
    }
    for (Peer follower : links.others()) {
      links.sendExtra(follower, REQUEST);
    }
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    store
        .workers()
        .background(() -> {
          store.engine().flush();
          flushed.complete(null);
        });
    return flushed;
  }

  /** Called on a follower whose leader is about to split. */
  static void onRequest(StoreContext store) {
    if (store.engine().bypassesWal()) {
      store.workers().background(store.engine()::flush);
    }
  }
}
