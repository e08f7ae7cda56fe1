package io.rutile.store.loop;

import io.rutile.base.error.Async;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.disk.DiskActivity;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreCommand.Backlog;
import io.rutile.store.peer.api.StoreContext;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the store is fit to lead. It monitors the Raft log disk, the data disk and the
 * connection to PD. While any of them is unhealthy, it makes the store loops {@linkplain
 * UnfitStoreDrain transfer their leaders away}. For each region, the peers that would take over
 * decide whether a transfer helps.
 *
 * <p>The monitor acts through periodic <em>sweeps</em>: it sends a health check to every store
 * loop, and each loop responds with its followers' apply backlog.
 *
 * <p>Time during which this process was paused counts against neither the disk nor PD.
 *
 * <p>Owned by: its own thread, which never waits for a disk or a store loop.
 */
final class HealthMonitor implements Agent {
  private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** If a check is this late, the process was paused. */
  private static final long PAUSE_NANOS = 3 * CHECK_NANOS;

  /**
   * A loop that has not responded for this long during a disk stall is itself blocked on the disk.
   */
  private static final long LOOP_BLOCKED_NANOS = CHECK_NANOS;

  /** The disk counts as hung after this many stall timeouts. */
  private static final int HUNG_TIMEOUTS = 5;

  /**
   * Scales the sweep interval of a recovering store. Each sweep visits every follower, so a large
   * store sweeps less often.
   */
  private static final long SWEEP_NANOS_PER_FOLLOWER = TimeUnit.MICROSECONDS.toNanos(200);

  private static final long LOOP_PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long DATA_PROBE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long PD_PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** PD counts as unreachable after this long, which exceeds a PD leader election. */
  private static final long PD_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final StoreContext store;
  private final List<Mailbox<StoreCommand>> loops;
  private final Consumer<Boolean> onBlockedChanged;
  private final Mailbox<Backlog> mailbox = new Mailbox<>();
  private final AtomicBoolean probingData = new AtomicBoolean();
  private final long[] loopPolledCounts;
  private final long[] loopProgressNanos;
  private final WarmUp warmUp = new WarmUp();
  private long nextCheckNanos;
  private long runningSinceNanos;
  private long dataProbedNanos;
  private long pdProbedNanos;
  private volatile long lastPdResponseNanos;

  // The number of loops that have not finished the current sweep.
  private int pendingLoops;
  private long lastSweepNanos;
  private boolean wasBlocked;
  private Backlog backlog = Backlog.NONE;

  /**
   * Creates the monitor.
   *
   * @param onBlockedChanged called when a store loop becomes blocked or unblocked; a blocked loop
   *     cannot transfer its leaders
   */
  HealthMonitor(
      StoreContext store, List<Mailbox<StoreCommand>> loops, Consumer<Boolean> onBlockedChanged) {
    this.store = store;
    this.loops = loops;
    this.onBlockedChanged = onBlockedChanged;
    long now = store.clock().monotonicNanos();
    this.nextCheckNanos = now;
    this.lastSweepNanos = now;
    this.loopPolledCounts = new long[loops.size()];
    this.loopProgressNanos = new long[loops.size()];
    Arrays.fill(loopProgressNanos, now);
    this.runningSinceNanos = now;
    this.dataProbedNanos = now;
    this.pdProbedNanos = now;
    this.lastPdResponseNanos = now;
  }

  @Override
  public String name() {
    return "health-watch";
  }

  @Override
  public Mailbox<Backlog> mailbox() {
    return mailbox;
  }

  @Override
  public long nextRunNanos() {
    return nextCheckNanos;
  }

  @Override
  public boolean runOnce() {
    long now = store.clock().monotonicNanos();
    boolean received = drainResponses(now);
    if (now - nextCheckNanos < 0) {
      return received;
    }
    if (now - nextCheckNanos >= PAUSE_NANOS) {
      runningSinceNanos = now;
    }
    nextCheckNanos = now + CHECK_NANOS;
    probe(now);
    Condition condition = assess(now);
    publish(condition);
    boolean isBlocked = isLoopBlocked(condition, now);
    if (isBlocked != wasBlocked) {
      wasBlocked = isBlocked;
      onBlockedChanged.accept(isBlocked);
    }
    if (pendingLoops == 0 && now - lastSweepNanos >= sweepIntervalNanos(condition)) {
      sweep(now);
    }
    return true;
  }

