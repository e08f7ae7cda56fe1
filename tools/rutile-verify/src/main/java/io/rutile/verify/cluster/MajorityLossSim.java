package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.recovery.RecoveryException;
import io.rutile.pd.recovery.RecoveryOutput;
import io.rutile.pd.recovery.UnsafeRecovery;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.region.ApplyStates;
import io.rutile.store.region.DataKeys;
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

/**
 * A cluster of three to five stores loses some of them for good, at a random instant of a split,
 * merge or move and while others are down or lagging. PD keeps scheduling for a while. Then an
 * operator runs unsafe recovery, again if PD's leader changes, while survivors crash.
 *
 * <p>Afterwards the cluster must have every key that a survivor's peer had at the loss, and every
 * write acknowledged since. If only one store was lost, it must have all acknowledged writes. No
 * deleted key may be back beside a write that followed its deletion. With new stores, all regions
 * must become whole and all remnants go.
 */
public final class MajorityLossSim {
  /** Places that take some dozens of runs to reach. */
  public static final List<String> PROBES =
      List.of("lost during a merge", "remnant before recovery", "recovery interrupted");

  private static final long SECOND = SimWorld.SECOND;
  private static final long CALM_NANOS = 900 * SECOND;
  private static final long TIMEOUT_SECONDS = 300;
  private static final int WRITERS = 3;

  /** Ends a key that is written after the key without it was deleted. */
  private static final String DELETED = "~";

  private final SplittableRandom random;
  private final Probes probes = new Probes().declare(PROBES);
  private final SimWorld world;
  private final SimCluster cluster;
  private final ClusterTrouble trouble;
  private final ClusterChecker checker;
  private final List<Integer> lost = new ArrayList<>();
  private final Set<String> acknowledged = new TreeSet<>();
  private final Set<String> maybeDeleted = new TreeSet<>();
  private final Set<String> owed = new TreeSet<>();
  private boolean writing = true;

