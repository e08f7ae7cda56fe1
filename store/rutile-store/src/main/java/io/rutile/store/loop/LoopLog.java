package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.RaftLog;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.peer.api.LogAppend;
import io.rutile.store.peer.api.LogBacklog;
import io.rutile.store.peer.api.StoreContext;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects a store loop's Raft log appends during an iteration, and writes them as a batch. Owned
 * by: the store loop.
 *
 * <p>The log writer does the write or, if none is configured, the loop writes the batch itself. But
 * a loop must not block on a full disk, since its regions would lose their leases. While the disk
 * is full, the loop passes its appends to the log writer, which may block, and resumes its own
 * writes once those appends are all durable.
 */
final class LoopLog {
  private final StoreLoop loop;
  private final LoopLinks links;
  private final RaftLog log;
  private final @Nullable LogWriteBatch inlineBatch;
  private final List<LogAppend> pending = new ArrayList<>();
  private final List<LogAppend> written = new ArrayList<>();
  private int batchesInFlight;

  private final Clock clock;
  private final LogBacklog backlog;

  LoopLog(StoreLoop loop, StoreContext store, LoopLinks links) {
    this.loop = loop;
    this.links = links;
    this.log = store.raftLog();
    this.clock = store.clock();
    this.backlog = store.logBacklog();
    this.inlineBatch = store.config().pools().logWriters() == 0 ? new LogWriteBatch(store) : null;
  }

  void add(LogAppend append) {
    pending.add(append);
  }

  /** Drops a region's pending appends, which would otherwise follow the removal of its log. */
  void dropPending(long regionId) {
    pending.removeIf(append -> append.regionId() == regionId);
  }

  /**
   * Writes or submits this iteration's appends. The peers are notified of their durability in a
   * later iteration.
   */
  void flush() {
    int from = 0;
    while (from < pending.size()) {
      EncodedAppends batch =
          EncodedAppends.encodeNextBatch(pending.subList(from, pending.size()), log);
      from += batch.appends().size();
      if (inlineBatch != null && batchesInFlight == 0 && writeInline(inlineBatch, batch)) {
        written.addAll(batch.appends());
      } else {
        batchesInFlight++;
        backlog.add(batch.leaderBytes(), batch.followerBytes());
        links
            .logWriter()
            .offerWithoutWakeup(new LogCommand.Append(loop, batch, clock.monotonicNanos()));
      }
    }
    pending.clear();
  }

  /** Writes the batch on the loop's thread. Returns false if the disk is full. */
  private boolean writeInline(LogWriteBatch writes, EncodedAppends encoded) {
    links.applies().forEach(Mailbox::wake); // Committed entries must not wait for this sync.
    try {
      writes.put(encoded);
      writes.write(true);
      return true;
    } catch (EngineException e) {
      if (!StoreDisk.isFull(e)) {
        throw e;
      }
      writes.clear();
      return false;
    }
  }

  /** Whether the loop has written appends that it has not reported to their peers. */
  boolean hasWritten() {
    return !written.isEmpty();
  }

  /** Called when the log writer has finished one of this loop's batches. */
  void onPersisted() {
    batchesInFlight--;
  }

  /** Returns the appends that the loop has made durable itself since the last call. */
  List<LogAppend> takeWritten() {
    List<LogAppend> done = List.copyOf(written);
    written.clear();
    return done;
  }
}
