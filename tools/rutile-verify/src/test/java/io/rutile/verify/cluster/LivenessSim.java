package io.rutile.verify.cluster;

import io.rutile.base.file.Directories;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.store.RegionStatus;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimNetwork;
import io.rutile.store.testing.SimPd;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/**
 * Simulates one region under the faults that store liveness must handle: pauses, clock drift,
 * one-way partitions, heartbeats and Raft messages that fail separately or arrive late, hung disks,
 * restarts, and stores that change their timeout or disable liveness.
 *
 * <p>The check is the specification's {@code LeaseMeansNewest}, and is stricter than {@link
 * ClusterChecker}'s: no lease is valid once a later term has a leader, with or without a lease.
 */
public final class LivenessSim {
  private static final long MILLI = SimWorld.MILLI;
  private static final long SECOND = SimWorld.SECOND;
  private static final int STORES = 3;
  private static final byte[] KEY = {'k'};

  /**
   * The drift applies in either direction, so two clocks can differ by almost the 10% that leases
   * allow for.
   */
  private static final double DRIFT_MAX = 0.045;

  /** Longer than the longest Raft election timeout. */
  private static final long LONG_NANOS = 25 * SECOND;

  private static final List<String> TIMEOUTS = List.of("1s", "1s", "1s", "300ms", "3s", "0s");

  private final SimCluster cluster;
  private final SimNetwork network;
  private final ScriptedCluster script;
  private final RaftstoreConfig config;
  private final SplittableRandom random;
  private long regionId;
  private long newestTerm;

  private LivenessSim(SimCluster cluster, RaftstoreConfig config, SplittableRandom random) {
    this.cluster = cluster;
    this.network = cluster.network();
    this.script = new ScriptedCluster(cluster, 4 * LONG_NANOS);
    this.config = config;
    this.random = random;
  }

