package io.rutile.verify.cluster;

import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.gc.SafePoints;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The safe point of a simulated cluster: who still works with older timestamps holds it back, and
 * every lock at or below it is resolved before it moves. Each store asks for it when its own time
 * has come, so that they know different ones, and collects as the seed decides: by compactions, by
 * sweeps, or some stores this way and some that, or nobody.
 */
final class SimGarbage {
  private static final long CALLS_NANOS = 60 * SimWorld.SECOND;

  /** Any garbage is enough for a compaction. */
  private static final GcSettings.CompactAt AT_ONCE = new GcSettings.CompactAt(1, 1, 1);

  private static final int BATCH_KEYS = 2;

  /** The transactions whose versions are collected. */
  interface Clients {
    /** Every key that they may lock. */
    List<String> keys();

    /**
     * Finds out the outcome of each transaction whose client did not learn it.
     *
     * @throws TxnCalls.GivenUp when a region does not answer
     */
    void settle(Fiber self);
  }

  /** Where safe points are kept, and where services hold them back. */
  interface Registry {
    Registry NONE = new Registry() {};

    /** How far GC may go now, if it wants to go so far. */
    default long limit(long wanted) {
      return wanted;
    }

    /** Makes a safe point known; returns whether that succeeded. */
    default boolean publish(long safePoint) {
      return true;
    }
  }

  private enum Way {
    NOT_AT_ALL,
    COMPACTIONS,
    SWEEPS,
    MIXED
  }

  private final TreeMap<Long, Integer> open = new TreeMap<>();
  private final Way way;
  private final Duration pollInterval;
  private final Probes probes;
  private Registry registry = Registry.NONE;
  private Duration retention = Duration.ZERO;
  private Runnable onDropped = () -> {};
  private long safePoint;

  SimGarbage(SplittableRandom random, Probes probes) {
    this.way = Way.values()[random.nextInt(Way.values().length)];
    this.pollInterval = Duration.ofMillis(500 + random.nextInt(5_000));
    this.probes = probes;
  }

  /** From now on safe points go through the registry. */
  void use(Registry given) {
    registry = given;
  }

  /** Sets {@code gc.retention}, with which stores refuse reads below the safe point. */
  void enableRetention() {
    retention = Duration.ofMillis(1);
  }

  boolean hasRetention() {
    return !retention.isZero();
  }

  /** The listener runs whenever a compaction has dropped versions. */
  void onDropped(Runnable listener) {
    onDropped = listener;
  }

  boolean isCollected() {
    return way != Way.NOT_AT_ALL;
  }

  /** How a store collects. */
  GcSettings settings(int store) {
    boolean filter = way == Way.COMPACTIONS || (way == Way.MIXED && store % 2 == 0);
    return new GcSettings(BATCH_KEYS, 3, 0, filter, 1.1, false, false, AT_ONCE, pollInterval);
  }

  SafePoints inForce() {
    return SafePoints.ofCluster(safePoint).withRetention(retention);
  }

  /** The newest timestamp that nobody works with. */
  SafePoints belowHolds() {
    return SafePoints.ofCluster(oldestOpen() - 1);
  }

  /** Reads at or above it must find everything; 0 while nothing may be collected. */
  long safePoint() {
    return safePoint;
  }

  /** Somebody works with this timestamp, until {@link #end}. */
  void begin(long timestamp) {
    open.merge(timestamp, 1, Integer::sum);
  }

  void end(long timestamp) {
    open.computeIfPresent(timestamp, (any, count) -> count == 1 ? null : count - 1);
  }

  /** A compaction on one store has dropped versions. */
  void dropped(long versions) {
    if (versions > 0) {
      probes.hit("versions dropped by a compaction");
      onDropped.run();
    }
  }

  /** Moves the safe point now and then. */
  void startKeeper(SimWorld world, Clients clients, SplittableRandom random, long untilNanos) {
    if (!isCollected()) {
      return;
    }
    world.start(
        "safe-point",
        self -> {
          while (world.now() < untilNanos) {
            self.sleep(random.nextLong(6 * SimWorld.SECOND));
            try {
              advance(world, self, clients);
            } catch (TxnCalls.GivenUp e) {
              // It stays where it is for now.
            }
          }
        });
  }

  /**
   * Moves the safe point up to everybody who still works with a timestamp. Transactions whose end
   * is not known are brought to one first.
   *
   * @throws TxnCalls.GivenUp when a region does not answer
   */
  void advance(SimWorld world, Fiber self, Clients clients) {
    clients.settle(self);
    long point = registry.limit(Math.min(oldestOpen(), world.placement.timestamp()) - 1);
    if (!isCollected() || point <= safePoint) {
      return;
    }
    TxnCalls calls = new TxnCalls(world, self);
    for (String key : clients.keys()) {
      calls.resolveAll(key, point, world.now() + CALLS_NANOS);
    }
    if (oldestOpen() > point && registry.publish(point)) {
      safePoint = point;
      probes.hit("safe point moved");
    }
  }

  private long oldestOpen() {
    return open.isEmpty() ? Long.MAX_VALUE : open.firstKey();
  }
}
