package io.rutile.verify.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.engine.api.Cf;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.Merge;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.region.Modify;
import io.rutile.region.RegionContext;
import io.rutile.region.WriteBatchData;
import io.rutile.store.Store;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimLatency;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stalls single threads of one store for seconds, while a few regions split, merge and change their
 * peers several times a second. The store's loops, apply workers and engine then disagree about
 * which region owns a key. A last round moves leadership instead, so that reads wait for apply
 * across terms. {@link StallChecks} and {@link StallCounters} have the invariants. Used by one
 * thread.
 */
final class StallSim {
  private static final Logger LOG = LoggerFactory.getLogger(StallSim.class);
  private static final long SECOND = 1_000_000_000L;
  private static final int STORES = 3;
  private static final int SLOW_STORE = 2;
  private static final int ROUNDS = 3;
  private static final int STEPS = 300;
  private static final int RECOVERY_SECONDS = 300;
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f");
  private static final List<String> COUNTERS = List.of("b-counter", "e-counter");
  private static final List<String> THREADS =
      List.of(
          "apply",
          "apply-0",
          "apply-1",
          "background",
          "background-0",
          "log-writer",
          "snap-install",
          "store-loop-0",
          "store-loop-1");

  private record Repair(long dueNanos, Runnable action) {}

  private final SplittableRandom random;
  private final SimCluster cluster;
  private final StallChecks checks;
  private final StallCounters counters;
  private final PriorityQueue<Repair> repairs =
      new PriorityQueue<>(Comparator.comparingLong(Repair::dueNanos));
  private int writes;

  private StallSim(long seed, Path directory) {
    random = new SplittableRandom(seed);
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.store-pool-size", pick(List.of(1, 2, 3)))
            .with("raftstore.store-io-pool-size", random.nextInt(2))
            .with("raftstore.messages-per-tick", pick(List.of(1, 4096)))
            .with("raftstore.apply-pool-size", pick(List.of(1, 2, 3)))
            .with("raftstore.right-derive-when-split", random.nextBoolean())
            .with("raftstore.store-liveness-timeout", pick(List.of("0s", "0s", "3s")))
            .with("raftstore.raft-store-max-leader-lease", pick(List.of("9s", "10ms")))
            .with("raftstore.inspect-interval", "1s")
            .with("raftstore.raft-log-gc-tick-interval", "1s")
            .with("raftstore.raft-log-gc-threshold", 3)
            .with("raftstore.raft-log-gc-count-limit", pick(List.of(5, 20)))
            .with("raftstore.peer-stale-state-check-interval", "20s")
            .with("raftstore.max-leader-missing-duration", "40s");
    cluster = new SimCluster(seed, STORES, config, directory);
    checks = new StallChecks(cluster);
    counters = new StallCounters(random);
  }

  static void run(long seed, Path directory) {
    StallSim sim = new StallSim(seed, directory);
    for (int round = 0; round < ROUNDS; round++) {
      sim.replicate();
      sim.runWithFaults();
      sim.recover();
    }
    sim.replicate();
    sim.runWithMovingLeaders();
    sim.recover();
    sim.cluster.close();
  }

  private void replicate() {
    for (int i = 0; i < 20; i++) {
      cluster.pd().reports().forEach(report -> addPeer(report.getRegion()));
      cluster.runNanos(SECOND / 5);
    }
  }

  /**
   * Each round picks its own mix of events, since a rare sequence occurs only if most other events
   * are absent.
   */
  private void runWithFaults() {
    List<String> threads = List.of(pick(THREADS), pick(THREADS), pick(THREADS));
    List<Runnable> mix = new ArrayList<>();
    addWeighted(mix, List.of(10, 20), this::split);
    addWeighted(mix, List.of(20, 60), this::merge);
    addWeighted(mix, List.of(20), () -> addPeer(anyRegion().getRegion()));
    addWeighted(mix, List.of(0, 2, 6), this::removePeer);
    addWeighted(mix, List.of(0, 5), () -> transferLeader(anyRegion()));
    addWeighted(mix, List.of(2, 5), () -> stall(SLOW_STORE, pick(threads), 20));
    addWeighted(
        mix,
        List.of(0, 30),
        () -> stall(random.nextInt(8) == 0 ? 1 : SLOW_STORE, pick(THREADS), 2));
    addWeighted(mix, List.of(0, 2), this::isolate);
    addWeighted(mix, List.of(0, 0, 1), this::crash);
    cluster.network().delaySnapshots(pick(List.of(0L, 0L, 5 * SECOND)));
    runSteps(mix, STEPS);
  }

  private void runWithMovingLeaders() {
    List<Runnable> mix = new ArrayList<>();
    addWeighted(mix, List.of(20), () -> transferLeader(locate(pick(COUNTERS))));
    addWeighted(mix, List.of(15), () -> stall(random.nextInt(STORES), "apply", 1));
    addWeighted(mix, List.of(20), () -> increment(pick(COUNTERS)));
    addWeighted(mix, List.of(0, 0, 0, 1), this::isolate);
    runSteps(mix, STEPS / 2);
  }

  private void runSteps(List<Runnable> mix, int steps) {
    for (int step = 0; step < steps; step++) {
      pick(mix).run();
      cluster.runNanos(random.nextLong(SECOND / 5));
      write(pick(KEYS));
      cluster.runNanos(SECOND / 50);
      increment(pick(COUNTERS));
      repairUntil(cluster.clock().monotonicNanos());
      checks.requireDisjointRanges(SLOW_STORE);
    }
  }

  private void addWeighted(List<Runnable> mix, List<Integer> weights, Runnable action) {
    for (int i = pick(weights); i > 0; i--) {
      mix.add(action);
    }
  }

