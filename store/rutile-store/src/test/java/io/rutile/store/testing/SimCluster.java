package io.rutile.store.testing;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.RutileException;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.index.IndexOptions;
import io.rutile.engine.index.IndexedEngine;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.observe.ImportedFiles;
import io.rutile.region.observe.RegionObserver;
import io.rutile.region.observe.TxnHooks;
import io.rutile.store.Store;
import io.rutile.store.StoreAssembly;
import io.rutile.store.StoreOptions;
import io.rutile.store.agent.IdleAgents;
import io.rutile.store.loop.StoreAgents;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.snapshot.SnapshotSink;
import io.rutile.store.snapshot.SnapshotSource;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic cluster of stores, a network and PD, run by one thread on virtual time. The
 * stores are the production classes on crashable engines, and a seed determines the whole run.
 */
public final class SimCluster implements AutoCloseable {
  private static final int SNAPSHOT_CHUNK_BYTES = 64 * 1024;

  /** The version that the stores report. */
  private static final String VERSION = "8.5.0";

  /**
   * The layer above one store, such as the transaction layer. A new instance is created each time
   * the store starts.
   */
  public interface UpperLayer {
    /** No upper layer. */
    UpperLayer NONE = new UpperLayer() {};

    default APIVersion api() {
      return APIVersion.V1;
    }

    default TxnHooks hooks() {
      return TxnHooks.NONE;
    }

    default List<RegionObserver> observers() {
      return List.of();
    }

    default ImportedFiles imports() {
      return ImportedFiles.NONE;
    }

    /** Wraps the store's simulated engine. */
    default KvEngine wrap(KvEngine engine) {
      return engine;
    }

    /** Wraps the store's simulated Raft log. */
    default RaftLog wrap(RaftLog log) {
      return log;
    }

    /** Called after the store has opened. */
    default void onOpened(Store store, KvEngine engine) {}

    /** Runs due work, and returns whether there was any. */
    default boolean runOnce() {
      return false;
    }

    /** Returns when work is next due, on the store's clock. */
    default long nextRunNanos() {
      return Long.MAX_VALUE;
    }
  }

  /** Creates a store's upper layer each time it starts. */
  public interface UpperLayerFactory {
    UpperLayer create(int index, Clock clock);
  }

  /** One store and its disks, which survive restarts. */
  private static final class Node {
    final DriftingClock clock;
    final SimDisk disk = new SimDisk();
    final List<Long> formerIds = new ArrayList<>();
    RaftstoreConfig config;
    MemoryKvEngine data = new MemoryKvEngine();
    KvEngine engine = IndexedEngine.wrap(data, IndexOptions.SMALL);
    MemoryRaftLog log = new MemoryRaftLog();
    UpperLayer upperLayer = UpperLayer.NONE;
    @Nullable StoreAssembly running;
    long storeId;
    int starts;
    boolean paused;
    boolean cutFromPd;
    SimLatency latency;
    @Nullable IdleAgents idle;

    Node(DriftingClock clock, RaftstoreConfig config) {
      this.clock = clock;
      this.config = config;
    }

    /** Reopens the engine on the data that the previous process left, with empty indexes. */
    void reopen(MemoryKvEngine recovered) {
      data = recovered;
      engine = IndexedEngine.wrap(recovered, IndexOptions.SMALL);
    }

    boolean runOnce() {
      StoreAssembly assembly = running;
      if (assembly == null || paused) {
        return false;
      }
      return (!isIdle() && runAgents(assembly.agents())) | upperLayer.runOnce();
    }

    private boolean isIdle() {
      return idle != null && clock.monotonicNanos() < idle.untilNanos();
    }

    private boolean runAgents(StoreAgents agents) {
      if (idle == null) {
        return agents.runAllOnce(latency::admit);
      }
      idle.expectIdle();
      boolean worked = agents.runAllOnce(latency::admit);
      idle.wakeAt(
          !worked && latency.hasNoDelays() ? agents.nextRunNanos(_ -> true) : Long.MIN_VALUE);
      return worked;
    }

    void watchMailboxes(StoreAgents agents) {
      idle = new IdleAgents();
      agents.runAllOnce(agent -> {
        idle.watch(agent);
        return false;
      });
    }

