package io.rutile.pd.schedule;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.ClusterLoop;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.NoRegionStorage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.heartbeat.HeartbeatSink;
import io.rutile.pd.heartbeat.HeartbeatStreams;
import io.rutile.pd.schedule.operator.OperatorController;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.schedule.operator.OperatorStep;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.placement.RuleSet;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.pd.sync.RegionReplica;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.NodeState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;

/**
 * A seeded, virtual-time cluster that runs the production loop, coordinator, checkers and
 * schedulers. Its stores ({@link SimStore}) and regions ({@link SimReplicas}) build heartbeats with
 * the real store's classes, and execute PD's commands ({@link SimCommandExecutor}).
 */
final class PdSim {
  private static final long GIB = 1L << 30;
  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final int REPORT_SECONDS = 10;

  final ManualClock clock = new ManualClock(1_700_000_000_000L);
  ClusterLoop loop;
  SchedulingCoordinator scheduling;
  final SimReplicas replicas;
  final Map<Long, Region> regions = new TreeMap<>();
  final Map<Long, Long> leaders = new TreeMap<>();
  final Set<Long> dead = new HashSet<>();

  /** A region's load per second. */
  record Traffic(long bytesRead, long keysRead, long gets, long bytesWritten, long keysWritten) {
    static final Traffic NONE = new Traffic(0, 0, 0, 0, 0);

    Traffic times(double factor) {
      return new Traffic(
          Math.round(bytesRead * factor),
          Math.round(keysRead * factor),
          Math.round(gets * factor),
          Math.round(bytesWritten * factor),
          Math.round(keysWritten * factor));
    }
  }

  final Map<Long, Traffic> traffic = new LinkedHashMap<>();

  /** Scales each traffic report; a real load varies from one report to the next. */
  DoubleSupplier trafficNoise = () -> 1;

  final Map<Long, Long> slowScores = new TreeMap<>();
  final Set<Long> busy = new HashSet<>();
  final Set<Long> stopping = new HashSet<>();

  /** Stores that report themselves as too corrupt to start. */
  final Set<Long> rebuilding = new HashSet<>();

  long capacityBytes = 1000 * GIB;

  /** Free bytes by store ID. */
  LongUnaryOperator freeBytes = id -> 900 * GIB;

  /** Whether leaders report the peers of dead stores as down, as they do after a while. */
  boolean reportsDownPeers = true;

  /** Maps each corrupt peer's ID to its region ID. */
  final Map<Long, Long> corruptPeers = new TreeMap<>();

  /**
   * For each store, the regions whose corrupt replicas it still holds because it missed their
   * removal.
   */
  final Map<Long, List<Long>> staleCorruptRegions = new TreeMap<>();

  /** Overrides the region count that a store reports. */
  final Map<Long, Integer> regionCounts = new HashMap<>();

  int commandCount;

  /** The targets of all leader transfers, whether or not they accepted. */
  final Set<Long> leaderTransferTargets = new HashSet<>();

  /** The number of size-based splits. */
  int splits;

  /** The interval of region heartbeats. */
  int heartbeatSeconds = REPORT_SECONDS;

  /** Whether to skip heartbeats that contain nothing new. */
  boolean skipsIdleReports;

  /** The stores' {@code max-peer-down-duration}. */
  Duration peerDownAfter = Duration.ofSeconds(1);

  /**
   * A real PD ticks 100 times a second, so its patrol and schedulers run faster than the simulated
   * ones.
   */
  int ticksPerSecond = 5;

  /** Whether a region reports a command's result at the next tick, rather than the next second. */
  boolean reportsEveryTick;

  /** The interval between PD's ticks, unless leaders are moving. */
  int idleTickMillis;

  /** The default region size. */
  long regionMib = 96;

  /** The number of peers that were added in this run and removed again. */
  int pingPongs;

  /** Called with every region heartbeat. */
  Consumer<RegionHeartbeatRequest> onReport = _ -> {};

  /** Modifies or drops region heartbeats on their way to PD. */
  Function<RegionHeartbeatRequest, Optional<RegionHeartbeatRequest>> heartbeatFilter = Optional::of;

  RuleSet rules;
  RegionLabels labels = RegionLabels.EMPTY;
  private final AtomicLong ids = new AtomicLong(1_000_000);
  private final Map<Long, SimStore> stores = new TreeMap<>();
  private final Set<Long> offline = new HashSet<>();
  final SimCommandExecutor executor = new SimCommandExecutor(this);
  private final RegionReplica storage = new RegionReplica(new NoRegionStorage());
  private final SplittableRandom random;

  /** Stalls merges, as a lagging peer would. */
  boolean mergesStall;

  /** The number of merge commands that a store rejected as invalid. */
  int rejectedMerges;

  PdSim(PdConfig config, long seed) {
    rules = RuleSet.ofConfig(config.replication());
    random = new SplittableRandom(seed);
    replicas = new SimReplicas(this, seed);
    startPd(config);
    SchedulerFactory.DEFAULTS.forEach(
        name -> scheduling.install(SchedulerFactory.create(name, Map.of())));
  }

