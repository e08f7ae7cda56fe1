package io.rutile.store.peer.log;

import io.rutile.base.error.RutileException;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads the entries that a lagging follower needs on a worker thread, so that the store loop's
 * other regions do not wait for the disk. Entries are read in batches called pages, and each
 * follower has at most one page in flight. Owned by: store loop.
 *
 * <p>A page is valid only in the term in which it was requested: a leader never rewrites its log,
 * but the next leader may.
 *
 * <p>While the loop's mailbox is backlogged, the worker posts an empty page instead of reading. The
 * peer repeats the request when the loop handles that empty page, by which time the earlier pages
 * have been consumed.
 */
final class EntryFetcher {
  private final Replica replica;

  /** First indexes of the pages in flight. */
  private final Set<Long> pending = new HashSet<>();

  EntryFetcher(Replica replica) {
    this.replica = replica;
  }

  /** Fetches entries from {@code low}, up to {@code high} or {@code maxBytes}. */
  void fetch(long low, long high, long maxBytes) {
    if (!pending.add(low)) {
      return;
    }
    PeerStorage storage = replica.storage();
    PeerHost host = replica.host();
    long regionId = replica.regionId();
    long term = replica.node().term();
    long first = Math.max(low - 1, storage.firstIndex()); // An append needs the previous term.
    // Half of the backlog at which the store drops incoming appends.
    long maxQueuedBytes = replica.store().config().loopBacklogBytes() / 4;
    replica
        .store()
        .workers()
        .fetch(() -> {
          PeerCommand.EntriesFetched result;
          try {
            List<Entry> page = new ArrayList<>();
            if (host.queuedBytes() <= maxQueuedBytes) {
              page.addAll(storage.read(first, low, maxBytes));
              page.addAll(storage.read(low, high, maxBytes));
            }
            result = new PeerCommand.EntriesFetched(regionId, term, low, first, page, null);
          } catch (RutileException e) {
            result = new PeerCommand.EntriesFetched(regionId, term, low, first, List.of(), e);
          }
          host.post(regionId, result);
        });
  }

  /** Makes the page readable while {@code reader} runs, and then drops it. */
  void onFetched(PeerCommand.EntriesFetched fetched, Runnable reader) {
    pending.remove(fetched.low());
    PeerStorage storage = replica.storage();
    boolean current = replica.node().isLeader() && replica.node().term() == fetched.term();
    RutileException failure = fetched.failure();
    if (current && failure != null && fetched.firstRead() >= storage.firstIndex()) {
      throw failure; // The entries have not been compacted meanwhile, so the failure is real.
    }
    replica.node().replication().onEntriesFetched();
    storage.withPage(current ? fetched.entries() : List.of(), reader);
  }
}
