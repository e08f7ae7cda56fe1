package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.recovery.RecoveryException;
import io.rutile.pd.recovery.RecoveryOutput;
import io.rutile.pd.recovery.UnsafeRecovery;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.region.ApplyStates;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.Remnants;
import io.rutile.store.testing.SimCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the permanent loss of some of three to five stores, at a random point of a split, merge
 * or replica move, while other stores are down or lagging. PD keeps scheduling for a while. Then an
 * administrator runs unsafe recovery, and runs it again if PD's leader changes, while surviving
 * stores crash. Snapshots may arrive a minute late, and one survivor may have a corrupt file or an
 * almost full disk.
 *
 * <p>Afterwards the cluster must have every key that a survivor's readable peer had at the time of
 * the loss, and every write acknowledged since. If only one store was lost and no row is corrupt,
 * it must have all acknowledged writes. No deleted key may reappear next to a write that followed
 * its deletion. Once new stores have joined, all regions must be fully replicated, and all remnants
 * (data of removed peers) deleted.
 */
public final class MajorityLossSim {
  /** Probes that take a few dozen runs to hit. */
  public static final List<String> PROBES =
      List.of(
          "lost during a merge",
          "remnant before recovery",
          "recovery interrupted",
          "uninitialized peer before recovery",
          "copy checked",
          "only copy corrupt",
          "survivor asked for a rebuild");

  /** These probes are counted, but are too rare to be required within a few hundred runs. */
  private static final List<String> RARE_PROBES =
      List.of("corrupt copy passed over", "member of a working region stopped");

  private static final long SECOND = SimWorld.SECOND;
  private static final long RECOVERY_TIMEOUT_NANOS = 900 * SECOND;
  private static final long TIMEOUT_SECONDS = 300;
  private static final long MAX_WRITE_GAP_NANOS = 300 * SimWorld.MILLI;
  private static final List<String> LIVENESS_TIMEOUTS = List.of("0s", "0s", "1s", "5s", "5s", "5s");

  private final SplittableRandom random;
  private final Probes probes = new Probes().declare(PROBES).declare(RARE_PROBES);
  private final SimWorld world;
  private final SimCluster cluster;
  private final ClusterFaults injector;
  private final ClusterChecker checker;
  private final List<Integer> lostStores = new ArrayList<>();
  private final Set<String> acknowledged = new TreeSet<>();
  private final Set<String> requiredKeys = new TreeSet<>();
  private final KeyWriter writer;
  private @Nullable CorruptSurvivor corruptSurvivor;
  private long nextWriteNanos;

