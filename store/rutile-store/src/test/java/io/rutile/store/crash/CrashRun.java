package io.rutile.store.crash;

import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.store.crash.CrashPoints.Crash;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster that crashes at one point and then restarts. Whoever waits for the cluster
 * sees only a delay. Owned by: the simulation's thread.
 *
 * <p>The seed decides whether the other stores run on for a while before the restart, and whether
 * recovery itself crashes, at each of its own points in turn.
 */
final class CrashRun {
  private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();
  private static final long RETRY_NANOS = Duration.ofSeconds(3).toNanos();

  /** Long enough for an election. */
  private static final long DOWNTIME_NANOS = Duration.ofSeconds(25).toNanos();

  /** Long enough for a peer that missed its removal to ask about it. */
  private static final long PATIENCE_NANOS = Duration.ofMinutes(30).toNanos();

  private static final RaftstoreConfig CONFIG =
      RaftstoreConfig.defaults()
          .with("raftstore.raft-log-gc-threshold", 5)
          .with("raftstore.raft-log-gc-count-limit", 20);

  private final CrashPoints points = new CrashPoints();
  private final List<Machine> machines = new ArrayList<>();
  private final SimCluster cluster;
  private final Path directory;
  private final int point;
  private final Outage outage;
  private final boolean staysDown;
  private final boolean crashesInRecovery;
  private @Nullable Crash crash;

  CrashRun(long seed, int point, Outage outage, Path directory) {
    this.point = point;
    this.outage = outage;
    this.directory = directory;
    SplittableRandom random = new SplittableRandom(seed * 1_000_003 + point * 31L);
    this.staysDown = random.nextBoolean();
    this.crashesInRecovery = random.nextBoolean();
    this.cluster =
        new SimCluster(
            seed, 0, 0, CONFIG, directory, (store, _) -> machines.get(store), SimPd::new);
  }

  SimCluster cluster() {
    return cluster;
  }

  Path snapshotDirectory(int store) {
    return directory.resolve("snap-" + store);
  }

  /** The crash, with the stack of the write; null until the point is reached. */
  @Nullable Crash crash() {
    return crash;
  }

  /** The setup is over: points are counted from here. */
  void begin() {
    points.arm(point);
  }

  void addStore() {
    machines.add(new Machine(cluster.size(), points, directory));
    int store = cluster.add(CONFIG);
    survive(() -> cluster.start(store));
  }

  void upload(SSTMeta file, String value) {
    machines.forEach(machine -> machine.upload(file, value));
  }

  /** Repeats an order, as PD or a client would, until it has had its effect. */
  void until(String goal, BooleanSupplier reached, Runnable order) {
    await(() -> reached.getAsBoolean() ? null : "timed out waiting until " + goal, order);
  }

  /** Runs until {@code obstacle} returns null; fails with what it returned last. */
  void await(Supplier<@Nullable String> obstacle, Runnable order) {
    long deadline = now() + PATIENCE_NANOS;
    long nextOrder = now();
    for (String found = obstacle.get(); found != null; found = obstacle.get()) {
      if (now() >= deadline) {
        throw new AssertionError(found);
      }
      if (now() >= nextOrder) {
        order.run();
        nextOrder = now() + RETRY_NANOS;
      }
      survive(() -> runFor(POLL_NANOS));
    }
  }

  /** Cuts the power of all stores and restarts them. */
  void blackout() {
    points.disarm();
    for (int store = 0; store < cluster.size(); store++) {
      Outage.BLACKOUT.strike(cluster, store);
    }
    for (int store = 0; store < cluster.size(); store++) {
      cluster.start(store);
    }
  }

  private void survive(Runnable action) {
    try {
      action.run();
    } catch (Crash reached) {
      crash = reached;
      points.disarm();
      List<Integer> down = new ArrayList<>();
      for (int store = 0; store < cluster.size(); store++) {
        if (outage.hits(store, reached.store)) {
          outage.strike(cluster, store);
          down.add(store);
        }
      }
      runFor(staysDown ? DOWNTIME_NANOS : 0);
      down.forEach(this::restart);
    }
  }

  private void restart(int store) {
    for (int next = 1; !cluster.isUp(store); next++) {
      points.arm(crashesInRecovery ? next : 0);
      try {
        cluster.start(store);
      } catch (Crash again) {
        outage.strike(cluster, store);
      }
      points.disarm();
    }
  }

  private void runFor(long nanos) {
    long end = now() + nanos;
    while (now() < end) {
      cluster.step(end);
    }
  }

  private long now() {
    return cluster.clock().monotonicNanos();
  }
}
