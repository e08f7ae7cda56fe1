package io.rutile.verify.cluster;

import io.rutile.base.clock.Timers;
import io.rutile.base.error.RutileException;
import io.rutile.meta.MetaKv;
import io.rutile.pd.core.ClusterException;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.server.identity.DiskGeneration;
import io.rutile.server.identity.PdKeys;
import io.rutile.store.StoreIdentityException;
import io.rutile.store.testing.SimCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Injects operational accidents between periods of {@link ClusterFaults}: the wall clock of a store
 * or of PD jumps, a store's disks revert to an earlier image, and {@linkplain SimCorruption files
 * are corrupted}.
 *
 * <p>Each store checks and advances its {@link DiskGeneration} as a real one does, against the
 * simulated PD, whose responses are sometimes lost. An old image must never start, and a store's
 * own disk must never be rejected.
 */
final class SimAccidents {
  private static final long FAULT_PERIOD_NANOS = 10 * SimWorld.SECOND;
  private static final List<Duration> CLOCK_JUMPS =
      List.of(Duration.ofSeconds(2), Duration.ofMinutes(2), Duration.ofDays(365));
  private static final long REPAIR_NANOS = 600 * SimWorld.SECOND;
  private static final int CORRUPTION_ONE_IN = 3;
  private static final int LOST_RESPONSE_ONE_IN = 10;

  private final SplittableRandom random;
  private final Probes probes;
  private final SimCorruption corruption;
  private final List<Disk> disks = new ArrayList<>();

  SimAccidents(int stores, SplittableRandom random, Probes probes) {
    this.random = random;
    this.corruption = new SimCorruption(stores, random.split(), probes);
    this.probes =
        probes.declare(
            List.of(
                "clock of PD jumped",
                "clock of a store jumped",
                "old image refused",
                "generation not recorded"));
    for (int i = 0; i < stores; i++) {
      disks.add(new Disk());
    }
  }

  /** Injects faults and accidents until the deadline. */
  void run(SimWorld world, ClusterFaults injector, long untilNanos) {
    SimCluster cluster = world.cluster;
    while (world.now() < untilNanos) {
      int store = random.nextInt(cluster.size());
      SimCluster.Image image = cluster.image(store);
      long generation = disks.get(store).generation;
      jumpClock(world);
      if (random.nextInt(CORRUPTION_ONE_IN) == 0) {
        corruption.corruptFile(cluster);
      }
      injector.run(Math.min(untilNanos, world.now() + random.nextLong(2 * FAULT_PERIOD_NANOS)));
      // The disk may be one generation ahead of PD, so a more recent image may go undetected.
      if (disks.get(store).generation > generation + 1) {
        rollBack(cluster, store, image, generation);
      }
    }
    corruption.awaitRepair(world, world.now() + REPAIR_NANOS);
  }

  private void jumpClock(SimWorld world) {
    long millis = CLOCK_JUMPS.get(random.nextInt(CLOCK_JUMPS.size())).toMillis();
    long offset = random.nextInt(3) == 0 ? 0 : random.nextBoolean() ? millis : -millis;
    if (random.nextBoolean()) {
      probes.hit("clock of PD jumped");
      world.placement.setClockOffset(offset);
    } else {
      probes.hit("clock of a store jumped");
      world.cluster.setClockOffset(random.nextInt(world.cluster.size()), offset);
    }
  }

  private void rollBack(SimCluster cluster, int store, SimCluster.Image image, long generation) {
    Disk disk = disks.get(store);
    cluster.crash(store);
    SimCluster.Image currentImage = cluster.image(store);
    long currentGeneration = disk.generation;
    cluster.replaceDisks(store, image);
    disk.generation = generation;
    try {
      cluster.start(store);
      throw new ClusterViolation("store " + disk.storeId + " started from an old image");
    } catch (StoreIdentityException e) {
      probes.hit("old image refused");
    }
    cluster.replaceDisks(store, currentImage);
    disk.generation = currentGeneration;
    cluster.start(store);
  }

  /** Called at each start of a store, before its peers are loaded. */
  SimTxnLayer.Extension onStart(int index, SimPlacement placement) {
    Disk disk = disks.get(index);
    Incarnation checked = disk.storeId == 0 ? null : new Incarnation(disk, placement);
    return new SimTxnLayer.Extension() {
      @Override
      public void onOpened(SimTxnLayer.Dependencies dependencies) {
        disk.storeId = dependencies.store().storeId();
        (checked == null ? new Incarnation(disk, placement) : checked)
            .scheduleAdvance(dependencies.timers());
      }
    };
  }

  private static final class Disk implements DiskGeneration.Disk {
    long storeId;
    long generation;

    @Override
    public OptionalLong read() {
      return generation == 0 ? OptionalLong.empty() : OptionalLong.of(generation);
    }

    @Override
    public void write(long next) {
      generation = next;
    }
  }

  /**
   * One incarnation of a store. Its startup waits for a PD leader; later calls fail while there is
   * none.
   */
  private final class Incarnation implements PdKeys {
    private final SimPlacement placement;
    private final DiskGeneration generation;
    private boolean started;

    Incarnation(Disk disk, SimPlacement placement) {
      this.placement = placement;
      var run = new DiskGeneration.Run(disk.storeId, random.nextLong(), "sim-" + disk.storeId);
      generation = new DiskGeneration(run, disk, this, placement.clock());
      try {
        generation.check(false);
        generation.advance(true);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      started = true;
    }

    void scheduleAdvance(Timers timers) {
      timers.after(
          DiskGeneration.INTERVAL.toNanos(),
          () -> {
            try {
              generation.advance(true);
            } catch (IOException | StoreIdentityException e) {
              throw new ClusterViolation("a store was mistaken for a clone: " + e.getMessage());
            } catch (RutileException e) {
              probes.hit("generation not recorded");
            }
            scheduleAdvance(timers);
          });
    }

    private MetaKv meta() {
      return (started ? placement.currentLeader() : placement.ensureLeader()).meta();
    }

    @Override
    public @Nullable String get(String key) {
      return meta().getString(key);
    }

    @Override
    public boolean compareAndSet(String key, @Nullable String expected, String value) {
      TxnRequest write =
          TxnRequest.newBuilder()
              .addCompare(
                  expected == null ? MetaKv.absent(key) : MetaKv.equalTo(key, bytes(expected)))
              .addSuccess(MetaKv.putOp(key, bytes(value)))
              .build();
      boolean done = meta().commit(write);
      if (started && random.nextInt(LOST_RESPONSE_ONE_IN) == 0) {
        throw ClusterException.unknown("the response was lost");
      }
      return done;
    }

    private static byte[] bytes(String text) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
  }
}
