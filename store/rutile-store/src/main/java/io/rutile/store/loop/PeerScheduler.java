package io.rutile.store.loop;

import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreCommand.Backlog;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.settings.ElectionConfig;
import io.rutile.store.settings.RaftstoreConfig;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Schedules the work that concerns many peers of a store loop: ticks, the periodic checks of
 * hibernated peers (the <em>patrol</em>), and store-wide events. Work for all peers runs as a
 * {@linkplain PeerSweeps sweep}, which visits them in batches. Owned by: the store loop.
 */
final class PeerScheduler {
  /** The maximum delay, in ticks, of a hibernated peer's periodic work. */
  private static final int MAX_PATROL_TICKS = 5;

  /** The pause between two batches of a sweep that sends messages to other servers. */
  private static final long PACE_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /** The pause between batches if the recipient has just started and is not JIT-compiled yet. */
  private static final long WAKE_PACE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** The pause between two batches of leader transfers, and their minimum size. */
  private static final long TRANSFER_PACE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MIN_TRANSFERS_PER_BATCH = 4;

  private final StoreContext store;
  private final Collection<Peer> peers;
  private final BiConsumer<Peer, Consumer<Peer>> runOnPeer;
  private final TickQueue<Peer> ticks;
  private final PeerSweeps<Peer> sweeps;
  private final FailoverQueue failovers = new FailoverQueue();
  private final UnfitStoreDrain unfitDrain;
  private int ticksSincePatrol;

  /** {@code runOnPeer} runs an action on a peer, unless the peer has been destroyed. */
  PeerScheduler(
      StoreContext store, Collection<Peer> peers, BiConsumer<Peer, Consumer<Peer>> runOnPeer) {
    this.store = store;
    this.peers = peers;
    this.runOnPeer = runOnPeer;
    this.ticks = new TickQueue<>(store.clock(), store.config().election().baseTick());
    this.sweeps = new PeerSweeps<>(peers, store.clock(), runOnPeer);
    this.unfitDrain = new UnfitStoreDrain(store);
  }

  void requestTick(Peer peer) {
    ticks.add(peer);
  }

  void requestFailover(Peer peer, long nowNanos) {
    failovers.schedule(peer, nowNanos);
  }

  /** Visits all peers at a pace at which other servers can absorb their messages. */
  void startPacedSweep(Object reason, Consumer<Peer> visit, Runnable done) {
    sweeps.start(reason, PACE_NANOS, visit, done);
  }

  List<Peer> leaders() {
    return peers.stream().filter(Peer::isLeader).toList();
  }

  /** Visits the leaders in small batches, which are spread over at most the given time. */
  void startTransferSweep(
      List<Peer> leaders, Duration spread, Consumer<Peer> visit, Runnable done) {
    long batches = Math.max(1, spread.toNanos() / TRANSFER_PACE_NANOS);
    int batchSize = (int) Math.max(MIN_TRANSFERS_PER_BATCH, Math.ceilDiv(leaders.size(), batches));
    sweeps.startOver(leaders, batchSize, TRANSFER_PACE_NANOS, visit, done);
  }

  long nextNanos() {
    return Math.min(ticks.nextNanos(), Math.min(sweeps.nextNanos(), failovers.nextNanos()));
  }

  /**
   * Does a bounded share of the work that is due, and returns whether there was any.
   *
   * @param backlogged whether commands are left in the mailbox. Ticks then slow down; otherwise
   *     followers would campaign while their leaders' heartbeats are still queued in the mailbox
   */
  boolean run(long nowNanos, boolean backlogged) {
    List<Peer> due = ticks.takeDue(backlogged ? nowNanos - backlogDelayNanos() : nowNanos);
    if (!due.isEmpty()) {
      long began = store.clock().monotonicNanos();
      due.forEach(peer -> runOnPeer.accept(peer, Peer::tick));
      store.metrics().recordTickDuration(store.clock().monotonicNanos() - began);
    }
    boolean swept = sweeps.run(nowNanos);
    failovers.run(nowNanos);
    return swept || !due.isEmpty();
  }

  /**
   * The tick delay of a backlogged loop. It stretches the heartbeat interval to at most two thirds
   * of the election timeout.
   */
  private long backlogDelayNanos() {
    ElectionConfig election = store.config().election();
    return Math.max(
        0,
        election.timeout().toNanos() * 2 / 3 / election.heartbeatTicks()
            - election.baseTick().toNanos());
  }

  /** Called on each tick of the loop. Starts the periodic patrol when it is due. */
  void tick() {
    RaftstoreConfig config = store.config();
    Duration tick = config.election().baseTick();
    Duration shortest =
        Collections.min(
            List.of(
                config.heartbeat().region(),
                config.split().checkTick(),
                config.peers().staleCheck()));
    int period = Math.clamp(shortest.dividedBy(tick), 1, MAX_PATROL_TICKS);
    if (++ticksSincePatrol >= period) {
      ticksSincePatrol = 0;
      long pause = period * tick.toNanos() / batches();
      sweeps.start("patrol", pause * 9 / 10, Peer::patrol);
    }
  }

  void handle(StoreCommand.ForAllPeers command) {
    switch (command) {
      case StoreCommand.Awaken _ -> sweeps.start(command, PACE_NANOS, Peer::awaken);
      case StoreCommand.ResendHeartbeats _ ->
          sweeps.start(command, PACE_NANOS, Peer::sendHeartbeat);
      case StoreCommand.ReplicationChanged change ->
          sweeps.start(command, 0, Peer::onReplicationChanged, change.done());
      case StoreCommand.LivenessChanged _ -> onLivenessChanged();
      case StoreCommand.Unreachable unreachable ->
          sweeps.start(command, 0, peer -> peer.onUnreachable(unreachable.storeId()));
      case StoreCommand.HealthCheck sweep -> onHealthCheck(sweep);
    }
    sweeps.run(store.clock().monotonicNanos());
  }

  /**
   * Schedules failovers after a liveness change. Hibernated leaders also wake up when a store comes
   * back. They wake gradually, but all before that store's election timers expire.
   */
  private void onLivenessChanged() {
    long changedNanos = store.clock().monotonicNanos();
    sweeps.start(
        "failover",
        0,
        peer -> {
          if (!peer.isHibernatedLeader()) {
            failovers.schedule(peer, changedNanos);
          }
        });
    long pause =
        Math.min(
            WAKE_PACE_NANOS, store.config().election().timeout().toNanos() * 2 / 3 / batches());
    sweeps.start(
        "idle leaders",
        pause,
        peer -> {
          if (peer.isLeader()) {
            failovers.schedule(peer, store.clock().monotonicNanos());
          }
        });
  }

  private int batches() {
    return peers.size() / PeerSweeps.BATCH_SIZE + 1;
  }

  private void onHealthCheck(StoreCommand.HealthCheck sweep) {
    unfitDrain.sweep(peers, ticks::waiting);
    if (store.health().condition() != Condition.RECOVERING) {
      sweep.done().accept(Backlog.NONE);
      return;
    }
    long maxLag = store.config().peers().leaderTransferMaxLogLag();
    Backlog[] sum = {Backlog.NONE};
    sweeps.start(
        sweep,
        0,
        peer -> sum[0] = sum[0].plus(backlogOf(peer, maxLag)),
        () -> sweep.done().accept(sum[0]));
  }

  private static Backlog backlogOf(Peer peer, long maxLag) {
    return peer.isLeader()
        ? Backlog.NONE
        : new Backlog(1, peer.applyLag() > maxLag ? 1 : 0, peer.handle().appliedIndex());
  }
}
