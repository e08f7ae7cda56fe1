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
 * What one store loop adds to the Raft log: gathered over a turn, then made durable by one write
 * for all its regions. Owned by: the store loop.
 *
 * <p>The log writer does that, or, where the configuration has none, the loop itself. But a loop
 * must not wait for room on a full disk, since its regions would lose their leases: then it hands
 * over to the log writer, who may, and writes by itself again when all that is done.
 */
final class LoopLog {
  private final StoreLoop loop;
  private final LoopLinks links;
  private final RaftLog log;
  private final @Nullable LogWriteBatch own;
  private final List<LogAppend> gathered = new ArrayList<>();
  private final List<LogAppend> written = new ArrayList<>();
  private int handedOver;

  private final Clock clock;
  private final LogBacklog backlog;

  LoopLog(StoreLoop loop, StoreContext store, LoopLinks links) {
    this.loop = loop;
    this.links = links;
    this.log = store.raftLog();
    this.clock = store.clock();
    this.backlog = store.logBacklog();
    this.own = store.config().pools().logWriters() == 0 ? new LogWriteBatch(store) : null;
  }

  void add(LogAppend append) {
    gathered.add(append);
  }

  /** The region's log goes: what was gathered for it would come after its removal. */
  void forget(long regionId) {
    gathered.removeIf(append -> append.regionId() == regionId);
  }

  /** Ends an iteration. The peers learn in a later one what became durable. */
  void flush() {
    int from = 0;
    while (from < gathered.size()) {
      EncodedAppends batch = EncodedAppends.firstOf(gathered.subList(from, gathered.size()), log);
      from += batch.appends().size();
      if (own != null && handedOver == 0 && writeInline(own, batch)) {
        written.addAll(batch.appends());
      } else {
        handedOver++;
        backlog.add(batch.leaderBytes(), batch.followerBytes());
        links.logWriter().passOn(new LogCommand.Append(loop, batch, clock.monotonicNanos()));
      }
    }
    gathered.clear();
  }

  /** False when the disk is full. */
  private boolean writeInline(LogWriteBatch writes, EncodedAppends made) {
    links.applies().forEach(Mailbox::wake); // what is committed does not wait for this sync
    try {
      writes.put(made);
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

  /** Whether the loop has made something durable of which its peers have not heard yet. */
  boolean hasWritten() {
    return !written.isEmpty();
  }

  /** The log writer has done what it was handed. */
  void onPersisted() {
    handedOver--;
  }

  /**
   * What the loop itself has made durable since the last call; to be read before the next flush.
   */
  List<LogAppend> takeWritten() {
    List<LogAppend> done = List.copyOf(written);
    written.clear();
    return done;
  }
}
