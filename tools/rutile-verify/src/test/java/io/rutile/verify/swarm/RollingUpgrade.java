package io.rutile.verify.swarm;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Upgrades PD and some stores, leaves the versions mixed during the round, and then upgrades the
 * rest. About half of the servers are killed, so that the new release replays the old release's
 * Raft log and WAL.
 */
final class RollingUpgrade implements Fault {

  private final Testbed bed;
  private final Deque<Server> stores;
  private final Optional<Path> launcher;
  private final SplittableRandom random;
  private Server latest;

  RollingUpgrade(
      Testbed bed, List<Server> stores, Optional<Path> launcher, SplittableRandom random) {
    this.bed = bed;
    this.stores = new ArrayDeque<>(stores);
    this.launcher = launcher;
    this.random = random;
    this.latest = stores.getFirst();
  }

  @Override
  public void inject() throws IOException {
    for (Server pd : bed.cluster().memberPds()) {
      upgrade(pd);
      bed.supervisor().await(pd + " serves", () -> bed.admin().isReady(pd));
    }
    for (int left = random.nextInt(1, stores.size()); left > 0; left--) {
      upgrade(stores.remove());
      // A store that is cut off from PD cannot start yet.
      if (!bed.supervisor().tryAwait(Duration.ofSeconds(15), () -> bed.admin().isReady(latest))) {
        break;
      }
    }
  }

  @Override
  public void afterHealing() throws IOException {
    while (!stores.isEmpty()) {
      bed.supervisor().await(latest + " serves", () -> bed.admin().isReady(latest));
      upgrade(stores.remove());
    }
  }

  private void upgrade(Server server) throws IOException {
    bed.supervisor().log("upgrading " + server);
    if (random.nextBoolean()) {
      server.kill();
    } else {
      bed.supervisor().stop(server);
    }
    server.launcher = launcher;

    server.start();
    latest = server;
  }
}
