package io.rutile.verify.cluster;

import io.rutile.base.clock.Clock;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.meta.MemoryMetaStore;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.ClusterLoop;
import io.rutile.pd.cluster.LeaderEnvironment;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.LeaderThreads;
import io.rutile.pd.cluster.LocalRecords;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.heartbeat.HeartbeatSink;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.pd.schedule.hot.HotHistory;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorJournal;
import io.rutile.pd.tso.StoredWindow;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.pd.tso.TsoMetrics;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.testing.SimDriver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The PD of a simulated cluster. It runs the production classes of a PD leader on virtual time:
 * services, region map, checkers, schedulers, operators, ID allocator, TSO and configuration. Only
 * PD's own replication is left out; its store has one member, in memory.
 *
 * <p>On a leader loss, timestamps continue in the next term. After an outage, a new session starts
 * from the stored state and from the region map of the member that {@link SimPdMembers} elects.
 * Every map that PD publishes goes through the {@link EpochRangeChecker}.
 */
final class SimPlacement implements SimDriver {
  private static final long CLUSTER_ID = 7;
  private static final long TSO_WINDOW_MILLIS = 5_000;

  /** The interval at which PD's loop runs when there are no requests. */
  private static final long LOOP_INTERVAL_NANOS = 100 * SimWorld.MILLI;

  private static final long HOUSEKEEPING_NANOS = SimWorld.SECOND;

  /** Runs background work inline, since a simulation has one thread. */
  private static final LeaderThreads INLINE =
      new LeaderThreads() {
        @Override
        public void start(ClusterLoop loop) {}

        @Override
        public void runInBackground(String name, Runnable work) {
          work.run();
        }
      };

  private final Clock clock;
  private final PdConfig config;
  private final Probes probes;
  private final MemoryMetaStore store;
  private final SimPdMembers members;
  private final EpochRangeChecker ranges = new EpochRangeChecker();
  private final LeaderEnvironment environment;
  private final List<SimGateway> gateways = new ArrayList<>();
  private final SortedSet<Long> reportedRegionIds = new TreeSet<>();
  private TimestampOracle oracle;
  private long term;
  private long clockOffsetMillis;
  private @Nullable LeaderSession session;
  private ClusterImage lastImage;
  private long nextLeaderNanos;
  private long nextLoopNanos;
  private long nextHousekeepingNanos;

  SimPlacement(
      Clock trueClock, PdConfig config, Path hotHistory, SplittableRandom random, Probes probes) {
    this.clock =
        new Clock() {
          @Override
          public long wallMillis() {
            return trueClock.wallMillis() + clockOffsetMillis;
          }

          @Override
          public long monotonicNanos() {
            return trueClock.monotonicNanos();
          }
        };
    this.config = config;
    this.probes = probes;
    this.store = new MemoryMetaStore(clock);
    this.members = new SimPdMembers(random.split(), probes);
    this.environment =
        new LeaderEnvironment(
            clock,
            new LocalRecords(
                members::leaderRegions,
                new HotHistory(hotHistory),
                new OperatorJournal(new MetricRegistry()),
                new TsoMetrics(new MetricRegistry(), clock)),
            random,
            INLINE);
    this.oracle = beginTerm();
    this.session = newSession();
    this.lastImage =
        new ClusterImage(config, LongTree.empty(), RegionImage.EMPTY, clock.monotonicNanos());
  }

  private TimestampOracle beginTerm() {
    term = store.startNextTerm();
    TimestampOracle next =
        new TimestampOracle(
            clock,
            new StoredWindow(new MetaKv(store).inTerm(term), new MetaPaths(CLUSTER_ID).timestamp()),
            TSO_WINDOW_MILLIS,
            requestedTerm -> requestedTerm == store.leadership().term(),
            new TsoMetrics(new MetricRegistry(), clock));
    next.start(term);
    return next;
  }

  private LeaderSession newSession() {
    return new LeaderSession(
        environment, term, CLUSTER_ID, new MetaKv(store).inTerm(term), oracle, config);
  }

  // Faults and admin operations.

  /** Drops the leader. A new one starts serving after the outage. */
  void loseLeader(long outageNanos) {
    LeaderSession oldSession = session;
    if (oldSession == null || !oldSession.isBootstrapped()) {
      return;
    }
    probes.hit("placement leader lost");
    lastImage = oldSession.cluster().image();
    session = null;
    oldSession.close();
    members.elect();
    oracle.stop();
    oracle = beginTerm();
    nextLeaderNanos = clock.monotonicNanos() + outageNanos;
  }

  void setClockOffset(long millis) {
    clockOffsetMillis = millis;
  }

  MetaKv meta() {
    return new MetaKv(store);
  }

  Clock clock() {
    return clock;
  }

  /** Returns the leader's session, electing a leader immediately if there is none. */
  LeaderSession ensureLeader() {
    LeaderSession current = session;
    if (current == null) {
      current = newSession();
      session = current;
      ranges.check(image().regions());
      gateways.forEach(SimGateway::notifyReconnected);
    }
    return current;
  }