    /** Returns when this store next has work, in true time. */
    long nextRunNanos() {
      StoreAssembly assembly = running;
      if (assembly == null || paused) {
        return Long.MAX_VALUE;
      }
      long agents =
          isIdle()
              ? idle.untilNanos()
              : Math.min(
                  assembly.agents().nextRunNanos(latency::isRunning), latency.nextEndNanos());
      return clock.toTrueNanos(Math.min(agents, upperLayer.nextRunNanos()));
    }
  }

  private final SimClock clock = new SimClock();
  private final SplittableRandom random;
  private final SimDriver driver;
  private final SimNetwork network;
  private final Path directory;
  private final UpperLayerFactory upperLayerFactory;
  private final List<Node> nodes = new ArrayList<>();
  private boolean replicasMayDiffer;

  public SimCluster(long seed, int stores, RaftstoreConfig config, Path directory) {
    this(seed, stores, 0, config, directory, (index, clock) -> UpperLayer.NONE, SimPd::new);
  }

  /**
   * @param maxDrift the maximum relative drift of a store's clock from true time
   * @param driver creates PD, given the true clock
   */
  public SimCluster(
      long seed,
      int stores,
      double maxDrift,
      RaftstoreConfig config,
      Path directory,
      UpperLayerFactory upperLayerFactory,
      Function<Clock, SimDriver> driver) {
    this.driver = driver.apply(clock);
    this.random = new SplittableRandom(seed);
    this.network = new SimNetwork(clock, random.split());
    this.directory = directory;
    this.upperLayerFactory = upperLayerFactory;
    for (int i = 0; i < stores; i++) {
      double rate = 1 + maxDrift * (2 * random.nextDouble() - 1);
      nodes.add(new Node(new DriftingClock(clock, maxDrift == 0 ? 1 : rate), config));
      start(i);
    }
  }

  /** Returns the scripted PD. Throws if the cluster runs another implementation. */
  public SimPd pd() {
    if (driver instanceof SimPd scripted) {
      return scripted;
    }
    throw new IllegalStateException("this cluster does not use the scripted PD");
  }

  public SimNetwork network() {
    return network;
  }

  public SimClock clock() {
    return clock;
  }

  public int size() {
    return nodes.size();
  }

  public Store store(int index) {
    StoreAssembly running = nodes.get(index).running;
    if (running == null) {
      throw new IllegalStateException("store " + index + " is down");
    }
    return running.store();
  }

  public boolean isUp(int index) {
    return nodes.get(index).running != null;
  }

  /**
   * Returns how many times the store has been started. A change means that it has lost its
   * in-memory state.
   */
  public int startCount(int index) {
    return nodes.get(index).starts;
  }

  /** Whether the store has a peer of the region, even an uninitialized one. */
  public boolean hasPeer(int index, long regionId) {
    StoreAssembly running = nodes.get(index).running;
    return running != null && running.directory().handle(regionId) != null;
  }

  /** Whether the store's peer of the region holds a valid lease. */
  public boolean hasLease(int index, long regionId) {
    ReadView view = readView(index, regionId);
    return view != null && view.hasLeaseAt(nodes.get(index).clock.monotonicNanos());
  }

  /** The term in which the store's peer of the region acts as leader, 0 if it does not. */
  public long ledTerm(int index, long regionId) {
    ReadView view = readView(index, regionId);
    return view != null && view.leader() ? view.term() : 0;
  }

  private @Nullable ReadView readView(int index, long regionId) {
    StoreAssembly running = nodes.get(index).running;
    RegionHandle handle = running == null ? null : running.directory().handle(regionId);
    return handle == null ? null : handle.view();
  }

  public SimDisk disk(int index) {
    return nodes.get(index).disk;
  }

  /** The store's disk latencies, which last until its next start. */
  public SimLatency latency(int index) {
    return nodes.get(index).latency;
  }

  /** Cuts the store off from PD, until its next start or {@link #reconnectToPd}. */
  public void cutFromPd(int index) {
    nodes.get(index).cutFromPd = true;
  }

  public void reconnectToPd(int index) {
    Node node = nodes.get(index);
    if (node.cutFromPd && node.running != null) {
      node.running.agents().resendRegionHeartbeats();
    }
    node.cutFromPd = false;
  }

