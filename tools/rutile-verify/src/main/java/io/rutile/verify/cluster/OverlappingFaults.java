package io.rutile.verify.cluster;

import io.rutile.pd.core.RegionInfo;
import io.rutile.store.RegionStatus;
import io.rutile.store.testing.SimCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Faults that last long enough to overlap with each other and with their repairs. Stores stay down
 * until PD has replaced their peers and then return, stores are rebuilt, files are corrupted, and
 * regions split, merge and move. Only one store at a time loses data, so everything can be
 * repaired.
 */
final class OverlappingFaults {
  static final List<String> PROBES =
      List.of(
          "rebuild beside a dead store", "corruption beside a dead store", "removed peer returned");

  private static final int MAX_DOWN_STORES = 2;
  private static final long MAX_SHORT_PAUSE_NANOS = 8 * SimWorld.SECOND;
  private static final long MAX_LONG_PAUSE_NANOS = 2 * AvailabilityChecker.MAX_OUTAGE_NANOS;
  private static final long REPAIR_NANOS = 600 * SimWorld.SECOND;

  private final SimWorld world;
  private final SimCluster cluster;
  private final ClusterFaults injector;
  private final SplittableRandom random;
  private final AvailabilityChecker availability;
  private final SimCorruption corruption;
  private final List<Integer> downStores = new ArrayList<>();
  private @Nullable SimRebuild rebuild;

  OverlappingFaults(SimWorld world, ClusterFaults injector, SplittableRandom random) {
    this.world = world;
    this.cluster = world.cluster;
    this.injector = injector;
    this.random = random;
    this.availability = new AvailabilityChecker(world);
    this.corruption = new SimCorruption(cluster.size(), random.split(), world.probes);
    world.probes.declare(PROBES).declare(SimRebuild.PROBES);
  }

  /** Injects faults until the deadline, then starts all stores and awaits the repairs. */
  void run(long untilNanos) {
    availability.start(untilNanos);
    while (world.now() < untilNanos) {
      int store = random.nextInt(cluster.size());
      switch (random.nextInt(6)) {
        case 0, 1 -> crash(store);
        case 2 -> restartOldest();
        case 3, 4 -> rebuild(store);
        default -> corrupt();
      }
      if (random.nextBoolean()) {
        injector.changeTopology();
      }
      long pause =
          random.nextLong(random.nextInt(4) == 0 ? MAX_LONG_PAUSE_NANOS : MAX_SHORT_PAUSE_NANOS);
      world.run(Math.min(untilNanos, world.now() + pause));
    }
    while (!downStores.isEmpty()) {
      restartOldest();
    }
    long deadline = world.now() + REPAIR_NANOS;
    while (isRebuilding()) {
      if (world.now() >= deadline) {
        throw new ClusterViolation("a rebuild does not finish: " + injector.describeState());
      }
      world.run(world.now() + SimWorld.SECOND);
    }
    corruption.awaitRepair(world, deadline);
  }

  private void crash(int store) {
    if (cluster.isUp(store)) {
      availability.beforeCrash();
      injector.crash(store);
      downStores.add(store);
      if (downStores.size() > MAX_DOWN_STORES
          || (downStores.size() == MAX_DOWN_STORES && random.nextBoolean())) {
        restartOldest();
      }
    }
  }

  private void restartOldest() {
    if (downStores.isEmpty()) {
      return;
    }
    int store = downStores.removeFirst();
    cluster.start(store);
    long id = cluster.storeId(store);
    if (world.placement.regions().stream()
        .anyMatch(
            region -> region.peerOnStore(id) == null && cluster.hasPeer(store, region.id()))) {
      world.probes.hit("removed peer returned");
    }
  }

  private void rebuild(int store) {
    if (cluster.isUp(store) && mayLoseData(store)) {
      if (!downStores.isEmpty()) {
        world.probes.hit("rebuild beside a dead store");
      }
      availability.beforeCrash();
      injector.crash(store);
      rebuild = new SimRebuild(world, store);
    }
  }

  private void corrupt() {
    if (cluster.isUp(corruption.store()) && mayLoseData(corruption.store())) {
      if (!downStores.isEmpty()) {
        world.probes.hit("corruption beside a dead store");
      }
      corruption.corruptFile(cluster);
    }
  }

  private boolean isRebuilding() {
    return rebuild != null && !rebuild.isDone();
  }

  /**
   * Whether the store may lose data now: earlier losses must be repaired, and every region must
   * have a majority on the other stores.
   */
  private boolean mayLoseData(int store) {
    return !isRebuilding()
        && (store == corruption.store()
            || cluster.data(corruption.store()).integrity().files().isEmpty())
        && Stream.concat(
                cluster.store(store).regions().stream().map(RegionStatus::region),
                world.placement.regions().stream().map(RegionInfo::meta))
            .allMatch(region -> availability.hasQuorum(region, other -> other != store));
  }
}
