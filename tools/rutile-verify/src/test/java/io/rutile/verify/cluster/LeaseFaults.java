package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.LivenessCluster.LONG_NANOS;
import static io.rutile.verify.cluster.SimWorld.MILLI;
import static io.rutile.verify.cluster.SimWorld.SECOND;

import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimNetwork;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Faults that try to make a lease outlive its term: pauses, one-way partitions, heartbeats and Raft
 * messages that fail separately or arrive late, hung disks, restarts, promotions, and stores that
 * change their timeout or disable liveness.
 */
final class LeaseFaults {
  private static final List<String> TIMEOUTS = List.of("1s", "1s", "1s", "300ms", "3s", "0s");

  private final LivenessCluster cluster;
  private final SimCluster sim;
  private final SimNetwork network;
  private final SplittableRandom random;

  LeaseFaults(LivenessCluster cluster, SplittableRandom random) {
    this.cluster = cluster;
    this.sim = cluster.sim;
    this.network = sim.network();
    this.random = random;
  }

  void run(int episodes) {
    for (int i = 0; i < episodes; i++) {
      runUpTo(random.nextBoolean() ? LONG_NANOS : SECOND);
      int leader = cluster.awaitWrite();
      if (random.nextInt(4) == 0) {
        network.setDropAndDuplicateRates(random.nextDouble() / 5, random.nextDouble() / 5);
        network.delay(random.nextDouble() / 5, 3 * SECOND);
      }
      List<Integer> followers = new ArrayList<>();
      IntStream.of(cluster.voters()).filter(store -> store != leader).forEach(followers::add);
      Collections.shuffle(followers, random);
      if (followers.size() < 2 || random.nextInt(12) == 0) {
        changeRoles(leader);
      } else {
        injectFault(leader, followers);
      }
      heal();
    }
    cluster.awaitWrite();
  }

  /** Some faults treat the two halves of the followers differently. */
  private void injectFault(int leader, List<Integer> followers) {
    List<Integer> some = followers.subList(0, followers.size() / 2);
    List<Integer> rest = followers.subList(some.size(), followers.size());
    int one = some.getFirst();
    switch (random.nextInt(11)) {
      case 0 -> isolate(leader);
      case 1 -> pause(random.nextInt(sim.size()));
      case 2 -> flapHeartbeats(leader, some, rest);
      case 3 -> splitConnections(leader, some, rest);
      case 4 -> hangDisk(leader);
      case 5 -> restartVoters(leader, some, rest);
      case 6 -> {
        transferLeader(one);
        isolate(leader);
      }
      case 7 -> {
        restart(rest, "0s");
        runUpTo(SECOND);
        splitConnections(leader, some, rest);
        restart(rest, "1s");
      }
      case 8 -> wakeFollowers(leader, followers);
      case 9 -> {
        restart(List.of(one), "3s");
        cluster.runFor(LONG_NANOS / 2);
        transferLeader(one);
        runUpTo(3 * SECOND);
        isolate(one);
      }
      default ->
          restart(
              List.of(random.nextInt(sim.size())), TIMEOUTS.get(random.nextInt(TIMEOUTS.size())));
    }
  }

  /** The followers may apply the change before the leader does, or after it. */
  private void changeRoles(int leader) {
    cluster.changeRoles(leader, true);
    runUpTo(random.nextBoolean() ? 40 * MILLI : SECOND);
    isolate(leader);
  }

  /** Cuts the leader's links in one or both directions. */
  private void isolate(int leader) {
    int directions = 1 + random.nextInt(3);
    for (int other = 0; other < sim.size(); other++) {
      if ((directions & 1) != 0) {
        network.cut(id(leader), id(other));
      }
      if ((directions & 2) != 0) {
        network.cut(id(other), id(leader));
      }
    }
    runUpTo(5 * SECOND);
  }

  /** After the pause the store receives old grants, and may not learn of a new leader. */
  private void pause(int store) {
    sim.pause(store);
    if (random.nextBoolean()) {
      cluster.stores().forEach(other -> network.cutRaft(id(other), id(store)));
    }
    runUpTo(3 * SECOND);
    sim.resume(store);
    runUpTo(SECOND);
  }

  /** Each half in turn withdraws its support, then grants it again while Raft messages are cut. */
  private void flapHeartbeats(int leader, List<Integer> some, List<Integer> rest) {
    for (List<Integer> flapping : List.of(some, rest)) {
      cutRaft(leader, some);
      cutRaft(leader, rest);
      flapping.forEach(store -> network.cutHeartbeats(id(leader), id(store)));
      cluster.runFor(SECOND + random.nextLong(SECOND));
      network.heal();
      cutRaft(leader, some);
      cutRaft(leader, rest);
      runUpTo(SECOND);
    }
    runUpTo(2 * SECOND);
  }

  /**
   * Some followers exchange Raft messages with the leader but do not support it; the others do the
   * opposite.
   */
  private void splitConnections(int leader, List<Integer> answering, List<Integer> supporting) {
    answering.forEach(store -> network.cutHeartbeats(id(leader), id(store)));
    cutRaft(leader, supporting);
    cluster.runFor(LONG_NANOS);
  }

  /** The leader hibernates with its lease, and then receives only liveness heartbeats. */
  private void wakeFollowers(int leader, List<Integer> followers) {
    runUpTo(LONG_NANOS);
    cutRaft(leader, followers);
    followers.forEach(store -> sim.store(store).onStoreUnreachable(id(leader)));
    cluster.runFor(LONG_NANOS);
  }

  private void hangDisk(int leader) {
    sim.latency(leader).freeze();
    cluster.write(leader);
    runUpTo(4 * SECOND);
  }

  /** The only followers that support the lease restart while the others campaign. */
  private void restartVoters(int leader, List<Integer> restarting, List<Integer> asking) {
    if (random.nextBoolean()) {
      restart(restarting, "0s"); // The lease then lasts for seconds after the restart below.
    }
    cluster.runFor(LONG_NANOS); // A later log truncation would leave the campaigners behind.
    cutRaft(leader, asking);
    asking.forEach(store -> sim.store(store).onStoreUnreachable(id(leader)));
    cluster.runFor(LONG_NANOS / 2);
    runUpTo(LONG_NANOS / 2);
    if (random.nextBoolean()) {
      cluster.write(leader);
    } else {
      cluster.read(leader); // Renews the lease, and leaves the others' logs long enough to win.
    }
    cluster.runFor(100 * MILLI);
    cutRaft(leader, restarting);
    restarting.forEach(random.nextBoolean() ? sim::stop : sim::crash);
    restarting.forEach(sim::start);
    runUpTo(LONG_NANOS / 2);
    restart(restarting, "1s");
  }

  private void restart(List<Integer> stores, String timeout) {
    stores.forEach(random.nextBoolean() ? sim::stop : sim::crash);
    runUpTo(2 * SECOND);
    for (int store : stores) {
      sim.configure(store, cluster.config.with(LivenessCluster.TIMEOUT, timeout));
      sim.start(store);
    }
  }

  private void transferLeader(int to) {
    cluster.transferLeader(to);
    runUpTo(30 * MILLI);
  }

  private void cutRaft(int leader, List<Integer> followers) {
    for (int follower : followers) {
      network.cutRaft(id(leader), id(follower));
      network.cutRaft(id(follower), id(leader));
    }
  }

  private void heal() {
    network.heal();
    cluster.stores().forEach(store -> sim.latency(store).heal());
  }

  private void runUpTo(long nanosMax) {
    cluster.runFor(random.nextLong(nanosMax));
  }

  private long id(int store) {
    return cluster.id(store);
  }
}
