package io.rutile.store.peer.request;

import com.google.protobuf.ByteString;
import io.rutile.proto.raftcmdpb.RaftRequestHeader;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.Applied;
import io.rutile.region.OldValue;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.region.WriteTimeline;
import io.rutile.store.apply.EntryEncoder;
import io.rutile.store.apply.PendingWrite;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.api.WriteRequest;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.RegionImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Batches a peer's writes into entries, and tracks them until they are applied. Owned by: store
 * loop.
 *
 * <p>Writes of one loop iteration share an entry if their header flags agree and the entry stays
 * below 40% of the maximum entry size. A write above 20% of that size gets its own entry. When many
 * of the loop's peers are active, new writes also wait for the region's earlier writes, to form
 * larger batches: an entry costs each replica about the same however many writes it holds.
 */
final class WriteQueue {
  private static final double MAX_BATCH_FRACTION = 0.4;
  private static final double MAX_BATCHED_WRITE_FRACTION = 0.2;

  private final Replica replica;
  private final RaftNode node;
  private final StoreContext store;
  private final List<WriteRequest> waiting = new ArrayList<>();
  private final ArrayDeque<PendingWrite> inFlight = new ArrayDeque<>(1);

  /** Committed writes that the apply worker has yet to complete. */
  private final ArrayDeque<PendingWrite> applying = new ArrayDeque<>(1);