  /** Pauses the store like a stopped process: time passes and messages queue up. */
  public void pause(int index) {
    nodes.get(index).paused = true;
  }

  public void resume(int index) {
    nodes.get(index).paused = false;
  }

  public boolean isPaused(int index) {
    return nodes.get(index).paused;
  }

  public KvEngine engine(int index) {
    return nodes.get(index).engine;
  }

  /** The engine below the indexes, for tests that inject corruption. */
  public MemoryKvEngine data(int index) {
    return nodes.get(index).data;
  }

  /** A store's Raft log, which a test may corrupt while the store is down. */
  public RaftLog log(int index) {
    return nodes.get(index).log;
  }

  public long storeId(int index) {
    return nodes.get(index).storeId;
  }

  /** Returns the index of the store with this ID. */
  public int indexOf(long storeId) {
    for (int i = 0; i < nodes.size(); i++) {
      if (nodes.get(i).storeId == storeId || nodes.get(i).formerIds.contains(storeId)) {
        return i;
      }
    }
    throw new IllegalArgumentException("no store " + storeId);
  }

  /** Adds a store with empty disks, not yet started, and returns its index. */
  public int add(RaftstoreConfig config) {
    nodes.add(new Node(new DriftingClock(clock, 1), config));
    return nodes.size() - 1;
  }

  /** Changes a store's configuration from its next start. */
  public void configure(int index, RaftstoreConfig config) {
    nodes.get(index).config = config;
  }

  /** Makes the store behave like TiKV toward other stores, and appear as TiKV in PD. */
  public void behaveAsTikv(int index) {
    network.behaveAsTikv(storeId(index));
    for (Node other : nodes) {
      if (other.storeId != storeId(index)) {
        ifUp(storeId(index), store -> store.liveness().onUnsupported(other.storeId));
      }
    }
    pd().setGitHash(storeId(index), "a commit of TiKV");
  }

  public void start(int index) {
    Node node = nodes.get(index);
    node.cutFromPd = false;
    UpperLayer upperLayer = upperLayerFactory.create(index, node.clock);
    StoreOptions options =
        new StoreOptions(
            node.config,
            upperLayer.wrap(node.engine),
            upperLayer.wrap(node.log),
            SimPdLink.wrap(driver.gateway(), () -> node.cutFromPd),
            network.transport(this),
            node.clock,
            io.rutile.proto.metapb.Store.newBuilder()
                .setAddress("sim-" + index)
                .setVersion(VERSION)
                .build(),
            upperLayer.api(),
            directory.resolve("snap-" + index),
            random.nextLong(),
            node.disk,
            upperLayer.hooks(),
            upperLayer.observers(),
            new MetricRegistry(),
            (reason, cause) -> {
              throw new IllegalStateException(reason, cause);
            },
            upperLayer.imports(),
            Optional::empty);
    StoreAssembly assembly = StoreAssembly.of(options);
    node.running = assembly;
    if (node.idle != null) {
      node.watchMailboxes(assembly.agents());
    }
    node.latency =
        new SimLatency(node.clock, assembly.health().disk(), node.config.pools().logWriters() == 0);
    node.storeId = assembly.store().storeId();
    node.upperLayer = upperLayer;
    node.starts++;
    upperLayer.onOpened(assembly.store(), node.engine);
  }

  /** Simulates a power failure: the store stops, and unsynced writes may be lost. */
  public void crash(int index) {
    crash(index, random, random);
  }

  /**
   * Like {@link #crash(int)}; the generators choose how many unsynced writes of each disk survive.
   */
  public void crash(int index, RandomGenerator engineWrites, RandomGenerator logWrites) {
    Node node = nodes.get(index);
    node.running = null;
    node.upperLayer = UpperLayer.NONE;
    node.paused = false;
    node.reopen(node.data.crash(engineWrites));
    node.log = node.log.crash(logWrites);
    LoggedConfChanges.requireAtMostOneUncommitted(node.log);
  }

  /** A copy of a store's disks, which can be restored once. */
  public record Image(MemoryKvEngine data, MemoryRaftLog log) {}

  public Image image(int index) {
    return new Image(nodes.get(index).data.copy(), nodes.get(index).log.copy());
  }

