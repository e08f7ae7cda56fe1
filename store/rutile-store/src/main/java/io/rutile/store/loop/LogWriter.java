package io.rutile.store.loop;

import io.rutile.base.clock.Clock;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.peer.api.LogBacklog;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.settings.LoopMetrics;
import java.util.ArrayList;
import java.util.List;

/**
 * The writer of the shared Raft log. It combines all queued appends, of any regions, into one write
 * and one fsync. The next batch builds up during that write, so batches grow with the load. Loops
 * that write their own appends send it only compactions, removals and barriers, unless the disk is
 * full.
 *
 * <p>Owned by: the thread that is running it.
 */
public final class LogWriter implements Agent {
  /** A batch of at least this size is synced without a {@link GroupCommitDelay}. */
  private static final long SMALL_BATCH_BYTES = 256 << 10;

  private final LogWriteBatch writes;
  private final boolean multipleLoops;
  private final Clock clock;
  private final LogBacklog backlog;
  private final LoopMetrics metrics;
  private final Mailbox<LogCommand> mailbox =
      new Mailbox<>(command ->
          command instanceof LogCommand.Append append ? append.encoded().heapBytes() : 0);
  private final List<LogCommand.Append> written = new ArrayList<>();
  private final List<Runnable> callbacks = new ArrayList<>();
  private volatile GroupCommitDelay delay = GroupCommitDelay.NONE;

  public LogWriter(StoreContext store) {
    this.writes = new LogWriteBatch(store);
    this.multipleLoops = store.config().pools().storeLoops() > 1;
    this.clock = store.clock();
    this.backlog = store.logBacklog();
    this.metrics = store.metrics().loops();
  }

  @Override
  public String name() {
    return "log-writer";
  }

  @Override
  public Mailbox<LogCommand> mailbox() {
    return mailbox;
  }

  @Override
  public boolean shouldLinger() {
    return !delay.haveLoopsPolled();
  }

  @Override
  public long nextRunNanos() {
    return delay.deadlineNanos();
  }

  @Override
  public boolean runOnce() {
    delay = GroupCommitDelay.NONE;
    LogCommand command = mailbox.poll();
    if (command == null) {
      return false;
    }
    long startNanos = clock.monotonicNanos();
    if (command instanceof LogCommand.Append first) {
      metrics.recordLogWait(startNanos - first.nanos());
    }
    boolean sync = false;
    while (command != null) {
      sync |= addToBatch(command);
      command = writes.isFull() ? null : mailbox.poll();
    }
    metrics.recordLogBatchBuild(clock.monotonicNanos() - startNanos);
    writes.writeWhenSpaceAllows(sync);
    for (LogCommand.Append append : written) {
      append
          .loop()
          .mailbox()
          .offerWithoutWakeup(new StoreCommand.Persisted(append.encoded().appends()));
    }
    // A single loop already submits the appends of all regions together.
    if (multipleLoops && mailbox.size() > 0 && mailbox.bytes() < SMALL_BATCH_BYTES) {
      delay =
          GroupCommitDelay.after(
              startNanos,
              clock.monotonicNanos(),
              written.stream().map(append -> append.loop().mailbox()).toList());
    }
    written.clear();
    callbacks.forEach(Runnable::run);
    callbacks.clear();
    return true;
  }

  /** Adds a command to the batch, and returns whether it needs a sync. */
  private boolean addToBatch(LogCommand command) {
    return switch (command) {
      case LogCommand.Append append -> {
        EncodedAppends encoded = append.encoded();
        backlog.remove(encoded.leaderBytes(), encoded.followerBytes());
        writes.put(encoded);
        written.add(append);
        yield true;
      }
      case LogCommand.Compact compact -> {
        writes.compact(compact);
        yield false;
      }
      case LogCommand.Barrier barrier -> {
        callbacks.add(barrier.done());
        yield false;
      }
      case LogCommand.Remove remove -> {
        writes.remove(remove.regionId());
        callbacks.add(remove.done());
        yield true;
      }
    };
  }
}
