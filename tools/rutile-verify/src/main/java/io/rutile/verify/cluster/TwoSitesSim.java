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
  private static final byte[] SPLIT_KEY = {'m'};
  private static final int TIMEOUT_SECONDS = 25;
  private static final long RECOVERY_TIMEOUT_NANOS = 600 * SimWorld.SECOND;

  /** A new PD leader changes no replication state for this long, unless a site is corrupt. */
  private static final long SETTLE_NANOS = 60 * SimWorld.SECOND;

  private static final long MAX_PARTITION_NANOS = 6 * SimWorld.SECOND;

  /**
   * The statistics of a run.
   *
   * @param seenStates the replication states that PD went through
   * @param end the state in which the primary data center was lost
   * @param guaranteed the number of writes that were guaranteed to survive
   */
  public record Outcome(
      long seed,
      Set<DRAutoSyncState> seenStates,
      DRAutoSyncState end,
      int writes,
      int guaranteed) {}

  private final SplittableRandom random;
  private final SimCluster cluster;
  private final SimPlacement placement;
  private final SimWorld world;

  /** The number of stores in the primary data center, which have the lowest indexes. */
  private final int primaryStores;

  /** The acknowledged keys of each client, in order. */
  private final List<List<String>> acknowledged = new ArrayList<>();

  private final Set<String> guaranteed = new HashSet<>();
  private final Set<DRAutoSyncState> seenStates = EnumSet.noneOf(DRAutoSyncState.class);
  private DRAutoSyncState state = DRAutoSyncState.SYNC;

  /** False from the start of a catch-up until one completes. */
  private boolean caughtUp = true;

  private TwoSitesSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    int drStores = 1 + random.nextInt(2);
    primaryStores = drStores + 1;
    Probes probes = new Probes();
    SimGc gc = new SimGc(random.split(), probes);
    SimLayers layers =
        new SimLayers(
            primaryStores + drStores,
            config(primaryStores, drStores),
            directory,
            gc,
            random.split(),
            probes,
            (_, _) -> SimTxnLayer.Extension.NONE);
    cluster =
        new SimCluster(
            random.nextLong(),
            primaryStores + drStores,
            0,
            RaftstoreConfig.defaults(),
            directory,
            layers,
            layers);
    placement = layers.placement();
    world = new SimWorld(cluster, placement, layers.txnLayers(), random.split(), 0, probes);
    for (int i = 0; i < cluster.size(); i++) {
      StoreLabel site =
          StoreLabel.newBuilder()
              .setKey(LABEL)
              .setValue(i < primaryStores ? "east" : "west")
              .build();
      placement.ensureLeader().cluster().setStoreLabels(cluster.storeId(i), List.of(site), false);
    }
  }

  private static PdConfig config(int primaryStores, int drStores) {
    Map<String, Object> sync =
        Map.of(
            "label-key",
            LABEL,
            "primary",
            "east",
            "dr",
            "west",
            "primary-replicas",
            primaryStores,
            "dr-replicas",
            drStores,
            "wait-store-timeout",
            TIMEOUT_SECONDS + "s");
    return PdConfig.DEFAULT.with(
        Map.of(
            "replication",
            Map.of("max-replicas", primaryStores + drStores),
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
    return ClusterSim.runInTempDirectory(
        seed, directory -> new TwoSitesSim(seed, directory).simulate(seed, faultSeconds));
  }

  private Outcome simulate(long seed, int faultSeconds) {
    try {
      require(runUntil(this::isReplicated), "regions do not become fully replicated");
      split();
      require(runUntil(() -> placement.regions().size() > 1), "the region does not split");
      world.onStep(this::trackState);
      long end = world.now() + SETTLE_NANOS + random.nextLong(faultSeconds * SimWorld.SECOND);
      for (int i = 0; i < WRITERS; i++) {
        startWriter(i);
      }
      while (world.now() < end) {
        world.run(world.now() + random.nextLong(4 * SimWorld.SECOND));
        injectOne(random.nextInt(12));
      }
      losePrimarySite();
      DRAutoSyncState last = state;
      recoverDrSite();
      checkInvariants(last);
      int writes = acknowledged.stream().mapToInt(List::size).sum();
      return new Outcome(seed, seenStates, last, writes, guaranteed.size());
    } finally {
      world.abandon();
      cluster.close();
    }
  }

  private boolean runUntil(BooleanSupplier condition) {
    long until = world.now() + RECOVERY_TIMEOUT_NANOS;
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
        .splitRegion(region.id(), region.epoch(), List.of(SPLIT_KEY));
  }

  /** Tracks PD's replication state after each step of the simulation. */
  private void trackState() {
    DRAutoSyncState current =
        placement.ensureLeader().cluster().replicationMode().status().getDrAutoSync().getState();
    if (current != state && current == DRAutoSyncState.SYNC) {
      acknowledged.forEach(guaranteed::addAll);
      caughtUp = true;
    }
    caughtUp &= current != DRAutoSyncState.SYNC_RECOVER;
    state = current;
    seenStates.add(current);
  }

  /** Starts a client that alternates between both regions, and writes each key once. */
  private void startWriter(int id) {
    List<String> clientKeys = new ArrayList<>();
    acknowledged.add(clientKeys);
    world.start(
        "writer-" + id,
        self -> {
          for (int i = 0; true; i++) {
            String key = (i % 2 == 0 ? "a" : "z") + id + "-" + i;
            while (!put(self, key)) {
              self.sleep(SimWorld.MILLI);
            }
            clientKeys.add(key);
            if (state == DRAutoSyncState.SYNC || state == DRAutoSyncState.ASYNC_WAIT) {
              guaranteed.add(key);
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
                world.now() + RECOVERY_TIMEOUT_NANOS,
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
                response -> response.hasRegionError() ? response.getRegionError() : null)
            .response()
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
        for (int i = primaryStores; i < cluster.size(); i++) {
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
    for (int i = 0; i < primaryStores; i++) {
      for (int j = primaryStores; j < cluster.size(); j++) {
        cluster.network().cutBoth(cluster.storeId(i), cluster.storeId(j));
      }
    }
  }

  private void transferLeader() {
    List<RegionInfo> regions = placement.regions();
    if (!regions.isEmpty()) {
      long to = cluster.storeId(random.nextInt(cluster.size()));
      RegionInfo region = regions.get(random.nextInt(regions.size()));
      placement.startAdminOperator(new AdminOperators.TransferLeader(region.id(), to));
    }
  }

  /** Loses the primary data center, often after cutting it off for its last seconds. */
  private void losePrimarySite() {
    if (random.nextBoolean()) {
      cutSites();
      transferLeader();
      world.run(world.now() + random.nextLong(MAX_PARTITION_NANOS));
    }
    world.abandon();
    for (int i = 0; i < cluster.size(); i++) {
      if (cluster.isUp(i) && (i < primaryStores || random.nextBoolean())) {
        cluster.crash(i);
      }
    }
    cluster.network().heal();
    startAll(primaryStores);
  }

  // Recovery and checks.

  private void recoverDrSite() {
    Set<Long> lost = new TreeSet<>();
    for (int i = 0; i < primaryStores; i++) {
      lost.add(cluster.storeId(i));
    }
    world.onStep(() -> {});
    world.run(world.now() + 2 * TIMEOUT_SECONDS * SimWorld.SECOND);
    var recovery = placement.ensureLeader().cluster().recovery();
    recovery.begin(lost, RECOVERY_TIMEOUT_NANOS / SimWorld.SECOND, false);
    require(runUntil(() -> !recovery.isRunning()), "the recovery does not end");
    require(
        runUntil(() ->
            placement.regions().stream()
                .noneMatch(region -> lost.contains(region.leaderStoreId()))),
        "regions of the second data center have no leader");
  }

  private void checkInvariants(DRAutoSyncState last) {
    List<String> violations = new ArrayList<>();
    for (List<String> writes : acknowledged) {
      world.start("reader", self -> read(self, writes, violations));
    }
    require(
        world.runToEnd(world.now() + RECOVERY_TIMEOUT_NANOS), "the final reads get no responses");
    require(violations.isEmpty(), "lost in state " + last + ": " + violations);
  }

  private void read(Fiber self, List<String> writes, List<String> violations) {
    String lastMissingKey = null;
    for (String key : writes) {
      boolean found = exists(self, key);
      if (!found && guaranteed.contains(key)) {
        violations.add(key);
      }
      if (found && lastMissingKey != null && caughtUp) {
        violations.add(lastMissingKey + ", but not " + key);
      }
      lastMissingKey = found ? lastMissingKey : key;
    }
  }

  private boolean exists(Fiber self, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    var result =
        world
            .call(
                self,
                bytes.toByteArray(),
                world.now() + RECOVERY_TIMEOUT_NANOS,
                true,
                (storage, context) ->
                    storage
                        .raw()
                        .get(RawGetRequest.newBuilder().setContext(context).setKey(bytes).build()),
                response -> response.hasRegionError() ? response.getRegionError() : null)
            .response();
    require(result != null, "no response for " + key);
    return result != null
        && Bytes.compare(result.getValue().toByteArray(), bytes.toByteArray()) == 0;
  }
}
