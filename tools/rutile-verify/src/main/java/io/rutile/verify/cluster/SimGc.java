package io.rutile.verify.cluster;

import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.SafePoints;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Drives GC in a simulated cluster. Clients register the timestamps that they use ("holds"), and
 * the safe point stays below them. Every lock at or below a new safe point is resolved first.
 * Stores poll the safe point independently, so their values differ. The seed chooses whether they
 * collect with the compaction filter, with the GC worker's scans, with a mix, or not at all.
 */
final class SimGc {
  private static final long CALL_TIMEOUT_NANOS = 60 * World.SECOND;

  /** Thresholds at which any garbage triggers a compaction. */
  private static final GcSettings.CompactionThresholds ALWAYS_COMPACT =
      new GcSettings.CompactionThresholds(1, 1, 1);

  private static final int BATCH_KEYS = 2;

  /** The clients whose transactions produce the versions that GC collects. */
  interface Clients {
    /** Returns every key that the clients may lock. */
    List<String> keys();

    /**
     * Determines the outcome of every undetermined transaction.
     *
     * @throws TxnCalls.TimedOut if a region does not respond
     */
    void settle(Fiber self);
  }

  /** Stores the safe point, and lets services hold it back. */
  interface Registry {
    Registry NONE = new Registry() {};

    /** Returns the highest permitted safe point, up to {@code requested}. */
    default long limit(long requested) {
      return requested;
    }

    /** Publishes a safe point, and returns whether that succeeded. */
    default boolean publish(long safePoint) {
      return true;
    }
  }

  private enum Mode {
    DISABLED,
    COMPACTIONS,
    SWEEPS,
    MIXED
  }

  private final TreeMap<Long, Integer> holds = new TreeMap<>();
  private final Mode mode;
  private final Duration pollInterval;
  private final Probes probes;
  private Registry registry = Registry.NONE;
  private Duration retention = Duration.ZERO;
  private Runnable onDropped = () -> {};
  private long safePoint;

  SimGc(SplittableRandom random, Probes probes) {
    this.mode = Mode.values()[random.nextInt(Mode.values().length)];
    this.pollInterval = Duration.ofMillis(500 + random.nextInt(5_000));
    this.probes = probes;
  }

  /** Sets the registry that limits and publishes later safe points. */
  void setRegistry(Registry newRegistry) {
    registry = newRegistry;
  }

  /** Sets {@code gc.retention}, so that stores reject reads below the safe point. */
  void enableRetention() {
    retention = Duration.ofMillis(1);
  }

  boolean hasRetention() {
    return !retention.isZero();
  }

  /** Sets a listener that runs whenever a compaction has dropped versions. */
  void onDropped(Runnable listener) {
    onDropped = listener;
  }

  boolean isEnabled() {
    return mode != Mode.DISABLED;
  }

  /** The GC settings of a store. */
  GcSettings settings(int store) {
    boolean filter = mode == Mode.COMPACTIONS || (mode == Mode.MIXED && store % 2 == 0);
    return new GcSettings(
        BATCH_KEYS, 3, 0, filter, 1.1, false, false, ALWAYS_COMPACT, pollInterval);
  }

  SafePoints currentSafePoints() {
    return SafePoints.ofCluster(safePoint).withRetention(retention);
  }

  /** Returns safe points just below the oldest timestamp that a client still uses. */
  SafePoints safePointsBelowHolds() {
    return SafePoints.ofCluster(oldestHold() - 1);
  }

  /** The current safe point; 0 until GC first advances it. */
  long safePoint() {
    return safePoint;
  }

  /** Holds the safe point below this timestamp until {@link #releaseHold}. */
  void acquireHold(long timestamp) {
    holds.merge(timestamp, 1, Integer::sum);
  }

  void releaseHold(long timestamp) {
    holds.computeIfPresent(timestamp, (any, count) -> count == 1 ? null : count - 1);
  }

  /** Records that a compaction on one store has dropped versions. */
  void recordDropped(long versions) {
    if (versions > 0) {
      probes.hit("versions dropped by a compaction");
      onDropped.run();
    }
  }

  /** Starts a client that advances the safe point periodically. */
  void startAdvancer(World world, Clients clients, SplittableRandom random, Phase phase) {
    if (!isEnabled()) {
      return;
    }
    world.start(
        "safe-point",
        self -> {
          while (phase.isActive()) {
            self.sleep(random.nextLong(6 * World.SECOND));
            try {
              advance(world, self, clients);
            } catch (TxnCalls.TimedOut e) {
              // Retried in the next round.
            }
          }
        });
  }

  /**
   * Settles undetermined transactions, then advances the safe point to just below the oldest
   * timestamp in use.
   *
   * @throws TxnCalls.TimedOut if a region does not respond
   */
  void advance(World world, Fiber self, Clients clients) {
    clients.settle(self);
    long candidate = registry.limit(Math.min(oldestHold(), world.timestamp()) - 1);
    if (!isEnabled() || candidate <= safePoint) {
      return;
    }
    TxnCalls calls = new TxnCalls(world, self);
    for (String key : clients.keys()) {
      calls.resolveAll(key, candidate, world.now() + CALL_TIMEOUT_NANOS);
    }
    if (oldestHold() > candidate && registry.publish(candidate)) {
      safePoint = candidate;
      probes.hit("safe point moved");
    }
  }

  private long oldestHold() {
    return holds.isEmpty() ? Long.MAX_VALUE : holds.firstKey();
  }
}
