package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.EngineException;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.peer.LogAppend;
import io.rutile.store.peer.StoreContext;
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
  private final @Nullable LogWrites own;
  private List<LogAppend> gathered = new ArrayList<>();
  private List<LogAppend> written = List.of();
  private int handedOver;
  private long unpersistedBytes;
  private final Clock clock;

  LoopLog(StoreLoop loop, StoreContext store, LoopLinks links) {
    this.loop = loop;
    this.links = links;
    this.clock = store.clock();
    this.own = store.config().pools().logWriters() == 0 ? new LogWrites(store) : null;
  }

  void add(LogAppend append) {
    gathered.add(append);
  }

  /** The region's log goes: what was gathered for it would come after its removal. */
  void forget(long regionId) {
    gathered.removeIf(append -> append.regionId() == regionId);
  }

  /** Ends a turn; who waits for what it wrote hears of it in a later one. */
  void flush() {
    if (gathered.isEmpty()) {
      return;
    }
    List<LogAppend> made = gathered;
    if (own == null || handedOver > 0 || !writeByItself(own, made)) {
      handedOver++;
      unpersistedBytes += bytesOf(made);
      links.logWriter().passOn(new LogCommand.Append(loop, made, clock.monotonicNanos()));
    } else {
      written = made;
    }
    gathered = new ArrayList<>();
  }

  /** False when the disk is full: what may be written in part is to be written again as a whole. */
  private boolean writeByItself(LogWrites writes, List<LogAppend> made) {
    links.applies().forEach(Mailbox::wake); // what is committed does not wait for this sync
    try {
      for (LogAppend append : made) {
        writes.put(append);
        if (writes.isFull()) {
          writes.write(true);
        }
      }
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
  void onPersisted(List<LogAppend> appends) {
    handedOver--;
    unpersistedBytes -= bytesOf(appends);
  }

  long unpersistedBytes() {
    return unpersistedBytes;
  }

  private static long bytesOf(List<LogAppend> appends) {
    long bytes = 0;
    for (LogAppend append : appends) {
      bytes += append.bytes();
    }
    return bytes;
  }

  /**
   * What the loop itself has made durable since the last call; to be read before the next flush.
   */
  List<LogAppend> takeWritten() {
    List<LogAppend> done = written;
    written = List.of();
    return done;
  }
}