  /**
   * @throws ClusterViolation when a lease outlives its term, or the region does not recover
   */
  public static void run(long seed, int episodes) {
    SplittableRandom random = new SplittableRandom(seed);
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.hibernate-regions", random.nextBoolean())
            // Faults are so frequent that an adaptive timeout stays high and rarely expires.
            .with("raftstore.store-liveness-max-timeout", seed % 3 == 0 ? "8s" : "0s")
            .with("raftstore.store-io-pool-size", random.nextInt(2));
    try {
      Path directory = Files.createTempDirectory("liveness-");
      try (SimCluster cluster =
          new SimCluster(
              seed,
              STORES,
              DRIFT_MAX,
              config,
              directory,
              (index, clock) -> SimCluster.Upper.NONE,
              SimPd::new)) {
        new LivenessSim(cluster, config, random).run(episodes);
      } catch (RuntimeException | AssertionError e) {
        throw new ClusterViolation(seed, e);
      } finally {
        Directories.delete(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void run(int episodes) {
    script.replicate(KEY);
    regionId = cluster.pd().locate(KEY).getRegion().getId();
    for (int i = 0; i < episodes; i++) {
      runUpTo(random.nextBoolean() ? LONG_NANOS : SECOND);
      int leader = awaitWrite();
      int one = (leader + 1 + random.nextInt(2)) % STORES;
      if (random.nextInt(4) == 0) {
        network.disturb(random.nextDouble() / 5, random.nextDouble() / 5);
        network.delay(random.nextDouble() / 5, 3 * SECOND);
      }
      injectFault(leader, one, STORES - leader - one);
      heal();
    }
    awaitWrite();
  }

  private void injectFault(int leader, int one, int other) {
    switch (random.nextInt(11)) {
      case 0 -> isolate(leader, one, other);
      case 1 -> pause(random.nextInt(STORES));
      case 2 -> flapHeartbeats(leader, one, other);
      case 3 -> splitConnections(leader, one, other);
      case 4 -> hangDisk(leader);
      case 5 -> restartVoter(leader, one, other);
      case 6 -> {
        transferLeader(one);
        isolate(leader, one, other);
      }
      case 7 -> {
        restart(other, "0s");
        runUpTo(SECOND);
        splitConnections(leader, one, other);
        restart(other, "1s");
      }
      case 8 -> wakeFollowers(leader, one, other);
      case 9 -> {
        restart(one, "3s");
        runFor(LONG_NANOS / 2);
        transferLeader(one);
        runUpTo(3 * SECOND);
        isolate(one, leader, other);
      }
      default -> restart(random.nextInt(STORES), TIMEOUTS.get(random.nextInt(TIMEOUTS.size())));
    }
  }

  /** Cuts the leader's links in one or both directions. */
  private void isolate(int leader, int... others) {
    int directions = 1 + random.nextInt(3);
    for (int other : others) {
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
    cluster.pause(store);
    if (random.nextBoolean()) {
      network.cutRaft(id((store + 1) % STORES), id(store));
      network.cutRaft(id((store + 2) % STORES), id(store));
    }
    runUpTo(3 * SECOND);
    cluster.resume(store);
    runUpTo(SECOND);
  }

  /**
   * Each follower in turn withdraws its support, then grants it again while Raft messages are cut.
   */
  private void flapHeartbeats(int leader, int... followers) {
    for (int flapping : followers) {
      cutRaft(leader, followers);
      network.cutHeartbeats(id(leader), id(flapping));
      runFor(SECOND + random.nextLong(SECOND));
      network.heal();
      cutRaft(leader, followers);
      runUpTo(SECOND);
    }
    runUpTo(2 * SECOND);
  }

  /**
   * One follower exchanges Raft messages with the leader but does not support it; the other does
   * the opposite.
   */
  private void splitConnections(int leader, int answering, int supporting) {
    network.cutHeartbeats(id(leader), id(answering));
    cutRaft(leader, supporting);
    runFor(LONG_NANOS);
  }

  /** The leader hibernates with its lease, and then receives only liveness heartbeats. */
  private void wakeFollowers(int leader, int... followers) {
    runUpTo(LONG_NANOS);
    cutRaft(leader, followers);
    for (int follower : followers) {
      cluster.store(follower).onStoreUnreachable(id(leader));
    }
    runFor(LONG_NANOS);
  }

  private void hangDisk(int leader) {
    cluster.latency(leader).freeze();
    script.write(leader, cluster.pd().locate(KEY), KEY);
    runUpTo(4 * SECOND);
  }

  /** The only follower that supports the lease restarts while the other one campaigns. */
  private void restartVoter(int leader, int restarting, int asking) {
    if (random.nextBoolean()) {
      restart(restarting, "0s"); // The lease then lasts for seconds after the restart below.
    }
    runFor(LONG_NANOS); // A later log truncation would leave the campaigning follower behind.
    cutRaft(leader, asking);
    cluster.store(asking).onStoreUnreachable(id(leader));
    runFor(LONG_NANOS / 2);
    runUpTo(LONG_NANOS / 2);
    if (random.nextBoolean()) {
      script.write(leader, cluster.pd().locate(KEY), KEY);
    } else {
      // Renews the lease, and leaves the other follower's log long enough to win.
      script.read(leader, cluster.pd().locate(KEY));
    }
    runFor(100 * MILLI);
    cutRaft(leader, restarting);
    cluster.crash(restarting);
    cluster.start(restarting);
    runUpTo(LONG_NANOS / 2);
    restart(restarting, "1s");
  }

  private void restart(int store, String timeout) {
    cluster.crash(store);
    runUpTo(2 * SECOND);
    cluster.configure(store, config.with("raftstore.store-liveness-timeout", timeout));
    cluster.start(store);
  }

  private void transferLeader(int to) {
    TransferLeader.Builder order = TransferLeader.newBuilder().setPeer(peerOn(to));
    cluster.pd().order(regionId, RegionHeartbeatResponse.newBuilder().setTransferLeader(order));
    runUpTo(30 * MILLI);
  }

  private void cutRaft(int leader, int... followers) {
    for (int follower : followers) {
      network.cutRaft(id(leader), id(follower));
      network.cutRaft(id(follower), id(leader));
    }
  }

  private void heal() {
    network.heal();
    for (int store = 0; store < STORES; store++) {
      cluster.latency(store).heal();
    }
  }

  /** Returns the store that has committed a write, and so holds a fresh lease. */
  private int awaitWrite() {
    long end = now() + 4 * LONG_NANOS;
    while (now() < end) {
      RegionHeartbeatRequest where = cluster.pd().locate(KEY);
      int leader = cluster.indexOf(where.getLeader().getStoreId());
      CompletableFuture<?> write = script.write(leader, where, KEY);
      runFor(100 * MILLI);
      if (write.isDone() && !write.isCompletedExceptionally()) {
        return leader;
      }
      for (int store = 0; store < STORES; store++) { // clients try the followers too
        script.read(store, where.toBuilder().setLeader(peerOn(store)).build());
      }
    }
    throw new ClusterViolation("the region accepts no writes although all faults are healed");
  }

  private void runUpTo(long nanosMax) {
    runFor(random.nextLong(nanosMax));
  }

  private void runFor(long nanos) {
    long end = now() + nanos;
    while (now() < end) {
      cluster.step(end);
      checkLeases();
    }
  }

  private void checkLeases() {
    for (int store = 0; store < STORES; store++) {
      if (!cluster.isUp(store)) {
        continue;
      }
      if (!cluster.hasPeer(store, regionId)) {
        throw new ClusterViolation("store " + store + " has lost its peer");
      }
      // A peer has no status while it restores a snapshot.
      if (cluster.store(store).region(regionId).filter(RegionStatus::isLeader).isPresent()) {
        newestTerm = Math.max(newestTerm, status(store).term());
      }
    }
    for (int store = 0; store < STORES; store++) {
      if (cluster.leased(store, regionId) && status(store).term() < newestTerm) {
        throw new ClusterViolation(
            "store " + store + " holds a lease although term " + newestTerm + " has a leader");
      }
    }
  }

  private RegionStatus status(int store) {
    return cluster.store(store).region(regionId).orElseThrow();
  }

  private Peer peerOn(int store) {
    return cluster.pd().locate(KEY).getRegion().getPeersList().stream()
        .filter(peer -> peer.getStoreId() == id(store))
        .findAny()
        .orElseThrow();
  }

  private long id(int store) {
    return cluster.storeId(store);
  }

  private long now() {
    return cluster.clock().monotonicNanos();
  }
}
