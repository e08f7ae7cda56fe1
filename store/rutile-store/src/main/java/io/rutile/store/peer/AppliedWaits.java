package io.rutile.store.peer;

import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Those who wait until the leader has applied all that was proposed before they asked. Owned by:
 * store loop.
 */
final class AppliedWaits {
  private record Wait(long index, long term, CompletableFuture<Void> done) {}

  private final Replica replica;
  private final WriteQueue writes;
  private final List<Wait> waits = new ArrayList<>();

  AppliedWaits(Replica replica, WriteQueue writes) {
    this.replica = replica;
    this.writes = writes;
  }

  void add(PeerCommand.AwaitApplied request) {
    RaftNode node = replica.node();
    if (!node.isLeader()) {
      request.refuse(RequestChecks.notLeader(replica.image(), node.leaderId()));
    } else if (!request.epoch().equals(replica.image().epoch())) {
      long asked = request.epoch().getVersion();
      request.refuse(RequestChecks.epochNotMatch(replica.store(), asked, replica.image()));
    } else {
      writes.propose(node, replica.image(), replica.host().turnNanos());
      waits.add(new Wait(node.lastIndex(), node.term(), request.done()));
      replica.await();
    }
  }

  boolean isEmpty() {
    return waits.isEmpty();
  }

  /** Another leader may have put other entries in the places of those that were waited for. */
  void release() {
    RaftNode node = replica.node();
    for (Wait wait : List.copyOf(waits)) {
      if (!node.isLeader() || node.term() != wait.term()) {
        waits.remove(wait);
        wait.done().completeExceptionally(RegionErrors.staleCommand());
      } else if (replica.appliedIndex() >= wait.index()) {
        waits.remove(wait);
        wait.done().complete(null);
      }
    }
  }

  void failAll(RegionErrorException error) {
    waits.forEach(wait -> wait.done().completeExceptionally(error));
    waits.clear();
  }
}
