package io.rutile.verify.client;

import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.process.Links;
import java.time.Duration;

/**
 * Faults that can be injected into a multi-process cluster. {@link #inject} heals the fault before
 * it returns.
 */
enum ClusterFault {
  STORE_KILLED,
  STORE_PAUSED,
  /** Clients still reach the store, so it can accept writes that it cannot commit. */
  STORE_PARTITIONED,
  STORE_CUT_FROM_PD,
  PD_LEADER_KILLED;

  private static final Duration PD_OUTAGE = Duration.ofSeconds(2);

  /**
   * @param store the target of a store fault
   * @param awaitProgress returns once the clients have committed again
   */
  void inject(ClusterProcesses cluster, int store, Runnable awaitProgress) {
    switch (this) {
      case STORE_KILLED -> {
        cluster.kill(store);
        awaitProgress.run();
        cluster.restart(store);
      }
      case STORE_PAUSED -> {
        cluster.pause(store);
        awaitProgress.run();
        cluster.resume(store);
      }
      case STORE_PARTITIONED -> {
        for (int other = 0; other < cluster.size(); other++) {
          if (other != store) {
            cluster.link(store, other, Links.State.STALL);
            cluster.link(other, store, Links.State.STALL);
          }
        }
        awaitProgress.run();
        cluster.healLinks();
      }
      case STORE_CUT_FROM_PD -> {
        cluster.linkToPd(store, Links.State.CUT);
        ClientHistory.pause(PD_OUTAGE);
        cluster.healLinks();
      }
      case PD_LEADER_KILLED -> {
        int leader = cluster.pdLeader();
        cluster.killPd(leader);
        if (cluster.pdEndpoints().size() > 1) {
          awaitProgress.run();
        }
        cluster.restartPd(leader);
        cluster.awaitPd(leader);
      }
    }
    cluster.awaitServing();
    awaitProgress.run();
  }
}
