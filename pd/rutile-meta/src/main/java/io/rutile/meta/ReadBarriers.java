package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.ReadState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Pending linearizable reads. Those that arrive in one loop iteration share one ReadIndex request,
 * which is resent if it gets no response.
 *
 * <p>Owned by: the store's thread.
 */
final class ReadBarriers {
  private static final int RETRY_TICKS = 5;

  private static final class PendingRead {
    private final List<CompletableFuture<Void>> waiting;
    private int ageTicks;
    private long index = -1;

    private PendingRead(List<CompletableFuture<Void>> waiting) {
      this.waiting = waiting;
    }
  }

  private final RaftNode node;
  private final Map<Long, PendingRead> pending = new HashMap<>();
  private List<CompletableFuture<Void>> unsent = new ArrayList<>();
  private long nextId;

  /**
   * @param firstId must be random, or a late reply to an earlier process could be mistaken for the
   *     reply to a new read
   */
  ReadBarriers(RaftNode node, long firstId) {
    this.nextId = firstId;
    this.node = node;
  }

  void add(CompletableFuture<Void> done) {
    unsent.add(done);
  }

  /** Sends one ReadIndex request for all new reads. */
  void sendReadIndex() {
    if (!unsent.isEmpty()) {
      long id = nextId++;
      pending.put(id, new PendingRead(unsent));
      unsent = new ArrayList<>();
      node.readIndex(context(id));
    }
  }

  private static ByteString context(long id) {
    return UnsafeByteOperations.unsafeWrap(MetaKv.number(id));
  }

  /**
   * Resends unanswered ReadIndex requests, and drops the reads that have timed out, which would
   * otherwise pile up while there is no leader.
   */
  void tick() {
    pending.values().forEach(read -> read.waiting.removeIf(CompletableFuture::isDone));
    pending.values().removeIf(read -> read.waiting.isEmpty());
    for (Map.Entry<Long, PendingRead> entry : pending.entrySet()) {
      PendingRead read = entry.getValue();
      read.ageTicks++;
      if (read.index < 0 && read.ageTicks % RETRY_TICKS == 0) {
        node.readIndex(context(entry.getKey()));
      }
    }
  }

  void onReadState(ReadState state) {
    @Nullable PendingRead read = pending.get(MetaKv.number(state.requestContext().toByteArray()));
    if (read != null) {
      read.index = state.index();
    }
  }

  /** Completes the reads whose read index has been applied. */
  void release(long applied) {
    pending
        .values()
        .removeIf(read -> {
          if (read.index < 0 || read.index > applied) {
            return false;
          }
          read.waiting.forEach(done -> done.complete(null));
          return true;
        });
  }

  void fail(MetaStoreException cause) {
    unsent.forEach(done -> done.completeExceptionally(cause));
    unsent.clear();
    pending
        .values()
        .forEach(read -> read.waiting.forEach(done -> done.completeExceptionally(cause)));
    pending.clear();
  }
}
