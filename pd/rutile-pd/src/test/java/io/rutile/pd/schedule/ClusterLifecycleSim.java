package io.rutile.pd.schedule;

import io.rutile.pd.config.PdConfig;
import io.rutile.pd.schedule.SchedulingGoals.Goal;
import io.rutile.pd.schedule.schedulers.KeyRanges;
import io.rutile.pd.schedule.schedulers.SchedulerFactory;
import io.rutile.proto.metapb.StoreState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * Simulates a month of a three-zone cluster with default settings. Each {@link Event} happens once.
 * The seed determines their order and the affected stores, and the idle days in between are
 * skipped. {@link SchedulingGoals} checks the outcome.
 */
final class ClusterLifecycleSim {
  private static final int ZONES = 3;
  private static final long MIB = 1 << 20;
  private static final int MINUTE = 60;
  private static final int DAY = 86_400;

  /**
   * The idle time after which the cluster counts as settled. It is longer than PD takes to see the
   * effect of a move on free space.
   */
  private static final int QUIET_SECONDS = 11 * MINUTE;

  /** The time from a command to the heartbeat with its result, unless it needs a snapshot. */
  private static final int STEP_MILLIS = 40;

  /**
   * Maximum duration of a region patrol. A real PD takes 10 s, but that rate would dominate the
   * test's CPU time.
   */
  private static final int PATROL_SECONDS = 7 * MINUTE;

  private static final String EVICT = "evict-leader-scheduler";

  enum Event {
    GROWTH,
    HOT_SPOT,
    DROPPED_TABLE,
    ROLLING_RESTART,
    FULL_DISK,
    DEAD_STORE,
    LOST_ZONE,
    SCALE_OUT,
    SCALE_IN,
    PD_FAILOVER
  }

  final SchedulingGoals goals;
  private final PdSim sim;
  private final Random random;
  private final int idleTickMillis;

  /** The stores in service. */
  private final List<Long> stores = new ArrayList<>();

  /** The space that other files use on each disk. */
  private final Map<Long, Long> otherFileBytes = new HashMap<>();

  private long lastStore;
  private long lastBusySecond;

  ClusterLifecycleSim(long seed, int storeCount, int regionCount) {
    random = new Random(seed);
    sim =
        new PdSim(
            PdConfig.DEFAULT.with(Map.of("replication", Map.of("location-labels", "zone"))), seed);
    goals = new SchedulingGoals(sim, stores);
    sim.heartbeatSeconds = MINUTE;
    sim.skipsIdleReports = true;
    sim.peerDownAfter = Duration.ofMinutes(10);
    sim.ticksPerSecond = 1000 / STEP_MILLIS;
    sim.reportsEveryTick = true;
    idleTickMillis = Math.min(10_000, PATROL_SECONDS * 1000 * Patrol.MIN_SLICE / regionCount);
    sim.idleTickMillis = idleTickMillis;
    sim.trafficNoise = () -> 0.9 + 0.2 * random.nextDouble();
    sim.capacityBytes = Math.max(1L << 40, 2000 * MIB * regionCount / storeCount);
    sim.freeBytes =
        id ->
            Math.max(
                0,
                sim.store(id).capacityBytes() - sim.store(id).regionBytes - otherFileBytes.get(id));
    while (stores.size() < storeCount) {
      addStore();
    }
    addRegions(regionCount);
    moveTraffic(_ -> true);
  }

  static long zone(long store) {
    return store % ZONES;
  }

  private List<Long> storesIn(long zone) {
    return stores.stream().filter(store -> zone(store) == zone).toList();
  }

  private long addStore() {
    long id = ++lastStore;
    sim.addStore(id, "zone", "z" + zone(id));
    sim.store(id).diskScale = random.nextInt(4) == 0 ? 1.5 : 1;
    otherFileBytes.put(id, random.nextLong(sim.capacityBytes / 20));
    stores.add(id);
    return id;
  }

  private void addRegions(int count) {
    List<List<Long>> unusedStoresByZone =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    for (int id = 1; id <= count; id++) {
      long[] placed = new long[ZONES];
      for (int zone = 0; zone < ZONES; zone++) {
        List<Long> unusedStores = unusedStoresByZone.get(zone);
        if (unusedStores.isEmpty()) {
          unusedStores.addAll(storesIn(zone));
          Collections.shuffle(unusedStores, random);
        }
        placed[(zone + id) % ZONES] = unusedStores.removeLast();
      }
      sim.addRegions(1, id, placed);
      sim.replicas.resize(id, random.nextLong(290, 380) * MIB);
    }
  }