  boolean hasLeader() {
    return session != null;
  }

  /** Returns the leader's session, or throws if there is no leader. */
  LeaderSession currentLeader() {
    LeaderSession current = session;
    if (current == null) {
      throw ClusterException.unknown("not leader");
    }
    return current;
  }

  /** Starts an admin operator, and returns whether PD accepted it. */
  boolean startAdminOperator(AdminOperators.Request request) {
    LeaderSession current = session;
    return current != null
        && current.isBootstrapped()
        && current
            .cluster()
            .schedule(scheduling ->
                Optional.ofNullable(
                    AdminOperators.start(scheduling, current.cluster().image(), request)))
            .isEmpty();
  }

  /** Moves timestamps past those of another cluster, as an administrator does before a restore. */
  void raiseTimestamps(long foreignTs) {
    if (timestamp() <= foreignTs) {
      oracle.reset(foreignTs + 1, Long.MAX_VALUE);
    }
  }

  // Queries.

  long timestamp() {
    oracle.update();
    long timestamp = oracle.allocate(1);
    while (timestamp == TimestampOracle.RETRY) {
      oracle.update();
      timestamp = oracle.allocate(1);
    }
    return timestamp;
  }

  List<String> runningOperators() {
    return ensureLeader()
        .cluster()
        .schedule(
            scheduling -> scheduling.operators().all().stream().map(Operator::toString).toList());
  }

  /** Returns the IDs of all regions that were ever reported. */
  SortedSet<Long> reportedRegionIds() {
    return reportedRegionIds;
  }

  /**
   * Returns the regions that have leaders, in key order. Without a PD leader, returns the last
   * known state.
   */
  List<RegionInfo> regions() {
    List<RegionInfo> result = new ArrayList<>();
    for (RegionInfo region : image().regions().tree().scan(new byte[0], new byte[0], 0)) {
      if (region.leader() != null) {
        result.add(region);
      }
    }
    return result;
  }

  /** Returns what GetRegion would for {@code key}, or null if there is no region or no leader. */
  @Nullable RegionInfo locate(byte[] key) {
    RegionInfo region = image().regions().find(key);
    return region == null || region.leaderHint().getId() == 0
        ? null
        : RegionInfo.ofMeta(region.meta(), region.leaderHint());
  }

  private ClusterImage image() {
    LeaderSession current = session;
    return current != null && current.isBootstrapped() ? current.cluster().image() : lastImage;
  }

  // Methods called by the simulated cluster.

  @Override
  public PdGateway gateway() {
    SimGateway gateway = new SimGateway(this, CLUSTER_ID);
    gateways.add(gateway);
    return gateway;
  }

  @Override
  public boolean runOnce() {
    ranges.throwIfViolated();
    long now = clock.monotonicNanos();
    if (session == null && now >= nextLeaderNanos) {
      ensureLeader();
      return true;
    }
    LeaderSession leaderSession = session;
    if (leaderSession == null || !leaderSession.isBootstrapped() || now < nextLoopNanos) {
      return false;
    }
    nextLoopNanos = now + LOOP_INTERVAL_NANOS;
    runLoop(leaderSession);
    members.sync(image().regions());
    if (now >= nextHousekeepingNanos) {
      nextHousekeepingNanos = now + HOUSEKEEPING_NANOS;
      leaderSession.runMaintenance();
    }
    return true;
  }

  @Override
  public long nextRunNanos() {
    return session == null ? nextLeaderNanos : nextLoopNanos;
  }

  /**
   * Handles a region heartbeat, and sends the resulting commands. Dropped while there is no leader.
   */
  void report(RegionHeartbeatRequest report, HeartbeatSink sink) {
    LeaderSession current = session;
    if (current == null || !current.isBootstrapped()) {
      return;
    }
    reportedRegionIds.add(report.getRegion().getId());
    current.cluster().streams().bind(report.getLeader().getStoreId(), sink);
    current.cluster().loop().offer(new ClusterCommand.RegionReport(report, sink, () -> {}));
    runLoop(current);
  }

  /** Sends a command to PD's loop. Dropped while there is no leader. */
  void submit(ClusterCommand command) {
    LeaderSession current = session;
    if (current != null && current.isBootstrapped()) {
      current.cluster().loop().offer(command);
      runLoop(current);
    }
  }

  /** Runs one iteration of PD's loop, and checks the resulting region map. */
  void runLoop(LeaderSession leaderSession) {
    if (leaderSession.isBootstrapped()) {
      RegionImage before = leaderSession.cluster().image().regions();
      leaderSession.cluster().loop().runOnce();
      RegionImage after = leaderSession.cluster().image().regions();
      if (after != before) {
        ranges.check(after);
      }
    }
  }

  /** Forwards a scheduling command to a store, and counts it. */
  void send(RegionHeartbeatResponse command, Consumer<RegionHeartbeatResponse> store) {
    SchedulingProbes.record(command, probes);
    store.accept(command);
  }
}