  private void startPd(PdConfig config) {
    HeartbeatStreams streams = new HeartbeatStreams(1);
    loop = new ClusterLoop(clock, config, streams, storage);
    HeartbeatSink sink =
        command -> {
          executor.execute(command);
          return true;
        };
    scheduling =
        new SchedulingCoordinator(
            new OperatorController(
                (region, command) -> {
                  streams.bind(region.leaderStoreId(), sink);
                  streams.send(region.meta(), region.leader(), command);
                },
                new OperatorJournal(new MetricRegistry())),
            ids::incrementAndGet,
            random.split(),
            () -> rules,
            () -> labels,
            clock.monotonicNanos());
    loop.setCoordinator(new TickSkippingCoordinator());
  }

  /** Forwards every heartbeat, but only the ticks that are due. */
  private final class TickSkippingCoordinator implements Coordinator {
    private long lastTickMillis;
    private boolean movesLeaders;

    @Override
    public void onRegion(ClusterImage image, RegionInfo region) {
      scheduling.onRegion(image, region);
    }

    @Override
    public void onBuckets(Buckets buckets) {
      scheduling.onBuckets(buckets);
    }

    @Override
    public void onStore(ClusterImage image, StoreStats stats) {
      scheduling.onStore(image, stats);
    }

    @Override
    public void onTick(ClusterImage image) {
      if (movesLeaders || clock.wallMillis() - lastTickMillis >= idleTickMillis) {
        lastTickMillis = clock.wallMillis();
        scheduling.onTick(image);
        movesLeaders =
            scheduling.operators().all().stream()
                .anyMatch(
                    operator -> operator.steps().getLast() instanceof OperatorStep.MoveLeader);
      }
    }
  }

  /**
   * Fails over to a new PD leader, which inherits the regions. The stores reconnect over the next
   * half minute.
   */
  void failOver() {
    ClusterImage last = image();
    List<SchedulerRun> runs = scheduling.runs();
    loop.close();
    startPd(last.config());
    long now = clock.monotonicNanos();
    for (StoreInfo store : last.storeList()) {
      loop.load(
          StoreInfo.of(store.meta(), store.lastHeartbeatNanos(), now)
              .withSettings(store.settings()));
      store(store.id()).connectsAtSecond = second() + 1 + random.nextInt(30);
    }
    runs.forEach(
        run -> scheduling.install(SchedulerFactory.create(run.name(), run.scheduler().settings())));
  }

  ClusterImage image() {
    return loop.image();
  }

  SimStore store(long id) {
    return stores.get(id);
  }

  long second() {
    return clock.monotonicNanos() / NANOS_PER_SECOND;
  }

  long newId() {
    return ids.incrementAndGet();
  }

  void addStore(long id, String... labels) {
    Store.Builder store =
        Store.newBuilder()
            .setId(id)
            .setAddress("store-" + id)
            .setVersion("8.5.0")
            .setNodeState(NodeState.Serving);
    for (int i = 0; i < labels.length; i += 2) {
      store.addLabels(StoreLabel.newBuilder().setKey(labels[i]).setValue(labels[i + 1]));
    }
    long now = clock.monotonicNanos();
    loop.offer(new ClusterCommand.StorePut(StoreInfo.of(store.build(), now, now)));
    stores.put(id, new SimStore(this, id));
    store(id).connectsAtSecond = second();
  }

  void setOffline(long id) {
    setState(id, StoreState.Offline);
  }

  void setState(long id, StoreState state) {
    offline.add(id);
    update(id, store -> store.withMeta(store.meta().toBuilder().setState(state).build()));
  }

  /** Limits how many peers a store may gain per minute. */
  void limitNewPeers(long id, double perMinute) {
    update(
        id,
        store ->
            store.withSettings(
                store.settings().withLimits(perMinute, store.settings().limit(false))));
  }

  void update(long id, UnaryOperator<StoreInfo> change) {
    loop.offer(new ClusterCommand.StoreUpdate(id, change));
  }