  /**
   * Whether a store loop is blocked. Hibernated followers run no election timer, so they rely on
   * this check to detect a hung loop. A loop that is merely behind does not count, since moving all
   * leaders would add to its work.
   */
  private boolean isLoopBlocked(Condition condition, long now) {
    long stuckNanos = 0;
    for (int i = 0; i < loops.size(); i++) {
      long polledCount = loops.get(i).polledCount();
      if (polledCount != loopPolledCounts[i] || loops.get(i).size() == 0) {
        loopPolledCounts[i] = polledCount;
        loopProgressNanos[i] = now;
      }
      stuckNanos = Math.max(stuckNanos, now - loopProgressNanos[i]);
    }
    if (condition.isDiskStalled()) {
      return pendingLoops > 0 && now - lastSweepNanos >= LOOP_BLOCKED_NANOS;
    }
    return (wasBlocked ? stuckNanos : Math.min(stuckNanos, now - runningSinceNanos))
        >= store.config().election().timeout().toNanos();
  }

  /**
   * Probes the data disk and PD periodically. The disk probe is a sync, because reads and buffered
   * writes do not reveal a hang.
   */
  private void probe(long now) {
    if (now - dataProbedNanos >= DATA_PROBE_NANOS && probingData.compareAndSet(false, true)) {
      dataProbedNanos = now;
      store
          .workers()
          .background(() -> {
            store.engine().sync();
            probingData.set(false);
          });
    }
    if (now - pdProbedNanos >= PD_PROBE_NANOS) {
      pdProbedNanos = now;
      Async.thenRun(store.pd().tso(), () -> lastPdResponseNanos = store.clock().monotonicNanos());
    }
  }

  private Condition assess(long now) {
    Condition previous = store.health().condition();
    // A process pause does not clear a problem that began before the pause.
    long runningNanos = now - runningSinceNanos;
    Condition disk = assessDisk(previous.isDiskStalled() ? Long.MAX_VALUE : runningNanos);
    long pdSilenceNanos = now - lastPdResponseNanos;
    boolean withoutPd =
        pdSilenceNanos >= PD_TIMEOUT_NANOS
            && (previous == Condition.WITHOUT_PD || runningNanos >= PD_TIMEOUT_NANOS);
    if (disk != Condition.HEALTHY || withoutPd) {
      warmUp.restart();
      return disk != Condition.HEALTHY ? disk : Condition.WITHOUT_PD;
    }
    if (!store.health().isReachable()) {
      // An unreachable store applies nothing, which must not be mistaken for being idle.
      warmUp.restart();
    }
    return previous == Condition.HEALTHY || warmUp.isFinished(store.config().heartbeat().warmUp())
        ? Condition.HEALTHY
        : Condition.RECOVERING;
  }

  private Condition assessDisk(long maxAgeNanos) {
    long timeout = store.config().heartbeat().diskStall().toNanos();
    if (timeout == 0) {
      return Condition.HEALTHY;
    }
    DiskActivity disk = store.health().disk();
    long write = Math.min(disk.pendingWriteNanos(), maxAgeNanos);
    long sync = Math.min(disk.pendingNanos(Io.DATA_SYNC), maxAgeNanos);
    if (Math.max(write, sync) / HUNG_TIMEOUTS >= timeout) {
      return Condition.HUNG;
    }
    return write >= timeout ? Condition.STALLED : Condition.HEALTHY;
  }

  private void publish(Condition condition) {
    if (condition == store.health().condition()) {
      return;
    }
    store.health().setCondition(condition);
    DiskActivity disk = store.health().disk();
    switch (condition) {
      case HEALTHY -> LOG.info("store has warmed up and accepts leaders");
      case RECOVERING -> LOG.info("store has recovered and is catching up");
      case WITHOUT_PD ->
          LOG.warn("PD is unreachable, transferring leaders to stores that reach it");
      case STALLED, HUNG ->
          LOG.atWarn()
              .addKeyValue("log_write_ms", millis(disk.pendingNanos(Io.LOG)))
              .addKeyValue("data_write_ms", millis(disk.pendingNanos(Io.DATA)))
              .addKeyValue("data_sync_ms", millis(disk.pendingNanos(Io.DATA_SYNC)))
              .log("disk is not responding, transferring leaders to healthy stores");
    }
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  private long sweepIntervalNanos(Condition condition) {
    return switch (condition) {
      case HEALTHY -> LOOP_PROBE_NANOS;
      case RECOVERING -> Math.min(LOOP_PROBE_NANOS, backlog.followers() * SWEEP_NANOS_PER_FOLLOWER);
      case WITHOUT_PD, STALLED, HUNG -> 0;
    };
  }

  private void sweep(long now) {
    lastSweepNanos = now;
    pendingLoops = loops.size();
    backlog = Backlog.NONE;
    loops.forEach(loop -> loop.offer(new StoreCommand.HealthCheck(mailbox::offer)));
  }

  private boolean drainResponses(long now) {
    boolean any = false;
    for (Backlog response = mailbox.poll(); response != null; response = mailbox.poll()) {
      any = true;
      backlog = backlog.plus(response);
      if (--pendingLoops == 0) {
        warmUp.observe(backlog, now);
      }
    }
    return any;
  }
}
