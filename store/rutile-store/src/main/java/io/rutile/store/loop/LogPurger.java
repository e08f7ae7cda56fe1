package io.rutile.store.loop;

import io.rutile.engine.api.EngineException;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.peer.api.StoreContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log entries that may be forgotten, but not before what they changed is on disk: the engine's
 * writes are not synced one by one, the log is what repeats them after a power loss. Gathers cuts
 * for a few ticks, syncs the engine once for all of them, then lets the log writer cut, and has the
 * log free its files. Regions whose entries keep the log above its threshold are asked now and then
 * to cut theirs, also where a follower lacks them. The same happens, at every pass, once the log
 * takes more of the disk than is left for writes: an absent follower then needs snapshots, but the
 * others keep serving. Safe for use by any thread.
 */
final class LogPurger {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);
  private static final int TICKS = 2;

  /** A cut needs a few ticks to free anything, so nobody is asked more often. */
  private static final int FORCE_TICKS = 10;

  private final StoreContext store;
  private final Mailbox<LogCommand> logWriter;
  private final LongConsumer force;
  private List<LogCommand.Compact> gathered = new ArrayList<>();
  private int ticks;

  /**
   * @param force has a region cut its log, if it is led here
   */
  LogPurger(StoreContext store, Mailbox<LogCommand> logWriter, LongConsumer force) {
    this.store = store;
    this.logWriter = logWriter;
    this.force = force;
  }

  synchronized void add(LogCommand.Compact compaction) {
    gathered.add(compaction);
  }

  synchronized void tick() {
    if (++ticks % TICKS != 0) {
      return;
    }
    boolean forceDue = ticks % FORCE_TICKS == 0;
    List<LogCommand.Compact> compactions = gathered;
    gathered = new ArrayList<>();
    store
        .workers()
        .background(() -> {
          if (!compactions.isEmpty()) {
            compact(compactions);
          }
          purge(forceDue);
        });
  }

  private void compact(List<LogCommand.Compact> compactions) {
    store.engine().sync();
    compactions.forEach(logWriter::offer);
  }

  /** What is moved to free a file needs room itself: on a full disk the next pass tries again. */
  private void purge(boolean forceDue) {
    long used = store.raftLog().usedBytes();
    long spare = Math.max(0, store.disk().availableBytes() - store.disk().reservedBytes());
    try {
      store.raftLog().purge(used / 2 + spare / 2, forceDue || used > spare ? force : _ -> {});
    } catch (EngineException e) {
      if (!StoreDisk.isFull(e)) {
        throw e;
      }
      LOG.warn("failed to purge Raft log files: disk is full", e);
    }
  }
}