  private MajorityLossSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    int stores = 3 + random.nextInt(3);
    SimGc gc = new SimGc(random.split(), probes);
    SimLayers layers =
        new SimLayers(
            stores,
            ClusterSim.placementConfig(random.nextBoolean()),
            directory,
            gc,
            random.split(),
            probes,
            (_, _) -> SimTxnLayer.Extension.NONE);
    var config =
        ClusterSim.config(random.nextBoolean(), random.nextInt(2), false)
            .with("raftstore.consistency-check-interval", "0s");
    config =
        config.with(
            "raftstore.store-liveness-timeout",
            LIVENESS_TIMEOUTS.get(random.nextInt(LIVENESS_TIMEOUTS.size())));
    cluster = new SimCluster(random.nextLong(), stores, 0, config, directory, layers, layers);
    cluster.skipIdleStores();
    world =
        new SimWorld(cluster, layers.placement(), layers.txnLayers(), random.split(), 0, probes);
    injector = new ClusterFaults(world, random.split(), UnaryOperator.identity());
    checker = new ClusterChecker(cluster, world.placement, gc, APIVersion.V1);
    writer = new KeyWriter(world, layers.txnLayers(), random.split());
    world.onStep(checker::checkStep);
  }

  /**
   * Runs a seed, and returns its probes.
   *
   * @throws ClusterViolation if an invariant is violated
   */
  public static Probes run(long seed) {
    return ClusterSim.runInTempDirectory(
        seed, directory -> new MajorityLossSim(seed, directory).simulate());
  }

  private Probes simulate() {
    try {
      require(
          injector.runUntilReplicated(world.now() + RECOVERY_TIMEOUT_NANOS),
          "initial replication timed out");
      churn();
      loseStores();
      recover();
      runForRandomTime(20 * SECOND);
      nextWriteNanos = Long.MAX_VALUE;
      cluster.network().heal();
      survivors().forEach(store -> cluster.disk(store).setUsage(DiskSpace.Usage.NORMAL));
      replaceLostStores();
      checkInvariants();
      return probes;
    } finally {
      world.abandon();
      cluster.close();
    }
  }

  /**
   * Splits, merges and moves regions while one store at a time is down, and returns in the middle
   * of a change.
   */
  private void churn() {
    int downStore = random.nextInt(cluster.size());
    int delaySnapshotsRound = random.nextInt(16);
    for (int round = 5 + random.nextInt(40); round > 0; round--) {
      if (random.nextInt(8) == 0) {
        if (cluster.isUp(downStore)) {
          injector.crash(downStore);
        } else {
          cluster.start(downStore);
          downStore = random.nextInt(cluster.size());
        }
      }
      if (round == delaySnapshotsRound) {
        cluster.network().delaySnapshots(60 * SECOND);
      }
      injector.changeTopology();
      runForRandomTime(4 * SECOND);
    }
    for (int i = 0; i < cluster.size(); i++) {
      Io io = random.nextBoolean() ? Io.DATA : Io.LOG;
      cluster.latency(i).set(io, random.nextLong(1L << random.nextInt(20, 29)));
    }
    for (int i = random.nextInt(1, 6); i > 0; i--) {
      injector.changeTopology();
    }
    if (random.nextInt(3) == 0) {
      beginMerges();
    }
    runForRandomTime(1L << random.nextInt(22, 32));
  }

  /**
   * Requests merges, and runs until a store has applied a PrepareMerge or five seconds have passed.
   */
  private void beginMerges() {
    List<RegionInfo> regions = world.placement.regions();
    for (int i = 1; i < regions.size(); i++) {
      int side = random.nextInt(2);
      world.placement.startAdminOperator(
          new AdminOperators.Merge(regions.get(i - side).id(), regions.get(i - 1 + side).id()));
    }
    long deadline = world.now() + 5 * SECOND;
    while (world.now() < deadline
        && IntStream.range(0, cluster.size()).noneMatch(this::isMerging)) {
      runForRandomTime(50 * SimWorld.MILLI);
    }
  }

  private boolean isMerging(int store) {
    return LocalRecords.regionStates(cluster.engine(store)).stream()
        .anyMatch(state -> state.getState() == PeerState.Merging);
  }

  private void loseStores() {
    List<Integer> shuffledStores =
        new ArrayList<>(IntStream.range(0, cluster.size()).boxed().toList());
    Collections.shuffle(shuffledStores, random);
    int count = random.nextInt(8) == 0 ? 1 : random.nextInt(2, cluster.size());
    lostStores.addAll(shuffledStores.subList(0, count));
    lostStores.forEach(injector::crash);
    if (random.nextInt(5) < 2) {
      int store = shuffledStores.getLast();
      corruptSurvivor =
          new CorruptSurvivor(
              world,
              store,
              keys(cluster.engine(store), Region.getDefaultInstance()),
              random.split());
    }
    for (int store : survivors()) {
      recordSurvivingKeys(store);
      cluster.latency(store).heal();
      if (random.nextInt(3) == 0) {
        injector.crash(store);
      }
    }
    if (random.nextBoolean()) {
      world.placement.loseLeader(SECOND);
    }
    runForRandomTime(5 * SECOND);
    survivors().stream().filter(store -> !cluster.isUp(store)).forEach(cluster::start);
    if (corruptSurvivor != null) {
      corruptSurvivor.corruptFile();
    }
    if (random.nextInt(6) == 0) {
      cluster.disk(shuffledStores.get(count)).setUsage(DiskSpace.Usage.ALMOST_FULL);
    }
    runForRandomTime(60 * SECOND);
  }

  /**
   * Records the keys that a survivor's peers hold, which must survive the recovery. Rows that a
   * power cut removes from the engine count too, if the Raft log has them.
   */
  private void recordSurvivingKeys(int store) {
    KvEngine engine = cluster.engine(store);
    for (RegionLocalState state : LocalRecords.regionStates(engine)) {
      if (state.getState() == PeerState.Merging) {
        probes.hit("lost during a merge");
      }
      if (state.getState() == PeerState.Normal || state.getState() == PeerState.Merging) {
        Region region = state.getRegion();
        RaftApplyState applied =
            Objects.requireNonNull(LocalRecords.applyState(engine, region.getId()));
        if (ApplyStates.durableIndex(applied) == applied.getAppliedIndex()
            && (corruptSurvivor == null || !corruptSurvivor.isCorruptIn(store, region))) {
          requiredKeys.addAll(keys(engine, region));
        }
      }
    }
  }

  private void recover() {
    Set<Long> ids = lostStores.stream().map(cluster::storeId).collect(Collectors.toSet());
    await(() -> tryBeginRecovery(ids), () -> "the recovery does not begin");
    if (survivors().stream().anyMatch(this::hasRemnants)) {
      probes.hit("remnant before recovery");
    }
    if (survivors().stream().anyMatch(this::hasUninitializedPeer)) {
      probes.hit("uninitialized peer before recovery");
    }
    if (random.nextInt(3) == 0) {
      runForRandomTime(40 * SECOND);
      int store = survivors().get(random.nextInt(survivors().size()));
      injector.crash(store);
      cluster.start(store);
    }
    if (random.nextInt(3) == 0) {
      runForRandomTime(40 * SECOND);
      if (recovery().isRunning()) {
        probes.hit("recovery interrupted");
        world.placement.loseLeader(SECOND);
        runForRandomTime(30 * SECOND);
        await(() -> tryBeginRecovery(ids), () -> "the recovery does not begin again");
      }
    }
    await(() -> !recovery().isRunning(), () -> "the recovery does not end");
    while (recovery().show().getLast().info().contains("older copies would replace")) {
      require(
          corruptSurvivor != null && corruptSurvivor.losesARow(),
          "an intact copy was reported as corrupt");
      require(tryBeginRecovery(ids), "the recovery does not begin after its warning");
      await(() -> !recovery().isRunning(), () -> "the recovery does not end");
    }
    List<RecoveryOutput> output = recovery().show();
    require(output.getLast().info().equals("Unsafe recovery finished"), output.toString());
    if (output.toString().contains("check copies")) {
      probes.hit("copy checked");
    }
    if (output.toString().contains("is corrupt")) {
      probes.hit("corrupt copy passed over");
    }
    if (world.placement.regions().stream().anyMatch(this::hasStoppedMember)) {
      probes.hit("member of a working region stopped");
    }
    if (corruptSurvivor != null) {
      corruptSurvivor.afterRecovery(survivors());
    }
  }

  private boolean hasStoppedMember(RegionInfo region) {
    return cluster.hasPeer(cluster.indexOf(region.leaderStoreId()), region.id())
        && survivors().stream()
            .anyMatch(store ->
                region.peerOnStore(cluster.storeId(store)) != null
                    && cluster.engine(store).get(Cf.RAFT, LocalKeys.stoppedByRecovery(region.id()))
                        != null);
  }

  private boolean hasUninitializedPeer(int store) {
    return world.placement.reportedRegionIds().stream()
        .anyMatch(id -> cluster.hasPeer(store, id) && cluster.store(store).region(id).isEmpty());
  }

  private UnsafeRecovery recovery() {
    return world.placement.ensureLeader().cluster().recovery();
  }

  private boolean tryBeginRecovery(Set<Long> ids) {
    try {
      recovery().begin(ids, TIMEOUT_SECONDS, false);
      return true;
    } catch (RecoveryException e) {
      return false;
    }
  }

  private void replaceLostStores() {
    for (int store : lostStores) {
      cluster.wipe(store);
      cluster.start(store);
    }
    await(
        () -> corruptSurvivor == null || corruptSurvivor.isRepaired(),
        () -> "the corrupt file is not repaired: " + injector.describeState());
    await(
        () ->
            world.clients.isEmpty()
                && injector.runUntilReplicated(world.now())
                && world.placement.regions().stream().allMatch(this::isOnLiveStores)
                && world.placement.regions().stream().allMatch(this::isServing)
                && checker.replicasEqual(),
        () ->
            "regions do not become fully replicated: "
                + injector.describeState()
                + checker.firstDifference());
  }

  /**
   * Whether the region's leader is serving. Until then, just after a leader's crash, an
   * acknowledged write may be only in the Raft logs.
   */
  private boolean isServing(RegionInfo region) {
    var state =
        cluster.store(cluster.indexOf(region.leaderStoreId())).readProgress().state(region.id());
    return state != null && state.leader();
  }

  private boolean isOnLiveStores(RegionInfo region) {
    return region.peers().stream()
        .allMatch(peer -> cluster.storeId(cluster.indexOf(peer.getStoreId())) == peer.getStoreId());
  }

  private void checkInvariants() {
    checker.checkKeySpaceCoverage();
    Set<String> present = new TreeSet<>();
    for (RegionInfo region : world.placement.regions()) {
      present.addAll(keys(cluster.engine(cluster.indexOf(region.leaderStoreId())), region.meta()));
    }
    if (lostStores.size() == 1 && (corruptSurvivor == null || !corruptSurvivor.losesARow())) {
      requiredKeys.addAll(acknowledged);
    }
    writer.check(requiredKeys, present);
    await(
        () -> IntStream.range(0, cluster.size()).noneMatch(this::hasRemnants),
        () -> "remnants are never deleted");
  }

  private boolean hasRemnants(int store) {
    return !Remnants.scanFrom(cluster.engine(store), Bytes.EMPTY, 1).isEmpty();
  }

  private static List<String> keys(KvEngine engine, Region region) {
    List<String> keys = new ArrayList<>();
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    try (EngineIterator iterator = engine.iterator(Cf.DEFAULT, start, end, ReadOptions.DEFAULT)) {
      for (iterator.seekToFirst(); iterator.valid(); iterator.next()) {
        keys.add(new String(DataKeys.origin(iterator.key()), StandardCharsets.UTF_8));
      }
    }
    return keys;
  }

  private List<Integer> survivors() {
    return IntStream.range(0, cluster.size()).filter(i -> !lostStores.contains(i)).boxed().toList();
  }

  private void runForRandomTime(long maxNanos) {
    runFor(random.nextLong(maxNanos));
  }

  private void runFor(long nanos) {
    long end = world.now() + nanos;
    while (world.now() < end) {
      if (world.now() >= nextWriteNanos) {
        writer.send(lostStores.isEmpty() ? acknowledged : requiredKeys);
        nextWriteNanos = world.now() + random.nextLong(MAX_WRITE_GAP_NANOS);
      }
      world.run(Math.min(end, nextWriteNanos));
      if (corruptSurvivor != null) {
        corruptSurvivor.handleRebuildRequest();
      }
    }
  }

  private void await(BooleanSupplier condition, Supplier<String> failureMessage) {
    long deadline = world.now() + RECOVERY_TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      if (world.now() >= deadline) {
        throw new ClusterViolation(failureMessage.get());
      }
      runFor(SECOND);
    }
  }
}