  private void recover() {
    repairUntil(Long.MAX_VALUE);
    cluster.network().heal();
    for (int seconds = 0; ; seconds += 2) {
      checks.recordTargetIndexes();
      cluster.runNanos(2 * SECOND);
      checks.requireDisjointRanges(SLOW_STORE);
      String problem = checks.findUnrecovered();
      if (problem == null) {
        COUNTERS.forEach(key -> checks.requireAllIncrements(counters, key));
        return;
      }
      if (seconds >= RECOVERY_SECONDS) {
        throw checks.violation(problem);
      }
    }
  }

  // Faults.

  private void stall(int store, String thread, int maxSeconds) {
    SimLatency latency = cluster.latency(store);
    latency.stall(thread);
    repairWithin(
        maxSeconds, "stall of " + thread + " on store " + store, () -> latency.resume(thread));
  }

  private void isolate() {
    for (int other = 0; other < SLOW_STORE; other++) {
      cluster.network().cutBoth(cluster.storeId(SLOW_STORE), cluster.storeId(other));
    }
    repairWithin(6, "partition", cluster.network()::heal);
  }

  private void crash() {
    LOG.info("crashing the slow store");
    cluster.crash(SLOW_STORE);
    cluster.start(SLOW_STORE);
  }

  private void repairWithin(int seconds, String fault, Runnable repair) {
    LOG.info("{} begins", fault);
    repairs.add(
        new Repair(
            cluster.clock().monotonicNanos() + random.nextLong(seconds * SECOND),
            () -> {
              LOG.info("{} ends", fault);
              repair.run();
            }));
  }

  private void repairUntil(long nanos) {
    while (!repairs.isEmpty() && repairs.element().dueNanos() <= nanos) {
      repairs.remove().action().run();
    }
  }

  // The workload. Any request may be rejected, and none is retried.

  /**
   * Writes two keys. The unique key reveals a lost write, and the overwritten key reveals a write
   * that was applied out of order.
   */
  private void write(String key) {
    RegionHeartbeatRequest location = locate(key);
    if (location == null) {
      return;
    }
    String unique = key + writes++;
    byte[] value = unique.getBytes(UTF_8);
    List<Modify> puts =
        List.of(
            new Modify.Put(Cf.DEFAULT, key.getBytes(UTF_8), value),
            new Modify.Put(Cf.DEFAULT, value, value));
    checks.onWrite(unique, leader(location).propose(context(location), WriteBatchData.of(puts)));
  }

  private void increment(String key) {
    RegionHeartbeatRequest location = locate(key);
    if (location != null) {
      counters.increment(leader(location), context(location), key);
    }
  }

  private void split() {
    byte[] key = pick(KEYS).getBytes(UTF_8);
    RegionHeartbeatRequest location = cluster.pd().locate(key);
    if (location != null) {
      Region region = location.getRegion();
      var _ = leader(location).splitRegion(region.getId(), region.getRegionEpoch(), List.of(key));
    }
  }

  private void merge() {
    Region left = anyRegion().getRegion();
    RegionHeartbeatRequest next = cluster.pd().locate(left.getEndKey().toByteArray());
    if (next != null && !left.getEndKey().isEmpty()) {
      boolean intoLeft = random.nextBoolean();
      Merge.Builder merge = Merge.newBuilder().setTarget(intoLeft ? left : next.getRegion());
      Region source = intoLeft ? next.getRegion() : left;
      cluster
          .pd()
          .sendOperator(source.getId(), RegionHeartbeatResponse.newBuilder().setMerge(merge));
    }
  }

  /** Takes one step toward having a voter on every store. */
  private void addPeer(Region region) {
    for (int store = 0; store < STORES; store++) {
      Peer peer = checks.peerOn(store, region);
      if (peer == null) {
        Peer.Builder learner =
            Peer.newBuilder().setId(cluster.pd().allocId()).setStoreId(cluster.storeId(store));
        changePeer(
            region, ConfChangeType.AddLearnerNode, learner.setRole(PeerRole.Learner).build());
        return;
      }
      if (peer.getRole() == PeerRole.Learner) {
        changePeer(region, ConfChangeType.AddNode, peer);
        return;
      }
    }
  }

  private void removePeer() {
    Region region = anyRegion().getRegion();
    Peer peer = checks.peerOn(SLOW_STORE, region);
    if (peer != null) {
      changePeer(region, ConfChangeType.RemoveNode, peer);
    }
  }

  private void changePeer(Region region, ConfChangeType type, Peer peer) {
    ChangePeer.Builder change = ChangePeer.newBuilder().setChangeType(type).setPeer(peer);
    cluster
        .pd()
        .sendOperator(region.getId(), RegionHeartbeatResponse.newBuilder().setChangePeer(change));
  }

  private void transferLeader(@Nullable RegionHeartbeatRequest location) {
    if (location == null) {
      return;
    }
    Region region = location.getRegion();
    TransferLeader.Builder transfer =
        TransferLeader.newBuilder().setPeer(pick(region.getPeersList()));
    cluster
        .pd()
        .sendOperator(
            region.getId(), RegionHeartbeatResponse.newBuilder().setTransferLeader(transfer));
  }

  private @Nullable RegionHeartbeatRequest locate(String key) {
    return cluster.pd().locate(key.getBytes(UTF_8));
  }

  private static RegionContext context(RegionHeartbeatRequest location) {
    return RegionContext.of(
        Context.newBuilder()
            .setRegionId(location.getRegion().getId())
            .setRegionEpoch(location.getRegion().getRegionEpoch())
            .setPeer(location.getLeader())
            .build());
  }

  private RegionHeartbeatRequest anyRegion() {
    return pick(cluster.pd().reports());
  }

  private Store leader(RegionHeartbeatRequest report) {
    return cluster.store(cluster.indexOf(report.getLeader().getStoreId()));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
