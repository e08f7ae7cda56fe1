package io.rutile.verify.crash;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import io.rutile.verify.crash.CrashPoints.Crash;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster that crashes at one point and then restarts. Callers that wait for the
 * cluster see only a delay. Owned by: the simulation's thread.
 *
 * <p>The seed decides whether the other stores keep running for a while before the restart, and
 * whether recovery itself crashes, at each of its own points in turn.
 */
final class CrashRun {
  private static final long POLL_NANOS = Duration.ofMillis(100).toNanos();
  private static final long RETRY_NANOS = Duration.ofSeconds(3).toNanos();

  /** Long enough for an election. */
  private static final long DOWNTIME_NANOS = Duration.ofSeconds(25).toNanos();

  /** Long enough for a peer that missed its removal to run the stale peer check. */
  private static final long TIMEOUT_NANOS = Duration.ofMinutes(30).toNanos();

  private static final RaftstoreConfig CONFIG =
      RaftstoreConfig.defaults()
          .with("raftstore.apply-pool-size", WriteBatch.MAX_LANES)
          .with("raftstore.raft-log-gc-threshold", 5)
          .with("raftstore.raft-log-gc-count-limit", 20);

  private final CrashPoints points = new CrashPoints();
  private final SimFiles files =
      new SimFiles((path, name, write) -> points.changeFile(storeOf(path), path, name, write));
  private final Map<Integer, Machine> machines = new HashMap<>();
  private final SimCluster cluster;
  private final int point;
  private final Outage outage;
  private final boolean delayRestart;
  private final boolean crashesInRecovery;
  private @Nullable Crash crash;

  CrashRun(long seed, int point, Outage outage) {
    this.point = point;
    this.outage = outage;
    SplittableRandom random = new SplittableRandom(seed * 1_000_003 + point * 31L);
    this.delayRestart = random.nextBoolean();
    this.crashesInRecovery = random.nextBoolean();
    this.cluster = new SimCluster(seed, 0, 0, CONFIG, files.root(), this::boot, SimPd::new);
  }

  private Machine boot(int store, Clock clock) {
    machines.put(store, new Machine(store, points, importDirectory(store), this::sendSst, clock));
    return machines.get(store);
  }

  private CompletionStage<Void> sendSst(long storeId, SSTMeta meta, Path file) {
    int store = cluster.indexOf(storeId);
    if (!cluster.isUp(store)) {
      return CompletableFuture.failedFuture(new IOException("store " + store + " is down"));
    }
    try {
      machine(store).upload(meta, Files.readAllBytes(file));
      return CompletableFuture.completedFuture(null);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  Machine machine(int store) {
    return machines.get(store);
  }

  SimCluster cluster() {
    return cluster;
  }

  Path snapshotDirectory(int store) {
    return files.root().resolve("snap-" + store);
  }

  private Path importDirectory(int store) {
    return files.root().resolve("import-" + store);
  }

  private static int storeOf(Path path) {
    String top = path.getName(0).toString();
    return Integer.parseInt(top.substring(top.indexOf('-') + 1));
  }

  /**
   * Returns the crash, whose stack trace shows the write, or null if the point has not been
   * reached.
   */
  @Nullable Crash crash() {
    return crash;
  }

  /** Ends the setup, and starts counting crash points. */
  void begin() {
    points.arm(point);
  }

  void addStore() {
    int store = cluster.add(CONFIG);
    runAndRecover(() -> cluster.start(store));
  }

  /** Repeats a request, as PD or a client would, until it has taken effect. */
  void retryUntil(String goal, BooleanSupplier reached, Runnable request) {
    await(() -> reached.getAsBoolean() ? null : "timed out waiting until " + goal, request);
  }

  /**
   * Retries the request until {@code unmetCondition} returns null. On timeout, fails with its last
   * message.
   */
  void await(Supplier<@Nullable String> unmetCondition, Runnable request) {
    long deadline = now() + TIMEOUT_NANOS;
    long nextRetry = now();
    for (String problem = unmetCondition.get(); problem != null; problem = unmetCondition.get()) {
      if (now() >= deadline) {
        throw new AssertionError(problem);
      }
      if (now() >= nextRetry) {
        runAndRecover(request);
        nextRetry = now() + RETRY_NANOS;
      }
      runAndRecover(() -> runFor(POLL_NANOS));
    }
  }

  /** Cuts the power of all stores and restarts them. */
  void blackout() {
    points.disarm();
    for (int store = 0; store < cluster.size(); store++) {
      injectOutage(Outage.BLACKOUT, store);
    }
    for (int store = 0; store < cluster.size(); store++) {
      cluster.start(store);
    }
  }

  private void runAndRecover(Runnable action) {
    try {
      action.run();
      points.rethrow();
    } catch (Crash e) {
      crash = e;
      points.disarm();
      List<Integer> down = new ArrayList<>();
      for (int store = 0; store < cluster.size(); store++) {
        if (outage.affects(store, e.store)) {
          injectOutage(outage, store);
          down.add(store);
        }
      }
      runFor(delayRestart ? DOWNTIME_NANOS : 0);
      down.forEach(this::restart);
    }
  }

  private void injectOutage(Outage kind, int store) {
    kind.inject(cluster, store);
    kind.inject(files, snapshotDirectory(store));
    kind.inject(files, importDirectory(store));
  }

  private void restart(int store) {
    for (int next = 1; !cluster.isUp(store); next++) {
      points.arm(crashesInRecovery ? next : 0);
      try {
        cluster.start(store);
      } catch (Crash e) {
        injectOutage(outage, store);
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
