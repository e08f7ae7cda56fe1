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
 * Drops compacted entries from the shared Raft log, and frees its files. Thread-safe.
 *
 * <p>Engine writes are not synced individually, and are replayed from the Raft log after a power
 * loss. So compactions are collected for a few ticks, and are passed to the log writer only after
 * one engine sync for all of them.
 *
 * <p>Regions that keep the log above its size threshold are periodically forced to compact, even if
 * a follower still lacks the entries. Once the log uses more disk space than remains free,
 * compaction is forced on every pass. A follower that is down will then need snapshots, but the
 * other replicas keep serving.
 */
final class LogPurger {
  private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);
  private static final int PURGE_INTERVAL_TICKS = 2;

  /** The minimum interval between forced compactions, which take a few ticks to free any space. */
  private static final int FORCE_INTERVAL_TICKS = 10;

  private final StoreContext store;
  private final Mailbox<LogCommand> logWriter;
  private final LongConsumer forceCompact;
  private List<LogCommand.Compact> pending = new ArrayList<>();
  private int ticks;

  /** {@code forceCompact} makes a region compact its log, if this store leads it. */
  LogPurger(StoreContext store, Mailbox<LogCommand> logWriter, LongConsumer forceCompact) {
    this.store = store;
    this.logWriter = logWriter;
    this.forceCompact = forceCompact;
  }

  synchronized void add(LogCommand.Compact compaction) {
    pending.add(compaction);
  }

  synchronized void tick() {
    if (++ticks % PURGE_INTERVAL_TICKS != 0) {
      return;
    }
    boolean forceDue = ticks % FORCE_INTERVAL_TICKS == 0;
    List<LogCommand.Compact> compactions = pending;
    pending = new ArrayList<>();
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

  /**
   * Frees log files. Rewriting their live entries needs space too, so on a full disk it fails, and
   * the next pass retries.
   */
  private void purge(boolean forceDue) {
    long used = store.raftLog().usedBytes();
    long spare = Math.max(0, store.disk().availableBytes() - store.disk().reservedBytes());
    try {
      store
          .raftLog()
          .purge(used / 2 + spare / 2, forceDue || used > spare ? forceCompact : _ -> {});
    } catch (EngineException e) {
      if (!StoreDisk.isFull(e)) {
        throw e;
      }
      LOG.warn("failed to purge Raft log files: disk is full", e);
    }
  }
}
