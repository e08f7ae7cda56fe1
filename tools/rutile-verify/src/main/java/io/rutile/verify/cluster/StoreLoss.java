package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.pd.recovery.RecoveryException;
import io.rutile.pd.recovery.RecoveryOutput;
import io.rutile.pd.recovery.UnsafeRecovery;
import io.rutile.store.testing.SimCluster;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.History;
import io.rutile.verify.pairs.Version;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Permanently loses all but one or two stores, and runs unsafe recovery. Each key may then have any
 * earlier value, or none. The first read determines which value it has, and every other view must
 * agree with that read.
 */
final class StoreLoss {
  private static final long TIMEOUT_SECONDS = 300;

  private final MovementCluster cluster;
  private final SimWorld world;
  private final History history;
  private long lossTs;

  StoreLoss(MovementCluster cluster, History history) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.history = history;
  }

  /**
   * Loses the stores and recovers. The history must be complete.
   *
   * @param survivor a store that may be down, and so lack the latest writes
   */
  void loseAndRecover(int survivor, SplittableRandom random) {
    SimCluster stores = world.cluster;
    lossTs = world.placement.timestamp();
    cluster.hasLostStores = true;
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
    cluster.runUntil(() -> begin(lost), () -> "unsafe recovery does not begin");
    cluster.runUntil(() -> !recovery().isRunning(), () -> "unsafe recovery does not end");
    List<RecoveryOutput> shown = recovery().show();
    require(shown.getLast().info().equals("Unsafe recovery finished"), shown.toString());
  }

  private UnsafeRecovery recovery() {
    return world.placement.lead().cluster().recovery();
  }

  private boolean begin(Set<Long> lost) {
    try {
      recovery().begin(lost, TIMEOUT_SECONDS, false);
      return true;
    } catch (RecoveryException stillConnected) {
      return false;
    }
  }

  /** Records the surviving values in the history. No lock may be left. */
  void record(TableReader reader) {
    for (Table table : cluster.layout.tables()) {
      long readTs = world.placement.timestamp();
      Map<String, String> rows = reader.rows(table, readTs);
      for (String key : table.keys()) {
        Optional<String> value = Optional.ofNullable(rows.get(key));
        Version.Expiry expiry =
            value.isEmpty() ? Version.Expiry.NEVER : earlier(key, value).expiry();
        history.add(new Version(key, Change.UNSAFE_RECOVERY, lossTs, readTs, value, expiry));
      }
    }
  }

  private Version earlier(String key, Optional<String> value) {
    return history.versions(key).values().stream()
        .filter(version -> version.value().equals(value))
        .findFirst()
        .orElseThrow(
            () -> new ClusterViolation("after unsafe recovery, a value that was never committed"));
  }
}