  void runEvents() {
    runEvents(Event.values().length);
  }

  /** Runs only the first {@code eventCount} events. */
  void runEvents(int eventCount) {
    List<Event> events = new ArrayList<>(List.of(Event.values()));
    Collections.shuffle(events, random);
    run(MINUTE);
    settle();
    for (Event event : events.subList(0, eventCount)) {
      sim.skipSeconds(3 * DAY);
      goals.record(Goal.IDLE_COMMANDS, commandsInTenMinutes());
      goals.begin(event.name().toLowerCase(Locale.ROOT).replace('_', ' '));
      lastBusySecond = sim.second();
      apply(event);
      settle();
      goals.checkSettled();
    }
    if (!goals.misses.isEmpty()) {
      throw new AssertionError(String.join("\n", goals.misses));
    }
  }

  private int commandsInTenMinutes() {
    int before = sim.commandCount;
    run(10 * MINUTE);
    return sim.commandCount - before;
  }

  private void apply(Event event) {
    switch (event) {
      case GROWTH -> {
        resizeTable(bytes -> bytes * 3 / 2);
        rebalance();
      }
      case HOT_SPOT -> {
        long zone = random.nextInt(ZONES);
        moveTraffic(id -> zone(sim.leaders.get(id)) == zone);
        rebalance();
      }
      case DROPPED_TABLE -> {
        resizeTable(_ -> 0);
        rebalance();
      }
      case ROLLING_RESTART -> {
        stores.subList(0, 2 * ZONES).forEach(this::restart);
        rebalance();
      }
      case FULL_DISK -> fillDisk();
      case DEAD_STORE -> {
        long store = removableStore();
        sim.dead.add(store);
        stores.remove(store);
        runUntil(
            "the store is down", 40 * MINUTE, () -> sim.image().isDown(sim.image().store(store)));
        drain(store, Goal.REPAIR_TIME);
      }
      case LOST_ZONE -> {
        sim.dead.addAll(storesIn(random.nextInt(ZONES)));
        run(15 * MINUTE);
        sim.dead.removeAll(stores);
        rebalance();
      }
      case SCALE_OUT -> scaleOut();
      case SCALE_IN -> {
        long store = removableStore();
        stores.remove(store);
        beginBlockedRemoval(store);
        drain(store, Goal.REMOVAL_TIME);
      }
      case PD_FAILOVER -> {
        sim.failOver();
        goals.onLoadUnknown();
        goals.record(Goal.COMMANDS_AFTER_FAILOVER, commandsInTenMinutes());
      }
    }
  }

  private long pickRandom(List<Long> ids) {
    return ids.get(random.nextInt(ids.size()));
  }

  /** Picks a store whose zone has enough other stores to take over its replicas. */
  private long removableStore() {
    return pickRandom(stores.stream().filter(store -> storesIn(zone(store)).size() > 2).toList());
  }

  /** Resizes a table, modeled as 5% of the regions (contiguous, at most 2,000). */
  private void resizeTable(LongUnaryOperator change) {
    int count = Math.min(2000, sim.regions.size() / 20);
    int first = random.nextInt(sim.regions.size() - count);
    for (int i = first; i < first + count; i++) {
      long id = sim.image().regions().tree().at(i).id();
      sim.replicas.resize(id, change.applyAsLong(sim.replicas.bytes(id)));
      if (sim.replicas.bytes(id) == 0) {
        sim.traffic.remove(id);
      }
    }
  }

  /** Concentrates all traffic on twelve regions per store. */
  private void moveTraffic(Predicate<Long> filter) {
    List<Long> ids = new ArrayList<>(sim.regions.keySet());
    ids.removeIf(filter.negate());
    Collections.shuffle(ids, random);
    sim.traffic.clear();
    for (long id : ids.subList(0, 12 * stores.size())) {
      sim.traffic.put(
          id, new PdSim.Traffic(MIB, 1000, 1000, MIB / 4, 250).times(0.5 + random.nextDouble()));
    }
    goals.onLoadUnknown();
  }

  private void restart(long store) {
    sim.scheduling.install(
        SchedulerFactory.create(EVICT, SchedulerFactory.withStore(Map.of(), store, KeyRanges.ALL)));
    runUntil(
        "the leaders have left store " + store,
        5 * MINUTE,
        () -> sim.image().regions().onStore(store).leaderCount() == 0);
    sim.dead.add(store);
    run(MINUTE);
    sim.dead.remove(store);
    sim.scheduling.uninstall(EVICT);
  }

