package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.pd.recovery.RecoveryException;
import io.rutile.pd.recovery.RecoveryOutput;
import io.rutile.pd.recovery.UnsafeRecovery;
import io.rutile.store.testing.SimCluster;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/** Permanently loses all but one or two stores, and runs unsafe recovery. */
final class StoreLoss {
  private static final long TIMEOUT_SECONDS = 300;

  private final MovementCluster cluster;
  private final SimWorld world;

  StoreLoss(MovementCluster cluster) {
    this.cluster = cluster;
    this.world = cluster.world;
  }

  /**
   * Crashes the stores permanently and runs unsafe recovery. The history must be complete.
   *
   * @param survivor the index of a surviving store, which may be down and so lack the latest writes
   */
  void loseAndRecover(int survivor, SplittableRandom random) {
    SimCluster stores = world.cluster;

    int second = random.nextBoolean() ? survivor : (survivor + 1) % stores.size();
    Set<Long> lost = new TreeSet<>();
    for (int i = 0; i < stores.size(); i++) {
      if (i != survivor && i != second) {
        lost.add(stores.storeId(i));
        cluster.injector.crash(i);
      }
    }
    if (!stores.isUp(survivor)) {
      stores.start(survivor);
    }
    cluster.runUntil(() -> tryBeginRecovery(lost), () -> "unsafe recovery does not begin");
    cluster.runUntil(() -> !recovery().isRunning(), () -> "unsafe recovery does not end");
    List<RecoveryOutput> output = recovery().show();
    require(output.getLast().info().equals("Unsafe recovery finished"), output.toString());
  }

  private UnsafeRecovery recovery() {
    return world.placement.ensureLeader().cluster().recovery();
  }

  private boolean tryBeginRecovery(Set<Long> lost) {
    try {
      recovery().begin(lost, TIMEOUT_SECONDS, false);
      return true;
    } catch (RecoveryException e) {
      return false;
    }
  }
}
