package io.rutile.pd.schedule;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.RegionTree;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.proto.metapb.Peer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Measures a {@link ClusterLifecycleSim}, and collects the goals that it fails to meet. */
final class SchedulingGoals {
  /** Each goal's limit is the highest value that passes. */
  enum Goal {
    /**
     * These three times are multiples of the minimum time that the receivers' snapshot bandwidth
     * allows.
     */
    REPAIR_TIME(1.5),
    REMOVAL_TIME(1.5),
    FILL_TIME(1.5),
    /** The bytes moved, as a multiple of the minimum that the event requires. */
    BYTES_MOVED(1.2),
    /** These two count the commands sent during ten minutes in which nothing changes. */
    IDLE_COMMANDS(0),
    COMMANDS_AFTER_FAILOVER(0),
    /** These three compare the busiest store with the mean, ten minutes after a change. */
    LEADERS(1.1),
    READ_LOAD(1.25),
    WRITE_LOAD(1.25),
    /** Like {@link #WRITE_LOAD}, but within each zone. */
    ZONE_WRITE_LOAD(1.25),
    /** The number of regions in a settled cluster for which PD has the wrong size. */
    WRONG_SIZES(0),
    /**
     * The number of empty regions in a settled cluster, not counting those between hot regions,
     * which PD does not merge.
     */
    EMPTY_REGIONS(0),
    /** The number of steadily written regions for which PD sees less than half of the load. */
    UNSEEN_LOAD(0),
    /** The time from when work is blocked until PD reports the stall and its reason. */
    MINUTES_TO_STALL_REPORT(5),
    /** The number of other tasks that PD reports as stalled. */
    STALLS(0);

    private final double limit;

    Goal(double limit) {
      this.limit = limit;
    }
  }

  /**
   * The minutes until a load counts as steady: PD's window of five heartbeats, plus one more
   * heartbeat.
   */
  private static final int STEADY_MINUTES = 6;

  /**
   * The minimum number of stores for comparing write load across zones. Every zone receives every
   * write, so in a smaller cluster the stores of a zone with one or two fewer stores necessarily
   * exceed the mean.
   */
  private static final int EVEN_ZONES_STORES = 45;

  final LifecycleChart chart = new LifecycleChart();
  final List<String> misses = new ArrayList<>();

  /**
   * Whether a stall is expected. Stays set until the next stall has been reported and has cleared.
   */
  boolean expectsStall;

  private final PdSim sim;
  private final List<Long> stores;
  private final Map<Goal, Double> worst = new EnumMap<>(Goal.class);
  private final List<String> times = new ArrayList<>();
  private String event = "start";
  private int steadyMinutes;
  private long lastSecond;
  private long copiedBytes;

  /**
   * @param stores a live view of the stores in service
   */
  SchedulingGoals(PdSim sim, List<Long> stores) {
    this.sim = sim;
    this.stores = stores;
  }

  String event() {
    return event;
  }

  void begin(String name) {
    event = name;
    chart.mark(name);
  }

  /** Gives PD time to learn the load, after the traffic has moved or PD has lost its cache. */
  void onLoadUnknown() {
    steadyMinutes = 0;
  }

  void record(Goal goal, double value) {
    worst.merge(goal, value, Math::max);
    if (value > goal.limit) {
      misses.add(
          String.format(
              Locale.ROOT,
              "%s: %s is %.2f, with the recent operators %s",
              event,
              goal,
              value,
              recentOperators()));
    }
  }

  private Map<String, Long> recentOperators() {
    return sim.scheduling.operators().ended().stream()
        .collect(Collectors.groupingBy(Operator::description, TreeMap::new, Collectors.counting()));
  }

  void recordTime(Goal goal, long seconds, double minSeconds, long bytes) {
    times.add("%s: %d GiB in %d min".formatted(event, bytes >> 30, Math.round(seconds / 60.0)));
    record(goal, seconds / minSeconds);
  }