  /**
   * Fills one store's disk until 4 GiB are free, and meanwhile restarts a store in another zone.
   */
  private void fillDisk() {
    long full = pickRandom(stores);
    LongUnaryOperator free = sim.freeBytes;
    sim.freeBytes = id -> id == full ? 4L << 30 : free.applyAsLong(id);
    run(MINUTE);
    restart(pickRandom(storesIn((zone(full) + 1) % ZONES)));
    sim.freeBytes = free;
    rebalance();
  }

  /**
   * Takes the store offline while every possible target store is busy, and waits for PD to report
   * the stall.
   */
  private void beginBlockedRemoval(long store) {
    sim.busy.addAll(storesIn(zone(store)));
    run(MINUTE);
    sim.setOffline(store);
    goals.expectsStall = true;
    long startSecond = sim.second();
    runUntil(
        "PD reports why the removal is stalled",
        10 * MINUTE,
        () ->
            sim.scheduling.stalls().stream()
                .anyMatch(
                    stall -> stall.storeId() == store && stall.reason().endsWith("store is busy")));
    goals.record(Goal.MINUTES_TO_STALL_REPORT, (double) (sim.second() - startSecond) / MINUTE);
    sim.busy.clear();
    stores.forEach(sim::reportStore);
  }

  private void rebalance() {
    run(10 * MINUTE);
    goals.checkBalance();
  }

  private void drain(long store, Goal time) {
    long bytes = sim.store(store).regionBytes;
    double minSeconds =
        (double) bytes / storesIn(zone(store)).size() / sim.store(store).snapshotBytesPerSecond();
    long copied = sim.replicas.copiedBytes;
    long startSecond = sim.second();
    // The region patrol finds the replicas to move, so its speed matters here.
    sim.idleTickMillis = Math.min(1000, idleTickMillis / 7);
    runUntil(
        "store " + store + " is empty",
        (long) (10 * minSeconds),
        () -> sim.store(store).regionCount == 0);
    sim.idleTickMillis = idleTickMillis;
    goals.recordTime(time, sim.second() - startSecond, minSeconds, bytes);
    sim.setState(store, StoreState.Tombstone);
    sim.dead.add(store);
    rebalance();
    settle();
    goals.record(Goal.BYTES_MOVED, (double) (sim.replicas.copiedBytes - copied) / bytes);
  }

  /**
   * Adds a store, and measures the time until it reaches 90% of its final size, which is when PD
   * marks it as serving.
   */
  private void scaleOut() {
    long copied = sim.replicas.copiedBytes;
    SimStore store = sim.store(addStore());
    List<Long> sizes = new ArrayList<>();
    sim.idleTickMillis = 1000;

    runUntil("the new store is filled", DAY, () -> sizes.add(store.regionBytes) && isQuiet());
    sim.idleTickMillis = idleTickMillis;
    long bytes = store.regionBytes * 9 / 10;
    goals.recordTime(
        Goal.FILL_TIME,
        sizes.stream().filter(size -> size < bytes).count(),
        (double) bytes / store.snapshotBytesPerSecond(),
        bytes);
    goals.record(
        Goal.BYTES_MOVED, (double) (sim.replicas.copiedBytes - copied) / store.regionBytes);
    goals.checkBalance();
  }

  private void settle() {
    runUntil("the cluster settles", DAY, this::isQuiet);
  }

  private boolean isQuiet() {
    return sim.second() - lastBusySecond >= QUIET_SECONDS;
  }

  private void runUntil(String description, long maxSeconds, BooleanSupplier done) {
    for (long second = 0; !done.getAsBoolean(); second++) {
      if (second > maxSeconds) {
        throw new AssertionError(
            "%s: waited %d s until %s; %s"
                .formatted(goals.event(), maxSeconds, description, sim.scheduling.stalls()));
      }
      run(1);
    }
  }

  private void run(int seconds) {
    for (int second = 0; second < seconds; second++) {
      int commandsBefore = sim.commandCount;
      sim.runSeconds(1);
      if (sim.commandCount != commandsBefore || !sim.scheduling.operators().all().isEmpty()) {
        lastBusySecond = sim.second();
      }
      if (sim.second() % MINUTE == 0) {
        goals.everyMinute();
      }
    }
  }
}