  /** Restores the disks of a store that is down. */
  public void replaceDisks(int index, Image image) {
    nodes.get(index).reopen(image.data);
    nodes.get(index).log = image.log;
  }

  /** Empties the disks of a store that is down. Messages for its old ID still reach its address. */
  public void wipe(int index) {
    nodes.get(index).formerIds.add(storeId(index));
    replaceDisks(index, new Image(new MemoryKvEngine(), new MemoryRaftLog()));
  }

  /** Offsets the store's wall clock. */
  public void setClockOffset(int index, long millis) {
    nodes.get(index).clock.setOffset(millis);
  }

  /** Stops a store cleanly. */
  public void stop(int index) {
    Node node = nodes.get(index);
    if (node.running != null) {
      node.running.store().close();
      node.running = null;
      node.upperLayer = UpperLayer.NONE;
      node.paused = false;
      node.engine.sync();
      node.reopen(node.data.restart());
      node.log = node.log.restart();
    }
  }

  /** Runs everything that is due. If nothing is, advances time to the next event. */
  public void step() {
    step(Long.MAX_VALUE);
  }

  /** Like {@link #step()}, but advances time no further than {@code latestNanos}. */
  public void step(long latestNanos) {
    boolean worked = network.deliver() | driver.runOnce();
    for (Node node : nodes) {
      worked |= node.runOnce();
      requireEqualReplicas(node);
    }
    if (worked) {
      return;
    }
    long next = Math.min(network.nextArrivalNanos(), driver.nextRunNanos());
    for (Node node : nodes) {
      next = Math.min(next, node.nextRunNanos());
    }
    clock.advanceTo(Math.min(next, latestNanos));
  }

  /**
   * From now on, runs a store only when it has a command or a due timer, as its real threads would.
   * All stores must be up.
   */
  public void skipIdleStores() {
    nodes.forEach(node -> node.watchMailboxes(node.running.agents()));
  }

  /** Disables the check for diverged replicas, for tests that make replicas differ on purpose. */
  public void allowDifferentReplicas() {
    replicasMayDiffer = true;
  }

  /**
   * Fails on any difference between replicas. A store would otherwise replace the replica silently,
   * which would hide the bug that caused the difference.
   */
  private void requireEqualReplicas(Node node) {
    StoreAssembly running = node.running;
    if (!replicasMayDiffer && running != null && running.store().quarantine().mismatches() > 0) {
      throw new CorruptionException(
          "KV:Raftstore:Inconsistent",
          "consistency check failed, replicas differ: see the log of store " + node.storeId);
    }
  }

  public void runNanos(long nanos) {
    long end = clock.monotonicNanos() + nanos;
    while (clock.monotonicNanos() < end) {
      step();
    }
  }

  /**
   * Runs until the condition holds. Returns false if it does not hold within {@code maxNanos} of
   * virtual time.
   */
  public boolean runUntil(BooleanSupplier condition, long maxNanos) {
    long end = clock.monotonicNanos() + maxNanos;
    while (!condition.getAsBoolean()) {
      if (clock.monotonicNanos() >= end) {
        return false;
      }
      step();
    }
    return true;
  }

  void deliver(long storeId, RaftMessage message) {
    ifUp(storeId, store -> store.onRaftMessage(message));
  }

  void ifUp(long storeId, Consumer<Store> action) {
    StoreAssembly running = nodes.get(indexOf(storeId)).running;
    if (running != null) {
      action.accept(running.store());
    }
  }

  boolean deliverSnapshot(long storeId, RaftMessage head, SnapshotSource source) {
    StoreAssembly running = nodes.get(indexOf(storeId)).running;
    if (running == null) {
      return false;
    }
    try {
      SnapshotSink sink = running.store().receiveSnapshot(head);
      try {
        byte[] chunk = source.read(SNAPSHOT_CHUNK_BYTES);
        while (chunk.length > 0) {
          sink.write(network.maybeCorrupt(chunk));
          chunk = source.read(SNAPSHOT_CHUNK_BYTES);
        }
        sink.complete();
      } catch (RutileException e) {
        sink.abort();
        throw e;
      }
      return true;
    } catch (RutileException e) {
      return false;
    }
  }

  @Override
  public void close() {
    for (int i = 0; i < nodes.size(); i++) {
      stop(i);
    }
  }
}