  void everyMinute() {
    steadyMinutes = sim.second() - lastSecond > 60 ? 0 : steadyMinutes + 1;
    lastSecond = sim.second();
    expectsStall &= !sim.busy.isEmpty() || !sim.scheduling.stalls().isEmpty();
    record(Goal.STALLS, expectsStall ? 0 : sim.scheduling.stalls().size());
    if (steadyMinutes > STEADY_MINUTES) {
      record(
          Goal.UNSEEN_LOAD,
          sim.traffic.keySet().stream().filter(this::isLoadUnderreported).count());
    }
    chart.add("Busiest store's leaders, relative to the mean", leaders());
    chart.add("Busiest store's reads, relative to the mean", load(true, false));
    chart.add("Busiest store's writes, relative to its zone's mean", load(false, true));
    chart.add(
        "Snapshots, GiB a minute", (double) (sim.replicas.copiedBytes - copiedBytes) / (1 << 30));
    chart.add("Regions", sim.regions.size());
    copiedBytes = sim.replicas.copiedBytes;
  }

  /** A leader that was just added has no load until the next heartbeat, so any peer counts then. */
  private boolean isLoadUnderreported(long regionId) {
    double half = sim.traffic.get(regionId).bytesWritten() / 2.0;
    HotPeer leader = sim.scheduling.hot().peer(HotKind.WRITE, sim.leaders.get(regionId), regionId);
    if (leader != null) {
      return leader.load().bytes() < half;
    }
    return stores.stream()
        .map(store -> sim.scheduling.hot().peer(HotKind.WRITE, store, regionId))
        .noneMatch(peer -> peer != null && peer.load().bytes() >= half);
  }

  void checkBalance() {
    record(Goal.LEADERS, leaders());
    record(Goal.READ_LOAD, load(true, false));
    record(Goal.ZONE_WRITE_LOAD, load(false, true));
    if (stores.size() >= EVEN_ZONES_STORES) {
      record(Goal.WRITE_LOAD, load(false, false));
    }
  }

  void checkSettled() {
    int wrong = 0;
    int empty = 0;
    for (long id : sim.regions.keySet()) {
      RegionInfo region = sim.image().regions().region(id);
      long bytes = sim.replicas.bytes(id);
      wrong += region.sizeMib() == Math.max(1, bytes >> 20) ? 0 : 1;
      empty += bytes == 0 && hasColdNeighbor(region) ? 1 : 0;
    }
    record(Goal.WRONG_SIZES, wrong);
    record(Goal.EMPTY_REGIONS, empty);
  }

  private boolean hasColdNeighbor(RegionInfo region) {
    RegionTree tree = sim.image().regions().tree();
    return Stream.of(tree.before(region), tree.after(region))
        .anyMatch(other -> other != null && !sim.traffic.containsKey(other.id()));
  }

  private double leaders() {
    return maxToMeanRatio(stores, store -> sim.image().regions().onStore(store).leaderCount());
  }

  private double load(boolean reads, boolean byZone) {
    Map<Long, Double> loads = new HashMap<>();
    sim.traffic.forEach((id, traffic) -> {
      if (reads) {
        loads.merge(sim.leaders.get(id), (double) traffic.bytesRead(), Double::sum);
      } else {
        for (Peer peer : sim.regions.get(id).getPeersList()) {
          loads.merge(peer.getStoreId(), (double) traffic.bytesWritten(), Double::sum);
        }
      }
    });
    return stores.stream()
        .collect(Collectors.groupingBy(store -> byZone ? ClusterLifecycleSim.zone(store) : 0))
        .values()
        .stream()
        .mapToDouble(group -> maxToMeanRatio(group, store -> loads.getOrDefault(store, 0.0)))
        .max()
        .orElseThrow();
  }

  private static double maxToMeanRatio(List<Long> group, ToDoubleFunction<Long> measure) {
    var statistics = group.stream().mapToDouble(measure).summaryStatistics();
    return statistics.getMax() / statistics.getAverage();
  }

  @Override
  public String toString() {
    return worst.entrySet().stream()
            .map(entry ->
                "%s=%.2f".formatted(entry.getKey(), entry.getValue()).toLowerCase(Locale.ROOT))
            .collect(Collectors.joining(" "))
        + " "
        + times;
  }
}
