package io.rutile.verify.cluster;

import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.store.region.DataKeys;
import io.rutile.store.testing.SimCluster;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Corrupts SST files on a single store, so that every region keeps a healthy majority. A file spans
 * a random key range, regardless of regions, and its bad block spans part of that. Reads, the
 * consistency check or a scrub detect it; the production healer and PD's checkers repair it.
 */
final class SimCorruption {
  private final int store;
  private final SplittableRandom random;
  private final Probes probes;

  SimCorruption(int stores, SplittableRandom random, Probes probes) {
    this.store = random.nextInt(stores);
    this.random = random;
    this.probes = probes.declare(List.of("file corrupted", "corrupt replica reported"));
  }

  int store() {
    return store;
  }

  void corruptFile(SimCluster cluster) {
    if (cluster.isUp(store) && !cluster.store(store).quarantine().regionIds().isEmpty()) {
      probes.hit("corrupt replica reported");
    }
    int[] letters = random.ints(4, 'a', 'z' + 1).sorted().toArray();
    Cf cf = Cf.data()[random.nextInt(Cf.data().length)];
    cluster
        .data(store)
        .corruptFile(cf, range(letters[0], letters[3]), range(letters[1], letters[2]));
    probes.hit("file corrupted");
    if (cluster.isUp(store) && random.nextBoolean()) {
      cluster.store(store).scrubber().request();
    }
  }

  private static KeyRange range(int first, int last) {
    return new KeyRange(
        DataKeys.of(new byte[] {(byte) first}), DataKeys.of(new byte[] {(byte) (last + 1)}));
  }

  /**
   * Requests a scrub, and waits until all remaining corruption is repaired. Call after the faults
   * have stopped.
   */
  void awaitRepair(SimWorld world, long untilNanos) {
    SimCluster cluster = world.cluster;
    cluster.store(store).scrubber().request();
    while (!cluster.data(store).integrity().files().isEmpty()) {
      if (world.now() >= untilNanos) {
        throw new ClusterViolation(
            "corrupt files are not repaired: "
                + cluster.store(store).quarantine().causes()
                + ", regions "
                + cluster.store(store).quarantine().regionIds());
      }
      world.run(world.now() + SimWorld.SECOND);
    }
  }
}