  private MajorityLossSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    int stores = 3 + random.nextInt(3);
    SimGarbage garbage = new SimGarbage(random.split(), probes);
    SimLayers layers =
        new SimLayers(
            stores,
            ClusterSim.placementConfig(random.nextBoolean()),
            directory,
            garbage,
            random.split(),
            probes,
            (_, _) -> SimUpper.Extension.NONE);
    var config =
        ClusterSim.config(random.nextBoolean(), random.nextInt(2), false)
            .with("raftstore.consistency-check-interval", "0s");
    if (random.nextInt(3) == 0) {
      config = config.with("raftstore.store-liveness-timeout", "0s");
    }
    cluster = new SimCluster(random.nextLong(), stores, 0, config, directory, layers, layers);
    world = new SimWorld(cluster, layers.placement(), layers.uppers(), random.split(), 0, probes);
    trouble = new ClusterTrouble(world, random.split(), UnaryOperator.identity());
    checker = new ClusterChecker(cluster, world.placement, garbage);
    world.onStep(checker::everyStep);
  }

  /**
   * @throws ClusterViolation when a promise was broken
   */
  public static Probes run(long seed) {
    return ClusterSim.inDirectory(seed, directory -> new MajorityLossSim(seed, directory).live());
  }

  private Probes live() {
    try {
      require(trouble.runUntilWhole(world.now() + CALM_NANOS), "the cluster is never founded");
      for (int i = 0; i < WRITERS; i++) {
        startWriter(i, random.split());
      }
      churn();
      lose();
      recover();
      writing = false;
      refill();
      judge();
      return probes;
    } finally {
      world.abandon();
      cluster.close();
    }
  }

  private void startWriter(int id, SplittableRandom own) {
    world.start(
        "writer-" + id,
        self -> {
          List<String> written = new ArrayList<>();
          for (int i = 0; writing; i++) {
            String key = (char) ('a' + own.nextInt(26)) + "-" + id + "-" + i + ".";
            if (own.nextInt(4) == 0 && !written.isEmpty()) {
              String old = written.remove(own.nextInt(written.size()));
              if (delete(self, old)) {
                put(self, old + DELETED);
              }
            } else if (put(self, key)) {
              written.add(key);
            }
            self.sleep(own.nextLong(600 * SimWorld.MILLI));
          }
        });
  }

  private boolean put(Fiber self, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    RawPutRequest.Builder request = RawPutRequest.newBuilder().setKey(bytes).setValue(bytes);
    boolean afterLoss = !lost.isEmpty();
    var answer =
        world
            .call(
                self,
                bytes.toByteArray(),
                world.now() + SECOND,
                false,
                (storage, context) -> storage.raw().put(request.setContext(context).build()),
                response -> response.hasRegionError() ? response.getRegionError() : null)
            .answer();
    boolean done = answer != null && answer.getError().isEmpty();
    if (done) {
      (afterLoss ? owed : acknowledged).add(key);
    }
    return done;
  }

  private boolean delete(Fiber self, String key) {
    maybeDeleted.add(key);
    ByteString bytes = ByteString.copyFromUtf8(key);
    RawDeleteRequest.Builder request = RawDeleteRequest.newBuilder().setKey(bytes);
    var answer =
        world
            .call(
                self,
                bytes.toByteArray(),
                world.now() + SECOND,
                false,
                (storage, context) -> storage.raw().delete(request.setContext(context).build()),
                response -> response.hasRegionError() ? response.getRegionError() : null)
            .answer();
    return answer != null && answer.getError().isEmpty();
  }

  /** Reshapes regions while one store at a time is away, and ends in the middle of a change. */
  private void churn() {
    int away = random.nextInt(cluster.size());
    for (int round = 5 + random.nextInt(40); round > 0; round--) {
      if (random.nextInt(8) == 0) {
        if (cluster.isUp(away)) {
          trouble.crash(away);
        } else {
          cluster.start(away);
          away = random.nextInt(cluster.size());
        }
      }
      trouble.reshape();
      pause(4 * SECOND);
    }
    for (int i = 0; i < cluster.size(); i++) {
      Io io = random.nextBoolean() ? Io.DATA : Io.LOG;
      cluster.latency(i).set(io, random.nextLong(1L << random.nextInt(20, 29)));
    }
    for (int i = random.nextInt(1, 6); i > 0; i--) {
      trouble.reshape();
    }
    pause(1L << random.nextInt(22, 32));
  }

  private void lose() {
    List<Integer> order = new ArrayList<>(IntStream.range(0, cluster.size()).boxed().toList());
    Collections.shuffle(order, random);
    int count = random.nextInt(8) == 0 ? 1 : random.nextInt(2, cluster.size());
    lost.addAll(order.subList(0, count));
    lost.forEach(trouble::crash);
    for (int store : survivors()) {
      noteCopies(cluster.engine(store));
      cluster.latency(store).heal();
      if (random.nextInt(3) == 0) {
        trouble.crash(store);
      }
    }
    if (random.nextBoolean()) {
      world.placement.loseLeader(SECOND);
    }
    pause(5 * SECOND);
    survivors().stream().filter(store -> !cluster.isUp(store)).forEach(cluster::start);
    pause(60 * SECOND);
  }

  /** Rows that a power cut takes from the engine count too, if the Raft log has them. */
  private void noteCopies(KvEngine engine) {
    for (RegionLocalState state : LocalRecords.regionStates(engine)) {
      if (state.getState() == PeerState.Merging) {
        probes.hit("lost during a merge");
      }
      if (state.getState() == PeerState.Normal || state.getState() == PeerState.Merging) {
        Region region = state.getRegion();
        RaftApplyState applied =
            Objects.requireNonNull(LocalRecords.applyState(engine, region.getId()));
        if (ApplyStates.durableIndex(applied) == applied.getAppliedIndex()) {
          owed.addAll(keys(engine, region));
        }
      }
    }
  }

  private void recover() {
    Set<Long> ids = lost.stream().map(cluster::storeId).collect(Collectors.toSet());
    await(() -> begin(ids), () -> "the recovery does not begin");
    if (survivors().stream().anyMatch(this::hasRemnants)) {
      probes.hit("remnant before recovery");
    }
    if (random.nextInt(3) == 0) {
      pause(40 * SECOND);
      int store = survivors().get(random.nextInt(survivors().size()));
      trouble.crash(store);
      cluster.start(store);
    }
    if (random.nextInt(3) == 0) {
      pause(40 * SECOND);
      if (recovery().isRunning()) {
        probes.hit("recovery interrupted");
        world.placement.loseLeader(SECOND);
        pause(30 * SECOND);
        await(() -> begin(ids), () -> "the recovery does not begin again");
      }
    }
    await(() -> !recovery().isRunning(), () -> "the recovery does not end");
    List<RecoveryOutput> shown = recovery().show();
    require(shown.getLast().info().equals("Unsafe recovery finished"), shown.toString());
  }

  private UnsafeRecovery recovery() {
    return world.placement.lead().cluster().recovery();
  }

  private boolean begin(Set<Long> ids) {
    try {
      recovery().begin(ids, TIMEOUT_SECONDS, false);
      return true;
    } catch (RecoveryException stillConnected) {
      return false;
    }
  }

  private void refill() {
    for (int store : lost) {
      cluster.wipe(store);
      cluster.start(store);
    }
    await(
        () ->
            world.clients.isEmpty()
                && trouble.runUntilWhole(world.now())
                && world.placement.regions().stream().allMatch(this::isOnLiveStores)
                && checker.replicasEqual(),
        () -> "regions do not become whole: " + trouble.unsettled() + checker.firstDifference());
  }

  private boolean isOnLiveStores(RegionInfo region) {
    return region.peers().stream()
        .allMatch(peer -> cluster.storeId(cluster.indexOf(peer.getStoreId())) == peer.getStoreId());
  }

  private void judge() {
    checker.checkTiling();
    Set<String> present = new TreeSet<>();
    for (RegionInfo region : world.placement.regions()) {
      present.addAll(keys(cluster.engine(cluster.indexOf(region.leaderStoreId())), region.meta()));
    }
    if (lost.size() == 1) {
      owed.addAll(acknowledged);
    }
    owed.removeAll(maybeDeleted);
    owed.removeAll(present);
    require(owed.isEmpty(), "keys are lost: " + owed);
    for (String key : maybeDeleted) {
      require(!present.contains(key) || !present.contains(key + DELETED), key + " has reappeared");
    }
    await(
        () -> IntStream.range(0, cluster.size()).noneMatch(this::hasRemnants),
        () -> "remnants are never deleted");
  }

  private boolean hasRemnants(int store) {
    return !Remnants.from(cluster.engine(store), Bytes.EMPTY, 1).isEmpty();
  }

  private static List<String> keys(KvEngine engine, Region region) {
    List<String> keys = new ArrayList<>();
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    try (EngineIterator it = engine.iterator(Cf.DEFAULT, start, end, ReadOptions.DEFAULT)) {
      for (it.seekToFirst(); it.valid(); it.next()) {
        keys.add(new String(DataKeys.origin(it.key()), StandardCharsets.UTF_8));
      }
    }
    return keys;
  }

  private List<Integer> survivors() {
    return IntStream.range(0, cluster.size()).filter(i -> !lost.contains(i)).boxed().toList();
  }

  private void pause(long maxNanos) {
    world.run(world.now() + random.nextLong(maxNanos));
  }

  private void await(BooleanSupplier condition, Supplier<String> otherwise) {
    long deadline = world.now() + CALM_NANOS;
    while (!condition.getAsBoolean()) {
      if (world.now() >= deadline) {
        throw new ClusterViolation(otherwise.get());
      }
      world.run(world.now() + SECOND);
    }
  }
}