  void addRegions(int count, int firstId, long... stores) {
    for (int i = 0; i < count; i++) {
      long id = (long) firstId + i;
      Region.Builder region =
          Region.newBuilder()
              .setId(id)
              .setStartKey(i == 0 && firstId == 1 ? ByteString.EMPTY : key(id))
              .setEndKey(key(id + 1))
              .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(1));
      for (long store : stores) {
        region.addPeers(Peer.newBuilder().setId(ids.incrementAndGet()).setStoreId(store));
      }
      regions.put(id, region.build());
      leaders.put(id, stores[0]);
    }
  }

  private static ByteString key(long id) {
    return ByteString.copyFromUtf8("%08d".formatted(id));
  }

  /**
   * Places the regions round-robin, each on {@code replicas} consecutive stores, with the leader on
   * the first.
   */
  void spreadRegions(int count, int replicas, long... storeIds) {
    for (int i = 0; i < count; i++) {
      long[] stores = new long[replicas];
      for (int r = 0; r < replicas; r++) {
        stores[r] = storeIds[(i + r) % storeIds.length];
      }
      addRegions(1, i + 1, stores);
    }
    regions.computeIfPresent(
        1L, (id, region) -> region.toBuilder().setStartKey(ByteString.EMPTY).build());
  }

  /**
   * Runs the cluster. Stores and regions report periodically, and a region also reports when it
   * changes.
   */
  void runSeconds(int seconds) {
    for (int second = 0; second < seconds; second++) {
      detectDeadStores();
      executor.finishMerges();
      replicas.transferSnapshots();
      if (second() % REPORT_SECONDS == 0) {
        replicas.recordTraffic();
      }
      for (SimStore store : stores.values()) {
        if (store.connectsAtSecond == second()) {
          replicas.recordTraffic();
          replicas.reportAllOf(store.id);
        }
        if (store.connectsAtSecond == second() || second() % REPORT_SECONDS == 0) {
          reportStore(store.id);
        }
      }
      if (second() % heartbeatSeconds == 0) {
        replicas.heartbeat();
      }
      for (int tick = 0; tick < ticksPerSecond; tick++) {
        if (tick == 0 || reportsEveryTick) {
          replicas.reportChanged();
        }
        while (loop.runOnce()) {
          // One iteration handles only a batch of the heartbeats.
        }
        clock.advanceMillis(1000 / ticksPerSecond);
      }
    }
  }

  /** Skips idle time. Stores report before PD can consider them disconnected. */
  void skipSeconds(long seconds) {
    clock.advanceMillis(seconds * 1000);
    replicas.recordTraffic();
    stores.keySet().forEach(this::reportStore);
    loop.runOnce();
  }

  private void detectDeadStores() {
    for (SimStore store : stores.values()) {
      if (store.isAlive()) {
        store.deadSinceSecond = -1;
      } else if (store.deadSinceSecond < 0) {
        store.deadSinceSecond = second();
        replicas.elect();
      }
    }
  }

  void reportStore(long id) {
    if (isConnected(id)) {
      loop.offer(
          new ClusterCommand.StoreReport(store(id).stats(), clock.wallMillis() * 1_000_000L));
    }
  }

  void send(RegionHeartbeatRequest report) {
    if (isConnected(report.getLeader().getStoreId())) {
      onReport.accept(report);
      heartbeatFilter
          .apply(report)
          .ifPresent(received ->
              loop.offer(new ClusterCommand.RegionReport(received, command -> true, () -> {})));
    }
  }

  private boolean isConnected(long id) {
    return store(id).isAlive() && second() >= store(id).connectsAtSecond;
  }

  /**
   * Splits a region that has grown, and notifies the merge checker, as PD does when it allocates
   * the split's IDs.
   */
  void splitInHalf(Region region) {
    int length = Math.max(region.getStartKey().size(), region.getEndKey().size()) + 1;
    BigInteger start = new BigInteger(1, Arrays.copyOf(region.getStartKey().toByteArray(), length));
    BigInteger end = new BigInteger(1, Arrays.copyOf(region.getEndKey().toByteArray(), length));
    scheduling.mergeChecker().recordSplit(region.getId(), clock.monotonicNanos());
    scheduling.mergeChecker().recordSplit(ids.get() + 1, clock.monotonicNanos());
    splits++;
    executor.split(
        region, List.of(ByteString.copyFrom(start.add(end).shiftRight(1).toByteArray())));
  }

  private static boolean hasPeer(Region region, long store) {
    return region.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == store);
  }

  /** The minimum and maximum of a metric over the live stores. */
  record Spread(long min, long max) {
    long width() {
      return max - min;
    }

    @Override
    public String toString() {
      return min + ".." + max;
    }
  }

  Spread leaderSpread() {
    return spread(store -> image().regions().onStore(store).leaderCount());
  }

  Spread regionSpread() {
    return spread(store -> image().regions().onStore(store).regionCount());
  }

  /** Returns the spread of the bytes that each store's leaders read. */
  Spread readSpread() {
    return spread(store -> storeLoad(store, true));
  }

  Spread writeSpread() {
    return spread(store -> storeLoad(store, false));
  }

  private long storeLoad(long store, boolean reads) {
    long sum = 0;
    for (Map.Entry<Long, Traffic> load : traffic.entrySet()) {
      Region region = regions.get(load.getKey());
      boolean counts = reads ? leaders.get(load.getKey()) == store : hasPeer(region, store);
      if (counts) {
        sum += reads ? load.getValue().bytesRead : load.getValue().bytesWritten;
      }
    }
    return sum;
  }

  private Spread spread(LongUnaryOperator count) {
    long[] bounds = {Long.MAX_VALUE, 0};
    Consumer<Long> add =
        store -> {
          bounds[0] = Math.min(bounds[0], count.applyAsLong(store));
          bounds[1] = Math.max(bounds[1], count.applyAsLong(store));
        };
    stores.keySet().stream().filter(id -> !dead.contains(id) && !offline.contains(id)).forEach(add);
    return new Spread(bounds[0], bounds[1]);
  }
}
