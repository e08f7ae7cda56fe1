package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.replicationmodepb.DRAutoSyncState;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Simulates two data centers in dr-auto-sync mode, and the loss of the primary one. The stores and
 * PD are the production classes, as in {@link ClusterSim}. Before the loss, stores crash, links
 * break, leaders move, and the DR site fails for long enough that the primary continues alone.
 *
 * <p>The DR site is then restored by unsafe recovery. It must have every write that was
 * acknowledged in or before the <i>sync</i> or <i>async_wait</i> state. It must also have a prefix
 * of each client's writes, across regions, unless its last catch-up was unfinished or interrupted.
 */
public final class TwoSitesSim {
  private static final String LABEL = "zone";
  private static final int WRITERS = 3;
  private static final byte[] MIDDLE = {'m'};
  private static final int TIMEOUT_SECONDS = 25;
  private static final long CALM_NANOS = 600 * SimWorld.SECOND;

  /** PD changes no state until it has been the leader for this long. */
  private static final long SETTLE_NANOS = 60 * SimWorld.SECOND;

  private static final long CUT_NANOS_MAX = 6 * SimWorld.SECOND;

  /**
   * The statistics of a run.
   *
   * @param seen the replication states that PD went through
   * @param end the state in which the primary data center was lost
   * @param promised the number of writes that were guaranteed to survive
   */
  public record Outcome(
      long seed, Set<DRAutoSyncState> seen, DRAutoSyncState end, int writes, int promised) {}

  private final SplittableRandom random;
  private final SimCluster cluster;
  private final SimPlacement placement;
  private final SimWorld world;

  /** The number of stores in the primary data center, which have the lowest indexes. */
  private final int east;

  /** The acknowledged keys of each client, in order. */
  private final List<List<String>> acknowledged = new ArrayList<>();

  private final Set<String> promised = new HashSet<>();
  private final Set<DRAutoSyncState> seen = EnumSet.noneOf(DRAutoSyncState.class);
  private DRAutoSyncState state = DRAutoSyncState.SYNC;

  /** False from the start of a catch-up until one completes. */
  private boolean caughtUp = true;

