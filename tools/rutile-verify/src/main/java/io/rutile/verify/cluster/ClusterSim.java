package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.base.file.Directories;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.verify.check.LinearizabilityChecker;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.check.RegisterModel;
import io.rutile.verify.check.RegisterModel.Call;
import io.rutile.verify.check.RegisterModel.Response;
import io.rutile.verify.check.TimestampReplayChecker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic simulation of a cluster with, by default, four stores and three replicas, and
 * with raw and transactional clients. It injects faults for a few virtual minutes, lets the cluster
 * recover, and checks the result.
 *
 * <p>The stores are the production classes of rutile-store and rutile-txn, on crashable in-memory
 * engines, and PD runs the classes of rutile-pd ({@link SimPlacement}). The network, disks and
 * clocks are simulated. A seed reproduces its run exactly, as {@link Outcome#traceHash} shows.
 *
 * <p>The invariants:
 *
 * <ul>
 *   <li>a region has at most one valid lease at any instant;
 *   <li>raw keys are linearizable, so no acknowledged write is lost;
 *   <li>transactions have snapshot isolation, and the sum of all accounts is constant at every
 *       timestamp from the safe point on;
 *   <li>after recovery the regions cover the key space, replicas are equal except for versions that
 *       GC may remove, and the cluster accepts writes.
 * </ul>
 */
public final class ClusterSim {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);
  private static final Duration PEER_DOWN = Duration.ofSeconds(10);
  private static final int STORE_DOWN_SECONDS = 20;
  private static final int MERGE_INTERVAL_SECONDS = 10;
  private static final int REGISTER_CLIENTS = 4;
  private static final int TRANSFER_CLIENTS = 3;
  private static final long SHORT_LOG_ENTRIES = 10;
  private static final double MAX_DRIFT = 0.02;
  private static final long RECOVERY_TIMEOUT_NANOS = 600 * SimWorld.SECOND;

  /** Long enough for every store to learn the safe point and run GC. */
  private static final long GC_WAIT_NANOS = 12 * SimWorld.SECOND;

  private static final long MAX_STEPS = 5_000_000;

  /**
   * The statistics of a run.
   *
   * @param traceHash a hash of every message and its time
   */
  public record Outcome(
      long seed,
      long virtualNanos,
      int calls,
      int transactions,
      int sums,
      long traceHash,
      Probes probes) {}

  private enum FaultMode {
    STANDARD,
    /** The same faults, on a random {@link ReplicaLayout}. */
    LAYOUTS,
    ACCIDENTS,
    OVERLAPS
  }

  private final FaultMode faultMode;
  private final SimWorld world;
  private final @Nullable SimAccidents accidents;
  private final SimCluster cluster;
  private final ClusterChecker checker;
  private final ClusterFaults injector;
  private final RegisterClients registers;
  private final BankClients bank;
  private final SimGc gc;
  private final SplittableRandom random;
  private final Probes probes = new Probes();

  private ClusterSim(long seed, Path directory, @Nullable ClusterSteps steps, FaultMode faultMode) {
    this.faultMode = faultMode;
    ReplicaLayout layout =
        faultMode == FaultMode.LAYOUTS ? ReplicaLayout.generate(seed) : ReplicaLayout.DEFAULT;
    int stores =
        faultMode == FaultMode.OVERLAPS ? 3 + Math.min(2, Math.floorMod(seed, 5)) : layout.stores();
    random = new SplittableRandom(seed);
    accidents =
        faultMode == FaultMode.ACCIDENTS ? new SimAccidents(stores, random.split(), probes) : null;
    gc = new SimGc(random.split(), probes);
    double drift = random.nextBoolean() ? MAX_DRIFT : 0;
    long storesSeed = random.nextLong();
    RaftstoreConfig config = config(random.nextBoolean(), (int) (seed & 1), (seed & 6) == 6);
    if (seed % 3 == 0) {
      // Rely on Raft's timers only, as when a replica is on TiKV.
      config = config.with("raftstore.store-liveness-timeout", "0s");
    } else if (seed % 3 == 1) {
      // Without this, frequent faults keep the liveness timeout at its maximum.
      config = config.with("raftstore.store-liveness-max-timeout", "0s");
    }
    PdConfig placementConfig = layout.configure(placementConfig(random.nextBoolean()));
    SimLayers layers =
        new SimLayers(
            stores,
            placementConfig,
            directory,
            gc,
            random.split(),
            probes,
            (index, pd) -> extension(steps, index, pd));
    cluster = new SimCluster(storesSeed, stores, drift, config, directory, layers, layers);
    if (steps != null) {
      steps.watch(cluster);
    }
    SimPlacement placement = layers.placement();
    layout.apply(cluster, placement);
    world =
        new SimWorld(
            cluster,
            placement,
            layers.txnLayers(),
            random.split(),
            random.nextInt(3) * 0.01,
            probes);
    checker = new ClusterChecker(cluster, placement, gc, APIVersion.V1);
    injector = new ClusterFaults(world, random.split(), UnaryOperator.identity(), layout);
    registers = new RegisterClients(world);
    bank = new BankClients(world, gc);
    world.onStep(checker::checkStep);
  }

  /**
   * The stores' configuration. Consistency checks run continuously, and stop a store whose data
   * differs. Heartbeats are frequent, so that PD reacts within the fault phase.
   *
   * @param shortLogs makes a peer need a snapshot after a few seconds of downtime
   * @param logWriters the number of log writer threads; with 0 the store loops write the log
   * @param alwaysBatch makes every loop count as busy, so that writes are batched
   */
  static RaftstoreConfig config(boolean shortLogs, int logWriters, boolean alwaysBatch) {
    RaftstoreConfig config =
        RaftstoreConfig.defaults()
            .with("raftstore.store-io-pool-size", logWriters)
            .with("raftstore.pd-heartbeat-tick-interval", REPORT_INTERVAL)
            .with("raftstore.consistency-check-interval", CHECK_INTERVAL)
            .with("raftstore.max-peer-down-duration", PEER_DOWN);
    if (alwaysBatch) {
      config = config.with("raftstore.crowd", 1);
    }
    return shortLogs
        ? config
            .with("raftstore.raft-log-gc-threshold", SHORT_LOG_ENTRIES)
            .with("raftstore.raft-log-gc-count-limit", SHORT_LOG_ENTRIES)
        : config;
  }

  /**
   * PD's configuration. It replaces the peers of stores that stay down, and optionally merges
   * regions.
   */
  static PdConfig placementConfig(boolean merges) {
    Map<String, String> schedule = new HashMap<>();
    schedule.put("max-store-down-time", STORE_DOWN_SECONDS + "s");
    if (merges) {
      schedule.put("split-merge-interval", MERGE_INTERVAL_SECONDS + "s");
    }
    return PdConfig.DEFAULT.with(Map.of("schedule", schedule));
  }

  /**
   * Runs a seed.
   *
   * @param faultSeconds the length of the fault phase, in virtual seconds
   * @throws ClusterViolation if an invariant is violated
   */
  public static Outcome run(long seed, int faultSeconds) {
    return runInTempDirectory(
        seed,
        directory ->
            new ClusterSim(seed, directory, null, FaultMode.STANDARD).simulate(seed, faultSeconds));
  }

  /** Runs a seed, and records its traces for the TLA+ specifications. */
  public static Outcome run(long seed, int faultSeconds, ClusterSteps steps) {
    return runInTempDirectory(
        seed,
        directory ->
            new ClusterSim(seed, directory, steps, FaultMode.STANDARD)
                .simulate(seed, faultSeconds));
  }

  /** Runs a seed with clock jumps, file corruption and disks that revert to old images. */
  public static Outcome runWithAccidents(long seed, int faultSeconds) {
    return runInTempDirectory(
        seed,
        directory ->
            new ClusterSim(seed, directory, null, FaultMode.ACCIDENTS)
                .simulate(seed, faultSeconds));
  }

  /** Runs a seed with one to seven voters, and with learners and zones. */
  public static Outcome runWithRandomLayout(long seed, int faultSeconds) {
    return runInTempDirectory(
        seed,
        directory ->
            new ClusterSim(seed, directory, null, FaultMode.LAYOUTS).simulate(seed, faultSeconds));
  }

  /** Runs three to five stores through {@link OverlappingFaults}. */
  public static Outcome runWithOverlaps(long seed, int faultSeconds) {
    return runInTempDirectory(
        seed,
        directory ->
            new ClusterSim(seed, directory, null, FaultMode.OVERLAPS).simulate(seed, faultSeconds));
  }

  private SimTxnLayer.Extension extension(
      @Nullable ClusterSteps steps, int index, SimPlacement pd) {
    if (accidents != null) {
      return accidents.onStart(index, pd);
    }
    return steps == null ? SimTxnLayer.Extension.NONE : steps.new Incarnation(index);
  }

  /** Runs a simulation in a temporary directory, and adds the seed to any failure. */
  static <T> T runInTempDirectory(long seed, Function<Path, T> simulation) {
    Path directory;
    try {
      directory = Files.createTempDirectory("cluster-sim-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      return simulation.apply(directory);
    } catch (RuntimeException | AssertionError e) {
      throw new ClusterViolation(seed, e);
    } finally {
      Directories.delete(directory);
    }
  }

  private Outcome simulate(long seed, int faultSeconds) {
    try {
      bank.startAccountCreation();
      require(
          injector.runUntilReplicated(world.now() + RECOVERY_TIMEOUT_NANOS),
          "initial replication timed out");
      require(world.runToEnd(world.now() + RECOVERY_TIMEOUT_NANOS), "account creation timed out");
      long end = world.now() + faultSeconds * SimWorld.SECOND;
      for (int i = 0; i < REGISTER_CLIENTS; i++) {
        registers.start(i, random.split(), end);
      }
      for (int i = 0; i < TRANSFER_CLIENTS; i++) {
        bank.startTransferClient(i, random.split(), end);
      }
      bank.startSums(random.split(), end);
      bank.startHistoricalSums(random.split(), end);
      bank.startRacingReader(random.split(), end);
      gc.startAdvancer(world, bank, random.split(), new Phase(world, end));
      if (faultMode == FaultMode.OVERLAPS) {
        new OverlappingFaults(world, injector, random.split()).run(end);
      } else if (accidents == null) {
        injector.run(end);
      } else {
        accidents.run(world, injector, end);
      }
      awaitConvergence();
      checkInvariants();
      return new Outcome(
          seed,
          world.now(),
          registers.history().size(),
          bank.history().size(),
          bank.sumCount(),
          31 * cluster.network().traceHash() + registers.history().hashCode(),
          probes);
    } finally {
      world.abandon();
      cluster.close();
    }
  }

  /** After the faults, waits for the clients to finish and the cluster to converge. */
  private void awaitConvergence() {
    if (!injector.runUntilReplicated(world.now() + RECOVERY_TIMEOUT_NANOS)) {
      throw new ClusterViolation(
          "regions do not become fully replicated: " + injector.describeState());
    }
    require(world.runToEnd(world.now() + RECOVERY_TIMEOUT_NANOS), "clients get no responses");
    registers.startFinalReads(REGISTER_CLIENTS);
    bank.startSettling();
    require(
        world.runToEnd(world.now() + RECOVERY_TIMEOUT_NANOS), "the final reads get no responses");
    world.run(world.now() + GC_WAIT_NANOS);
    bank.startFinalSums();
    require(
        world.runToEnd(world.now() + RECOVERY_TIMEOUT_NANOS), "the final sums get no responses");
    long until = world.now() + RECOVERY_TIMEOUT_NANOS;
    while (!checker.replicasEqual()) {
      require(world.now() < until, checker.firstDifference());
      world.run(world.now() + SimWorld.SECOND);
    }
  }

  private void checkInvariants() {
    checker.checkKeySpaceCoverage();
    require(bank.wrongSums().isEmpty(), bank.wrongSums().toString());
    List<TimestampReplayChecker.Violation> violations =
        TimestampReplayChecker.check(bank.history());
    require(violations.isEmpty(), violations.toString());
    LinearizabilityChecker.Result<Call, Response> result =
        new LinearizabilityChecker<Optional<String>, Call, Response>(new RegisterModel(), MAX_STEPS)
            .check(registers.history());
    require(
        result.verdict() == Verdict.LINEARIZABLE,
        "raw keys are " + result.verdict() + ": " + result.failedPartition());
  }
}
