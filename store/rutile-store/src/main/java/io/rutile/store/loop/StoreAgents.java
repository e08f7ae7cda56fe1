package io.rutile.store.loop;

import io.rutile.base.metric.MetricRegistry;
import io.rutile.base.thread.Fatal;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.store.agent.Agent;
import io.rutile.store.agent.AgentPool;
import io.rutile.store.agent.Mailbox;
import io.rutile.store.agent.Worker;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.apply.ApplyServices;
import io.rutile.store.apply.ApplyWorker;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.heal.Healer;
import io.rutile.store.heal.Scrubber;
import io.rutile.store.peer.Peer;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerStart;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionSpread;
import io.rutile.store.transport.RaftTransport;
import io.rutile.store.transport.ReplicationView;
import io.rutile.store.transport.SiteTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires up and runs a store's {@link Agent}s (actors). Built by the thread that opens the store,
 * and thread-safe afterwards. {@link #start} gives them threads, with one shared {@link AgentPool}
 * for the write path; a simulator calls {@link #runAllOnce} instead.
 *
 * <p>The first failure of any agent is fatal: an invariant or the disk is broken, and nothing may
 * be acknowledged after that. If the process survives, as it does in a test or when it hosts other
 * stores, all agents stop.
 */
public final class StoreAgents implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StoreAgents.class);

  /** Longer than any iteration takes on a working disk. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  private final StoreContext context;
  private final PeerLoader peerLoader;
  private final RaftTransport transport;
  private final Fatal fatal;
  private final List<StoreLoop> storeLoops = new ArrayList<>();
  private final List<Mailbox<StoreCommand>> loopMailboxes = new ArrayList<>();
  private final List<Agent> agents = new ArrayList<>();
  private final List<Agent> writePath = new ArrayList<>();
  private final List<Agent> standalone = new ArrayList<>();
  private final List<AgentPool> pools = new ArrayList<>();
  private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
  private final StoreReporter reporter;
  private final Worker heartbeatWorker = new Worker("store-heartbeat");
  private final RecoveryPlanExecutor recovery;
  private final Healer healer;
  private final Scrubber scrubber;
  private volatile boolean closed;

  public StoreAgents(
      StoreContext context,
      PeerLoader peerLoader,
      RaftTransport transport,
      MetricRegistry metrics,
      Fatal fatal,
      Supplier<Optional<String>> rebuildBlocker) {
    this.context = context;
    this.peerLoader = peerLoader;
    this.transport = new SiteTransport(transport, context.replication());
    this.fatal = fatal;
    LogWriter logWriter = new LogWriter(context);
    List<Mailbox<io.rutile.store.apply.ApplyCommand>> applies = new ArrayList<>();
    List<ApplyWorker> applyWorkers = new ArrayList<>();
    for (int i = 0; i < context.config().pools().applyWorkers(); i++) {
      ApplyWorker worker = new ApplyWorker(i, applyServices());
      applyWorkers.add(worker);
      applies.add(worker.mailbox());
    }
    LogPurger purger =
        new LogPurger(
            context, logWriter.mailbox(), region -> sendToLoop(new PeerCommand.ForceLogGc(region)));
    this.reporter =
        new StoreReporter(
            context,
            () -> sendToAllLoops(new StoreCommand.Awaken()),
            plan -> onPlan(plan),
            this::onReplication);
    this.recovery =
        new RecoveryPlanExecutor(context, loopMailboxes, this::loopOf, reporter::onRecovered);
    ConsistencyCheckTimer checks = new ConsistencyCheckTimer(context, this::sendToLoop);
    LoopLinks links =
        new LoopLinks(
            loopMailboxes,
            applies,
            logWriter.mailbox(),
            peerLoader,
            this.transport,
            purger::add,
            index -> onTick(index, purger, checks));
    for (int i = 0; i < context.config().pools().storeLoops(); i++) {
      StoreLoop loop = new StoreLoop(i, context, links);
      storeLoops.add(loop);
      loopMailboxes.add(loop.mailbox());
    }
    writePath.addAll(storeLoops);
    writePath.add(logWriter);
    writePath.addAll(applyWorkers);
    context.liveness().attach(new LivenessHost(this.transport, loopMailboxes, context));
    agents.addAll(writePath);
    standalone.add(context.liveness());
    standalone.add(heartbeatWorker);
    standalone.addAll(context.workers().all());
    standalone.add(new HealthMonitor(context, loopMailboxes, context.liveness()::setUnfit));
    this.healer = newHealer(metrics, rebuildBlocker);
    standalone.add(healer);
    this.scrubber =
        new Scrubber(
            new Scrubber.Dependencies(
                context.engine(),
                context.directory(),
                context.clock(),
                () -> context.config().scrub(),
                this::checkConsistency),
            metrics);
    standalone.add(scrubber);
    agents.addAll(standalone);
  }

  private Healer newHealer(MetricRegistry metrics, Supplier<Optional<String>> rebuildBlocker) {
    return new Healer(
        new Healer.Dependencies(
            context.engine(),
            context.directory(),
            context.quarantine(),
            context.clock(),
            regionId -> sendToLoop(new PeerCommand.Evacuate(regionId)),
            context.workers()::scan,
            regionId ->
                sendToLoop(
                    new PeerCommand.CheckConsistency(regionId, true, new CompletableFuture<>())),
            () -> context.config().scrub().recheckDelay(),
            () ->
                context.config().scrub().rebuildCorruptStore()
                    ? rebuildBlocker.get()
                    : Optional.of("raftstore.rebuild-corrupt-store is off"),
            context.snapshotRegistry().directory()),
        metrics);
  }

  /** Runs a consistency check for the scrub. Completes once this store has hashed its replica. */
  private CompletionStage<Void> checkConsistency(long regionId) {
    CompletableFuture<HashComparison> sent = new CompletableFuture<>();
    sendToLoop(new PeerCommand.CheckConsistency(regionId, true, sent));
    return sent.thenRun(() -> {});
  }

  public Scrubber scrubber() {
    return scrubber;
  }

  /**
   * Creates one apply worker's dependencies. The worker collects the results of a flush, and sends
   * them to each loop as one command.
   */
  private ApplyServices applyServices() {
    int loopCount = context.config().pools().storeLoops();
    List<List<ApplyResult>> resultsByLoop = new ArrayList<>();
    for (int i = 0; i < loopCount; i++) {
      resultsByLoop.add(new ArrayList<>());
    }
    return new ApplyServices(
        context.engine(),
        context.directory(),
        context.observers(),
        context.clock(),
        context.metrics(),
        context.hooks(),
        context.config().split().rightDerive(),
        (handle, result) -> resultsByLoop.get(handle.loopIndex()).add(result),
        () -> {
          for (int i = 0; i < loopCount; i++) {
            if (!resultsByLoop.get(i).isEmpty()) {
              loopMailboxes
                  .get(i)
                  .offerWithoutWakeup(new StoreCommand.Applied(resultsByLoop.get(i)));
              resultsByLoop.set(i, new ArrayList<>());
            }
          }
        },
        new ApplyNotifier(this::sendToLoop, context.quarantine()),
        context.workers()::scan,
        context.workers()::install,
        context.imports());
  }

  public void onHeardFrom(long storeId) {
    transport.onHeardFrom(storeId);
  }

  /** Resends all region heartbeats, since PD may have lost them. */
  public void resendRegionHeartbeats() {
    sendToAllLoops(new StoreCommand.ResendHeartbeats());
  }

  /** Transfers all leaders away. Completes once no region is left that another store could lead. */
  public CompletableFuture<Void> transferAllLeaders(Duration spread) {
    context.health().markStopping();
    List<CompletableFuture<Void>> loops = new ArrayList<>();
    for (Mailbox<StoreCommand> loop : loopMailboxes) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      loops.add(done);
      loop.offer(new StoreCommand.DrainLeaders(spread, () -> done.complete(null)));
    }
    return CompletableFuture.allOf(loops.toArray(CompletableFuture[]::new));
  }

  /** Applies PD's DR auto-sync status. */
  public void onReplication(ReplicationStatus status) {
    context.replication().onStatus(status, this::broadcastReplicationState);
  }

  private void broadcastReplicationState() {
    ReplicationView view = context.replication().view();
    AtomicInteger pendingLoops = new AtomicInteger(loopMailboxes.size());
    sendToAllLoops(
        new StoreCommand.ReplicationChanged(() -> {
          if (pendingLoops.decrementAndGet() == 0) {
            context.replication().onApplied(view);
          }
        }));
  }

  private void onPlan(RecoveryPlan plan) {
    recovery.onPlan(plan);
  }

  private void sendToAllLoops(StoreCommand command) {
    loopMailboxes.forEach(loop -> loop.offer(command));
  }

  private void sendToLoop(StoreCommand command) {
    switch (command) {
      case PeerCommand forPeer -> loopOf(forPeer.regionId()).offer(forPeer);
      case StoreCommand.CatchUp catchUp -> loopOf(catchUp.regionId()).offer(catchUp);
      default -> throw new IllegalArgumentException("not a region command: " + command);
    }
  }

  private void onTick(int loopIndex, LogPurger purger, ConsistencyCheckTimer checks) {
    if (loopIndex == 0) {
      purger.tick();
      heartbeatWorker.mailbox().offer(reporter::tick);
      checks.tick();
    }
  }

  /** Loads an existing peer. Only before {@link #start}. */
  public void load(RegionLocalState state, StopRecord lastStop) {
    int index = loopIndex(state.getRegion().getId());
    PeerStart start = peerLoader.loadExisting(state, index);
    Peer peer = storeLoops.get(index).load(start);
    if (lastStop.peerIds().contains(peer.peerId())) {
      peer.shortenRestartEmbargo(start, lastStop.promise());
    }
    if (state.getRegion().getPeersCount() > 1) {
      context.health().setCondition(StoreHealth.Condition.RECOVERING);
    }
  }

  /** Restores the quarantine from before the restart. Call after the last {@link #load}. */
  public void restoreQuarantine() {
    healer.restore();
  }

  private int loopIndex(long regionId) {
    return RegionSpread.indexOf(regionId, storeLoops.size());
  }

  public Mailbox<StoreCommand> loop(RegionHandle handle) {
    return loopMailboxes.get(handle.loopIndex());
  }

  public Mailbox<StoreCommand> loopOf(long regionId) {
    return loopMailboxes.get(loopIndex(regionId));
  }

  public List<Mailbox<StoreCommand>> loops() {
    return loopMailboxes;
  }

  public void onOperatorStep(RegionHeartbeatResponse response) {
    if (response.getRegionId() != 0) {
      loopOf(response.getRegionId()).offer(new PeerCommand.OperatorStep(response));
    }
  }

  public void start() {
    reporter.tick(); // PD may be waiting for the store's first heartbeat.
    pools.add(new AgentPool(writePath, context.clock(), this::onFailure));
    for (Agent agent : standalone) {
      pools.add(new AgentPool(List.of(agent), context.clock(), this::onFailure));
    }
    pools.forEach(AgentPool::start);
  }

  /** Runs one iteration of each permitted agent, in a fixed order. Returns whether any did work. */
  public boolean runAllOnce(Predicate<Agent> mayRun) {
    boolean worked = false;
    for (Agent agent : agents) {
      worked |= mayRun.test(agent) && agent.runOnce();
    }
    return worked;
  }

  /** The next time at which an agent has work even if no command arrives. */
  public long nextRunNanos(Predicate<Agent> mayRun) {
    long next = Long.MAX_VALUE;
    for (Agent agent : agents) {
      next = mayRun.test(agent) ? Math.min(next, agent.nextRunNanos()) : next;
    }
    return next;
  }

  private void onFailure(Throwable cause) {
    if (closed) {
      LOG.atWarn()
          .addKeyValue("store_id", context.storeId())
          .setCause(cause)
          .log("store thread failed during shutdown");
    } else if (failure.compareAndSet(null, cause.toString())) {
      try {
        fatal.stop("store " + context.storeId() + " cannot continue safely", cause);
      } finally {
        Thread.ofPlatform().name("store-stop").daemon().start(this::close);
      }
    }
  }

  public Optional<String> failure() {
    return Optional.ofNullable(failure.get());
  }

  public boolean isClosed() {
    return closed;
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    context.disk().close();
    if (pools.isEmpty()) {
      agents.forEach(Agent::close);
    }
    pools.forEach(pool -> pool.stop(STOP_TIMEOUT));
    transport.close();
    if (failure.get() == null) {
      recordStop();
    }
  }

  private void recordStop() {
    Set<Long> peerIds = new HashSet<>();
    storeLoops.forEach(loop -> peerIds.addAll(loop.peersBoundOnlyByStoreLiveness()));
    if (!peerIds.isEmpty()) {
      new StopRecord(context.liveness().longestPromise(), peerIds)
          .write(context.engine().files(), context.snapshotRegistry().directory());
    }
  }
}