  private TwoSitesSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    int west = 1 + random.nextInt(2);
    east = west + 1;
    Probes probes = new Probes();
    SimGarbage garbage = new SimGarbage(random.split(), probes);
    SimLayers layers =
        new SimLayers(
            east + west,
            config(east, west),
            directory,
            garbage,
            random.split(),
            probes,
            (_, _) -> SimUpper.Extension.NONE);
    cluster =
        new SimCluster(
            random.nextLong(),
            east + west,
            0,
            RaftstoreConfig.defaults(),
            directory,
            layers,
            layers);
    placement = layers.placement();
    world = new SimWorld(cluster, placement, layers.uppers(), random.split(), 0, probes);
    for (int i = 0; i < cluster.size(); i++) {
      StoreLabel site =
          StoreLabel.newBuilder().setKey(LABEL).setValue(i < east ? "east" : "west").build();
      placement.lead().cluster().setStoreLabels(cluster.storeId(i), List.of(site), false);
    }
  }

  private static PdConfig config(int east, int west) {
    Map<String, Object> sync =
        Map.of(
            "label-key",
            LABEL,
            "primary",
            "east",
            "dr",
            "west",
            "primary-replicas",
            east,
            "dr-replicas",
            west,
            "wait-store-timeout",
            TIMEOUT_SECONDS + "s");
    return PdConfig.DEFAULT.with(
        Map.of(
            "replication",
            Map.of("max-replicas", east + west),
            "replication-mode",
            Map.of("replication-mode", "dr-auto-sync", "dr-auto-sync", sync)));
  }

  /**
   * Runs a seed.
   *
   * @param faultSeconds the maximum length of the fault phase, in virtual seconds
   * @throws ClusterViolation if an invariant is violated
   */
  public static Outcome run(long seed, int faultSeconds) {
    return ClusterSim.inDirectory(
        seed, directory -> new TwoSitesSim(seed, directory).simulate(seed, faultSeconds));
  }

  private Outcome simulate(long seed, int faultSeconds) {
    try {
      require(runUntil(this::isReplicated), "regions do not become fully replicated");
      split();
      require(runUntil(() -> placement.regions().size() > 1), "the region does not split");
      world.onStep(this::watch);
      long end = world.now() + SETTLE_NANOS + random.nextLong(faultSeconds * SimWorld.SECOND);
      for (int i = 0; i < WRITERS; i++) {
        startWriter(i);
      }
      while (world.now() < end) {
        world.run(world.now() + random.nextLong(4 * SimWorld.SECOND));
        injectOne(random.nextInt(12));
      }
      loseEast();
      DRAutoSyncState last = state;
      recoverWest();
      judge(last);
      int writes = acknowledged.stream().mapToInt(List::size).sum();
      return new Outcome(seed, seen, last, writes, promised.size());
    } finally {
      world.abandon();
      cluster.close();
    }
  }

  private boolean runUntil(BooleanSupplier condition) {
    long until = world.now() + CALM_NANOS;
    while (!condition.getAsBoolean()) {
      if (world.now() >= until) {
        return false;
      }
      world.run(world.now() + SimWorld.SECOND);
    }
    return true;
  }

  private boolean isReplicated() {
    List<RegionInfo> regions = placement.regions();
    return !regions.isEmpty()
        && regions.stream()
            .allMatch(region ->
                region.pendingPeers().isEmpty()
                    && region.peers().size() == cluster.size()
                    && region.peers().stream().allMatch(peer -> peer.getRole() == PeerRole.Voter));
  }

  private void split() {
    RegionInfo region = placement.regions().getFirst();
    cluster
        .store(cluster.indexOf(region.leaderStoreId()))
        .splitRegion(region.id(), region.epoch(), List.of(MIDDLE));
  }

  /** Tracks PD's replication state after each step of the simulation. */
  private void watch() {
    DRAutoSyncState now =
        placement.lead().cluster().replicationMode().status().getDrAutoSync().getState();
    if (now != state && now == DRAutoSyncState.SYNC) {
      acknowledged.forEach(promised::addAll);
      caughtUp = true;
    }
    caughtUp &= now != DRAutoSyncState.SYNC_RECOVER;
    state = now;
    seen.add(now);
  }

  /** Starts a client that alternates between both regions, and writes each key once. */
  private void startWriter(int id) {
    List<String> mine = new ArrayList<>();
    acknowledged.add(mine);
    world.start(
        "writer-" + id,
        self -> {
          for (int i = 0; true; i++) {
            String key = (i % 2 == 0 ? "a" : "z") + id + "-" + i;
            while (!put(self, key)) {
              self.sleep(SimWorld.MILLI);
            }
            mine.add(key);
            if (state == DRAutoSyncState.SYNC || state == DRAutoSyncState.ASYNC_WAIT) {
              promised.add(key);
            }
            self.sleep(random.nextLong(2 * SimWorld.SECOND));
          }
        });
  }

  private boolean put(Fiber self, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    return world
            .call(
                self,
                bytes.toByteArray(),
                world.now() + CALM_NANOS,
                true,
                (storage, context) ->
                    storage
                        .raw()
                        .put(
                            RawPutRequest.newBuilder()
                                .setContext(context)
                                .setKey(bytes)
                                .setValue(bytes)
                                .build()),
                answer -> answer.hasRegionError() ? answer.getRegionError() : null)
            .answer()
        != null;
  }

  // Faults.

  private void injectOne(int kind) {
    int store = random.nextInt(cluster.size());
    switch (kind) {
      case 0 -> {
        if (cluster.isUp(store)) {
          cluster.crash(store);
        }
      }
      case 1 -> cutSites();
      case 2 -> {
        for (int i = east; i < cluster.size(); i++) {
          if (cluster.isUp(i)) {
            cluster.crash(i);
          }
        }
        world.run(world.now() + random.nextLong(3 * TIMEOUT_SECONDS * SimWorld.SECOND));
      }
      case 3, 4, 5, 6 -> {
        cluster.network().heal();
        startAll(0);
      }
      default -> transferLeader();
    }
  }

  private void startAll(int from) {
    for (int i = from; i < cluster.size(); i++) {
      if (!cluster.isUp(i)) {
        cluster.start(i);
      }
    }
  }

  private void cutSites() {
    for (int i = 0; i < east; i++) {
      for (int j = east; j < cluster.size(); j++) {
        cluster.network().cutBoth(cluster.storeId(i), cluster.storeId(j));
      }
    }
  }

  private void transferLeader() {
    List<RegionInfo> regions = placement.regions();
    if (!regions.isEmpty()) {
      long to = cluster.storeId(random.nextInt(cluster.size()));
      RegionInfo region = regions.get(random.nextInt(regions.size()));
      placement.order(new AdminOperators.TransferLeader(region.id(), to));
    }
  }

  /** Loses the primary data center, often after cutting it off for its last seconds. */
  private void loseEast() {
    if (random.nextBoolean()) {
      cutSites();
      transferLeader();
      world.run(world.now() + random.nextLong(CUT_NANOS_MAX));
    }
    world.abandon();
    for (int i = 0; i < cluster.size(); i++) {
      if (cluster.isUp(i) && (i < east || random.nextBoolean())) {
        cluster.crash(i);
      }
    }
    cluster.network().heal();
    startAll(east);
  }

  // Recovery and checks.

  private void recoverWest() {
    Set<Long> lost = new TreeSet<>();
    for (int i = 0; i < east; i++) {
      lost.add(cluster.storeId(i));
    }
    world.onStep(() -> {});
    world.run(world.now() + 2 * TIMEOUT_SECONDS * SimWorld.SECOND);
    var recovery = placement.lead().cluster().recovery();
    recovery.begin(lost, CALM_NANOS / SimWorld.SECOND, false);
    require(runUntil(() -> !recovery.isRunning()), "the recovery does not end");
    require(
        runUntil(() ->
            placement.regions().stream()
                .noneMatch(region -> lost.contains(region.leaderStoreId()))),
        "regions of the second data center have no leader");
  }

  private void judge(DRAutoSyncState last) {
    List<String> wrong = new ArrayList<>();
    for (List<String> writes : acknowledged) {
      world.start("reader", self -> read(self, writes, wrong));
    }
    require(world.runToEnd(world.now() + CALM_NANOS), "the final reads get no responses");
    require(wrong.isEmpty(), "lost in state " + last + ": " + wrong);
  }

  private void read(Fiber self, List<String> writes, List<String> wrong) {
    String missing = null;
    for (String key : writes) {
      boolean found = exists(self, key);
      if (!found && promised.contains(key)) {
        wrong.add(key);
      }
      if (found && missing != null && caughtUp) {
        wrong.add(missing + ", but not " + key);
      }
      missing = found ? missing : key;
    }
  }

  private boolean exists(Fiber self, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    var answer =
        world
            .call(
                self,
                bytes.toByteArray(),
                world.now() + CALM_NANOS,
                true,
                (storage, context) ->
                    storage
                        .raw()
                        .get(RawGetRequest.newBuilder().setContext(context).setKey(bytes).build()),
                got -> got.hasRegionError() ? got.getRegionError() : null)
            .answer();
    require(answer != null, "no response for " + key);
    return answer != null
        && Bytes.compare(answer.getValue().toByteArray(), bytes.toByteArray()) == 0;
  }
}