  WriteQueue(Replica replica) {
    this.replica = replica;
    this.node = replica.node();
    this.store = replica.store();
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  boolean hasInFlight() {
    return !inFlight.isEmpty();
  }

  void add(WriteRequest request) {
    waiting.add(request);
  }

  /**
   * Proposes the queued writes if they are due, or fails them on a follower. When many of the
   * loop's peers are active, the writes wait until earlier writes are applied, not just committed.
   * The clients of those earlier writes often write again at once, and can then join the batch.
   */
  void proposeIfDue() {
    if (waiting.isEmpty()) {
      return;
    }
    if (!node.isLeader()) {
      failWaiting(replica.notLeader());
    } else if (!replica.host().hasManyDirtyPeers() || replica.appliedIndex() == node.lastIndex()) {
      propose();
    }
  }

  /** Proposes all queued writes. The peer must be the leader. */
  void propose() {
    int from = 0;
    int entries = 0;
    while (from < waiting.size()) {
      int to = batchEnd(from);
      proposeBatch(waiting.subList(from, to));
      from = to;
      entries++;
    }
    store.metrics().loops().recordProposalBatch(entries);
    waiting.clear();
  }

  private int batchEnd(int from) {
    long max = store.config().log().entryMaxBytes();
    WriteRequest first = waiting.get(from);
    long bytes = first.requests().length;
    int to = from + 1;
    if (!store.config().log().cmdBatch()
        || first.needsOwnEntry()
        || bytes > max * MAX_BATCHED_WRITE_FRACTION) {
      return to;
    }
    while (to < waiting.size()) {
      WriteRequest next = waiting.get(to);
      long size = next.requests().length;
      if (next.needsOwnEntry()
          || next.flags() != first.flags()
          || size > max * MAX_BATCHED_WRITE_FRACTION
          || bytes + size > max * MAX_BATCH_FRACTION) {
        break;
      }
      bytes += size;
      to++;
    }
    return to;
  }

  private void proposeBatch(List<WriteRequest> batch) {
    RegionImage image = replica.image();
    long nowNanos = replica.host().iterationNanos();
    List<byte[]> encodedRequests = new ArrayList<>(batch.size());
    List<CompletableFuture<Applied>> waiters = new ArrayList<>(batch.size());
    int bytes = 0;
    int requests = 0;
    for (WriteRequest request : batch) {
      requests += request.count();
      encodedRequests.add(request.requests());
      waiters.add(request.done());
      bytes += request.requests().length;
    }
    RaftRequestHeader header =
        RaftRequestHeader.newBuilder()
            .setRegionId(image.id())
            .setPeer(image.self())
            .setRegionEpoch(image.epoch())
            .setTerm(node.term())
            .setFlags(batch.getFirst().flags())
            .build();
    ByteString data = EntryEncoder.command(header, encodedRequests, bytes);
    if (data.size() > store.config().log().entryMaxBytes()) {
      RegionErrorException error = RegionErrors.raftEntryTooLarge(image.id(), data.size());
      waiters.forEach(waiter -> waiter.completeExceptionally(error));
      return;
    }
    try {
      long index = node.propose(ByteString.EMPTY, data);
      if (batch.getFirst().needsOwnEntry()) {
        node.applyControl().markBarrier(); // An ingest may be rejected when it is applied.
      }
      boolean unconditional =
          !node.applyControl().hasPendingBarrier() && !image.region().getIsInFlashback();
      inFlight.add(
          new PendingWrite(
              node.term(),
              index,
              new WriteTimeline(nowNanos),
              requests,
              unconditional,
              collectOldValues(batch),
              waiters));
      store.metrics().recordProposal();
      store.metrics().loops().recordProposal(data.size());
      store.metrics().recordRequestWait(nowNanos - batch.getFirst().arrivedNanos());
      batch.forEach(request -> request.onProposed().run());
    } catch (ProposalDroppedException e) {
      RegionErrorException error = RequestChecks.proposalDroppedError(e, image, node);
      waiters.forEach(waiter -> waiter.completeExceptionally(error));
    }
  }

  private static List<OldValue> collectOldValues(List<WriteRequest> batch) {
    if (batch.size() == 1) {
      return batch.getFirst().oldValues();
    }
    List<OldValue> all = new ArrayList<>();
    for (WriteRequest request : batch) {
      if (!request.oldValues().isEmpty()) {
        all.addAll(request.oldValues());
      }
    }
    return all;
  }

  /** Records the log write in the timelines of the writes that it made durable. */
  void onPersisted(LogAppend append) {
    if (inFlight.isEmpty() || append.entries().isEmpty()) {
      return;
    }
    long lastIndex = append.entries().getLast().getIndex();
    for (PendingWrite write : inFlight.reversed()) {
      if (write.timeline().isPersisted()) {
        return;
      }
      if (write.index() <= lastIndex) {
        write.timeline().onPersisted(append.writeStartNanos(), append.writeEndNanos());
      }
    }
  }

  /** Removes and returns the writes up to the commit index, in index order. */
  List<PendingWrite> takeUpTo(long index) {
    if (inFlight.isEmpty()) {
      return List.of();
    }
    if (inFlight.getFirst().term() != inFlight.getLast().term()) {
      return takeAcrossTerms(index);
    }
    if (inFlight.getFirst().index() > index) {
      return List.of();
    }
    List<PendingWrite> taken = new ArrayList<>();
    while (!inFlight.isEmpty() && inFlight.getFirst().index() <= index) {
      taken.add(inFlight.removeFirst());
    }
    applying.addAll(taken);
    return taken;
  }

  /**
   * Like {@link #takeUpTo}, for writes of several terms. Writes of an earlier term may have higher
   * indexes than those that replaced them in the log. Each is resolved when its own index commits.
   */
  private List<PendingWrite> takeAcrossTerms(long index) {
    List<PendingWrite> taken = new ArrayList<>();
    inFlight.removeIf(write -> {
      boolean committed = write.index() <= index;
      if (committed) {
        taken.add(write);
      }
      return committed;
    });
    taken.sort(Comparator.comparingLong(PendingWrite::index));
    applying.addAll(taken);
    return taken;
  }

  /**
   * Fails the remaining writes of terms before {@code term}. They were proposed at indexes after a
   * committed entry of that term, so they can never commit.
   */
  void failSuperseded(long term) {
    while (!inFlight.isEmpty() && inFlight.getFirst().term() < term) {
      inFlight.removeFirst().fail(RegionErrors.staleCommand());
    }
  }

  void onApplied(long index) {
    while (!applying.isEmpty() && applying.getFirst().index() <= index) {
      applying.removeFirst();
    }
  }

  /**
   * Acknowledges committed writes that a stalled disk prevents this store from applying. Only safe
   * for a peer that follows a new leader: the peer serves no read before it has applied the writes,
   * and the new leader has them.
   */
  void acknowledgeCommitted() {
    for (ArrayDeque<PendingWrite> writes : List.of(applying, inFlight)) {
      for (PendingWrite write : writes) {
        if (write.unconditional() && node.replication().isCommitted(write.index(), write.term())) {
          write.succeed(0);
        }
      }
    }
  }

  void failWaiting(RegionErrorException error) {
    waiting.forEach(request -> request.fail(error));
    waiting.clear();
  }

  /** Fails the proposed writes as undetermined, since another leader may still commit them. */
  void abandonInFlight() {
    RegionErrorException error =
        RegionErrors.undeterminedResult(
            "the peer of region "
                + replica.regionId()
                + " cannot determine the outcome of the write");
    inFlight.forEach(write -> write.fail(error));
    inFlight.clear();
  }
}
