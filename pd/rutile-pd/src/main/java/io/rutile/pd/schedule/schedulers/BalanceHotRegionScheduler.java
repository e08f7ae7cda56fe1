package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.filter.Safeguard;
import io.rutile.pd.schedule.hot.Dimension;
import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.pd.schedule.hot.HotPeer;
import io.rutile.pd.schedule.hot.Load;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.operator.OperatorBuilder;
import io.rutile.pd.schedule.operator.OperatorKind;
import io.rutile.pd.schedule.placement.RegionLabels;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import io.rutile.pd.schedule.plan.StoreFilters;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Balances hot region load across stores. Each run considers three kinds of load: reads, writes by
 * leader, and writes by peer. A store that is clearly above the mean moves a hot peer to a target
 * whose load, after the move, is still clearly below the source's current load. The higher of the
 * two loads therefore always falls, and nothing moves back.
 *
 * <p>Each kind of load is balanced in two of the dimensions bytes, keys and queries, in order of
 * priority. A move that helps one dimension must not overload the target in the other, and the
 * second dimension is balanced only when the first yields no move.
 *
 * <p>Random fluctuations in an even load would keep regions moving forever, so a store must be
 * overloaded for five minutes, as in PD. Only leaders, which need no snapshot, move sooner, and
 * only from a store that is far above the mean. Once no operator has run for a while, a move
 * requires a larger imbalance; otherwise fluctuations would eventually push a store past the
 * threshold at which balancing stopped.
 *
 * <p>A move takes several heartbeats to show in the stores' statistics. Until then it counts as
 * pending influence, and the region is not moved again.
 *
 * <p>Owned by: the cluster loop.
 */
public final class BalanceHotRegionScheduler implements Scheduler {
  static final String NAME = "balance-hot-region-scheduler";

  /** The number of heartbeats until a move shows in the statistics. */
  private static final int LAG_REPORTS = 3;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final long MIN_LAG_NANOS = 60 * NANOS_PER_SECOND;

  private static final long OVERLOAD_NANOS = 300 * NANOS_PER_SECOND;

  /**
   * The time without operators after which the cluster counts as settled, and {@link
   * #SETTLED_MARGIN} applies. It leaves time to act on an overload that the last operator caused.
   */
  private static final long SETTLED_NANOS = OVERLOAD_NANOS + 3 * MIN_LAG_NANOS;

  private static final double SETTLED_MARGIN = 0.05;

  /** A store with this multiple of the mean load transfers leaders away immediately. */
  private static final double URGENT_RATIO = 1.5;

  /** A store with this multiple of the mean load transfers leaders away after a minute. */
  private static final double HIGH_RATIO = 1.2;

  private static final long HIGH_NANOS = 60 * NANOS_PER_SECOND;

  /** A peer with less than this share of its store's mean load per region is not moved. */
  private static final double MIN_PEER_LOAD_RATIO = 0.9;

  /** The kinds of load that are balanced separately. */
  private enum LoadKind {
    READ(HotKind.READ, true),
    WRITE_LEADER(HotKind.WRITE, true),
    WRITE_PEER(HotKind.WRITE, false);

    private final HotKind kind;
    private final boolean byLeaders;

    LoadKind(HotKind kind, boolean byLeaders) {
      this.kind = kind;
      this.byLeaders = byLeaders;
    }
  }

  /** A move that the statistics do not reflect yet. */
  private record Pending(LoadKind loadKind, Operator operator, HotPeer peer, long target) {
    boolean isExpired(Planning planning) {
      if (operator.isRunning()) {
        return planning.operators().operator(operator.regionId()) != operator;
      }
      return operator.status() != OperatorStatus.SUCCESS
          || planning.image().nowNanos() - operator.endNanos() > lagNanos();
    }

    private long lagNanos() {
      return Math.max(MIN_LAG_NANOS, LAG_REPORTS * peer.intervalSeconds() * NANOS_PER_SECOND);
    }

    /** The fraction of the move that store statistics do not reflect yet, decaying from 1 to 0. */
    double unreflected(long nowNanos) {
      return operator.isRunning()
          ? 1
          : Math.max(0, 1 - (double) (nowNanos - operator.endNanos()) / lagNanos());
    }
  }

  /**
   * A possible move. Its ratio is the target's load after the move divided by the source's current
   * load; lower is better.
   */
  private record Candidate(Operator operator, HotPeer peer, long target, double ratio) {}

  /** A store that is overloaded in the first or second dimension of a kind of load. */
  private record Overload(LoadKind loadKind, int dimension, long store) {}

  /** The shared inputs of a search for candidates in one dimension. */
  private record Search(
      LoadKind loadKind,
      Dimension first,
      Dimension second,
      Map<Long, Load> loads,
      List<Long> storesByLoad,
      LongToDoubleFunction secondBaselines) {}

  /**
   * The backoff state of an overloaded store for which no move has been found since {@code
   * sinceNanos}, with its load at that time. Searches for a move become less and less frequent,
   * because the stores of a smaller zone stay overloaded forever.
   */
  private record SearchBackoff(long sinceNanos, long searchedNanos, double load) {
    private static final int WAIT_DIVISOR = 4;
    private static final long MAX_WAIT_NANOS = 120 * NANOS_PER_SECOND;
    private static final double RESET_RATIO = 1.1;

    boolean shouldWait(long nowNanos) {
      return nowNanos - searchedNanos
          < Math.min(MAX_WAIT_NANOS, (searchedNanos - sinceNanos) / WAIT_DIVISOR);
    }
  }

  private final HotSettings settings;
  private final Map<Overload, Long> overloadedSince = new HashMap<>();
  private final Map<Overload, SearchBackoff> backoffs = new HashMap<>();
  private final Map<Long, Pending> pending = new HashMap<>();

  BalanceHotRegionScheduler(Map<String, ?> settings) {
    this.settings = HotSettings.parse(settings);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public boolean isBalancer() {
    return true;
  }

  @Override
  public Map<String, Object> settings() {
    return settings.toJson();
  }

  private List<Dimension> dimensions(LoadKind loadKind) {
    return switch (loadKind) {
      case READ -> settings.readPriorities();
      case WRITE_LEADER -> settings.writeLeaderPriorities();
      case WRITE_PEER -> settings.writePeerPriorities();
    };
  }

  private boolean isForbidden(LoadKind loadKind) {
    return loadKind.kind.name().equalsIgnoreCase(settings.forbidRwType());
  }

  @Override
  public Proposal propose(Planning planning) {
    backoffs.keySet().retainAll(overloadedSince.keySet());
    pending.values().removeIf(move -> move.isExpired(planning));
    if (!planning.operators().isAllowed(OperatorKind.HOT_REGION, planning.schedule())) {
      return Proposal.nothing("hot-region-schedule-limit is reached");
    }
    List<LoadKind> order = new ArrayList<>(List.of(LoadKind.values()));
    Collections.rotate(order, planning.random().nextInt(order.size()));
    order.removeIf(this::isForbidden);
    for (LoadKind loadKind : order) {
      Map<Long, Load> loads = loads(planning, loadKind);
      for (int dimension = 0; dimension < 2; dimension++) {
        Candidate best = solve(planning, loadKind, dimension, loads);
        if (best != null) {
          pending.put(
              best.peer.regionId(), new Pending(loadKind, best.operator, best.peer, best.target));
          return Proposal.of(best.operator);
        }
      }
    }
    return Proposal.nothing("no move would improve the balance of hot regions");
  }

  /**
   * Each store's expected load once the pending moves finish. The sum of its hot peers reflects a
   * finished move immediately, and its own statistics only gradually, so the greater is used.
   */
  private Map<Long, Load> loads(Planning planning, LoadKind loadKind) {
    Map<Long, Load> hotPeerLoads = new HashMap<>();
    Map<Long, Load> reported = new HashMap<>();
    for (StoreInfo store : planning.image().liveStores()) {
      if (store.isUp() && !store.isTiFlash()) {
        hotPeerLoads.put(
            store.id(), planning.hot().hotPeerLoad(loadKind.kind, store.id(), loadKind.byLeaders));
        reported.put(store.id(), planning.hot().reportedLoad(loadKind.kind, store.id()));
      }
    }
    for (Pending move : pending.values()) {
      if (move.loadKind == loadKind) {
        double unreflected = move.unreflected(planning.image().nowNanos());
        shift(reported, move.peer.storeId(), move, -unreflected);
        shift(reported, move.target, move, unreflected);
        if (move.operator.isRunning()) {
          shift(
              hotPeerLoads,
              move.peer.storeId(),
              move,
              includesPeer(planning, move.peer.storeId(), move) ? -1 : 0);
          shift(hotPeerLoads, move.target, move, includesPeer(planning, move.target, move) ? 0 : 1);
        }
      }
    }
    if (loadKind != LoadKind.WRITE_LEADER) {
      hotPeerLoads.replaceAll((store, load) -> load.max(loadOf(reported, store)));
    }
    return hotPeerLoads;
  }

  /** Whether the store's hot peer total includes the moving peer. */
  private static boolean includesPeer(Planning planning, long store, Pending move) {
    LoadKind loadKind = move.loadKind;
    HotPeer peer = planning.hot().peer(loadKind.kind, store, move.peer.regionId());
    return peer != null && (peer.leader() || !loadKind.byLeaders);
  }

  private static void shift(Map<Long, Load> loads, long store, Pending move, double share) {
    loads.computeIfPresent(store, (id, load) -> load.plus(move.peer.load().times(share)));
  }

  private @Nullable Candidate solve(
      Planning planning, LoadKind loadKind, int dimension, Map<Long, Load> loads) {
    Dimension first = dimensions(loadKind).get(dimension);
    double mean = mean(loads, first);
    LongToDoubleFunction baselines = baselines(planning, loadKind, loads, first);
    List<Long> sources = new ArrayList<>(loads.keySet());
    sources.removeIf(store ->
        mean < loadKind.kind.threshold().of(first)
            || loadOf(loads, store).of(first)
                <= baselines.applyAsDouble(store) * settings.srcToleranceRatio());
    recordOverloads(loadKind, dimension, sources, planning.image().nowNanos());
    sources.sort(
        Comparator.comparingDouble((Long store) -> loadOf(loads, store).of(first)).reversed());
    List<Long> storesByLoad = new ArrayList<>(loads.keySet());
    storesByLoad.sort(Comparator.comparingDouble(store -> loadOf(loads, store).of(first)));
    Dimension second = dimensions(loadKind).get(1 - dimension);
    Search search =
        new Search(
            loadKind,
            first,
            second,
            loads,
            storesByLoad,
            baselines(planning, loadKind, loads, second));
    long now = planning.image().nowNanos();
    double margin = planning.operators().isIdleFor(SETTLED_NANOS, now) ? SETTLED_MARGIN : 0;
    for (long source : sources) {
      Overload overload = new Overload(loadKind, dimension, source);
      long overloadNanos = now - overloadedSince.getOrDefault(overload, now);
      boolean sustained = overloadNanos >= OVERLOAD_NANOS;
      double earlyRatio = overloadNanos >= HIGH_NANOS ? HIGH_RATIO : URGENT_RATIO;
      double minRatio = sustained ? settings.srcToleranceRatio() + margin : earlyRatio;
      double load = loadOf(loads, source).of(first);
      SearchBackoff last = backoffs.get(overload);
      if (last == null || load > last.load * SearchBackoff.RESET_RATIO) {
        last = new SearchBackoff(now, now, load);
      }
      if (load < baselines.applyAsDouble(source) * minRatio || last.shouldWait(now)) {
        continue;
      }
      Candidate best =
          bestMove(planning, search, source, sustained, settings.greatDecRatio() - margin);
      if (best != null) {
        backoffs.remove(overload);
        return best;
      }
      if (sustained) {
        backoffs.put(overload, new SearchBackoff(last.sinceNanos, now, last.load));
      }
    }
    return null;
  }

  /**
   * Returns the best move from a store, or null. A follower is preferred, because moving a leader
   * also shifts reads to a third store.
   */
  private @Nullable Candidate bestMove(
      Planning planning, Search search, long source, boolean sustained, double maxRatio) {
    if (!sustained && !search.loadKind.byLeaders) {
      return null;
    }
    List<HotPeer> peers = movablePeers(planning, search.loadKind, source, search.first);
    peers.sort(Comparator.comparing(HotPeer::leader));
    Candidate best = null;
    for (HotPeer peer : peers) {
      if (best != null && peer.leader() && !best.peer.leader()) {
        break;
      }
      Candidate candidate =
          bestTarget(planning, search, peer, sustained, best == null ? maxRatio : best.ratio);
      if (candidate != null && (best == null || candidate.ratio < best.ratio)) {
        best = candidate;
      }
    }
    return best;
  }

  private void recordOverloads(LoadKind loadKind, int dimension, List<Long> stores, long nowNanos) {
    overloadedSince
        .keySet()
        .removeIf(old ->
            old.loadKind == loadKind && old.dimension == dimension && !stores.contains(old.store));
    stores.forEach(
        store -> overloadedSince.putIfAbsent(new Overload(loadKind, dimension, store), nowNanos));
  }

  /**
   * The reference load for each store: the cluster's mean or, when balancing replicas, the mean of
   * the store's zone if that is lower. Replicas seldom leave their zone, so the cluster's mean
   * would hide a hot spot in a zone with more stores.
   */
  private static LongToDoubleFunction baselines(
      Planning planning, LoadKind loadKind, Map<Long, Load> loads, Dimension dimension) {
    double mean = mean(loads, dimension);
    List<String> labels = planning.image().config().replication().locationLabels();
    if (loadKind.byLeaders || labels.isEmpty()) {
      return _ -> mean;
    }
    Map<String, Map<Long, Load>> zones = new HashMap<>();
    for (StoreInfo store : planning.image().liveStores()) {
      Load load = loads.get(store.id());
      if (load != null) {
        zones
            .computeIfAbsent(
                store.label(labels.getFirst()).toLowerCase(Locale.ROOT), _ -> new HashMap<>())
            .put(store.id(), load);
      }
    }
    Map<Long, Double> means = new HashMap<>();
    for (Map<Long, Load> zone : zones.values()) {
      double zoneMean = mean(zone, dimension);
      if (zoneMean < mean) {
        zone.keySet().forEach(store -> means.put(store, zoneMean));
      }
    }
    return store -> means.getOrDefault(store, mean);
  }

  private static double mean(Map<Long, Load> loads, Dimension dimension) {
    double sum = 0;
    for (Load load : loads.values()) {
      sum += load.of(dimension);
    }
    return loads.isEmpty() ? 0 : sum / loads.size();
  }

  private static Load loadOf(Map<Long, Load> loads, long store) {
    return loads.getOrDefault(store, Load.NONE);
  }

  private List<HotPeer> movablePeers(
      Planning planning, LoadKind loadKind, long source, Dimension dimension) {
    long minDegree = planning.schedule().hotRegionCacheHitsThreshold();
    List<HotPeer> peers = new ArrayList<>();
    for (HotPeer peer : planning.hot().onStore(loadKind.kind, source)) {
      RegionInfo region = planning.image().regions().region(peer.regionId());
      if (region != null
          && peer.degree() >= minDegree
          && (!loadKind.byLeaders || peer.leader())
          && !pending.containsKey(peer.regionId())
          && planning.operators().operator(peer.regionId()) == null
          && region.isHealthy()
          && !region.inJointState()
          && !planning.labels().denies(region, RegionLabels.SCHEDULE)) {
        peers.add(peer);
      }
    }
    peers.sort(Comparator.comparingDouble((HotPeer peer) -> peer.load().of(dimension)).reversed());
    return peers.subList(0, Math.min(settings.maxPeerNumber(), peers.size()));
  }

  private @Nullable Candidate bestTarget(
      Planning planning, Search search, HotPeer peer, boolean sustained, double maxRatio) {
    RegionInfo region = planning.image().regions().region(peer.regionId());
    Dimension first = search.first;
    double minLoad =
        Math.max(search.loadKind.kind.threshold().of(first), settings.minRates().of(first));
    if (region == null || peer.load().of(first) < minLoad) {
      return null;
    }
    double sourceLoad = loadOf(search.loads, peer.storeId()).of(first);
    boolean mayMovePeer =
        sustained
            && search.loadKind != LoadKind.WRITE_LEADER
            && !isTooColdToMove(planning, peer, first, sourceLoad);
    Safeguard safeguard = null;
    for (long target : search.storesByLoad) {
      double ratio = (loadOf(search.loads, target).of(first) + peer.load().of(first)) / sourceLoad;
      if (ratio > maxRatio) {
        return null;
      }
      if (target == peer.storeId()
          || (!mayMovePeer && region.peerOnStore(target) == null)
          || wouldOverloadSecondDimension(search, peer, target)) {
        continue;
      }
      if (safeguard == null) {
        safeguard = Safeguard.of(planning, region);
      }
      Operator operator = move(planning, search.loadKind, region, safeguard, peer, target);
      if (operator != null) {
        return new Candidate(operator, peer, target, ratio);
      }
    }
    return null;
  }

  /**
   * Whether the peer is too cold to be worth a snapshot. The balance-region scheduler would replace
   * it with a peer of average load, and so undo the move.
   */
  private static boolean isTooColdToMove(
      Planning planning, HotPeer peer, Dimension dimension, double storeLoad) {
    int regions = planning.image().regions().onStore(peer.storeId()).regionCount();
    return peer.load().of(dimension) * regions < storeLoad * MIN_PEER_LOAD_RATIO;
  }

  private boolean wouldOverloadSecondDimension(Search search, HotPeer peer, long target) {
    double moved = peer.load().of(search.second);
    double allowed =
        Math.max(
            loadOf(search.loads, peer.storeId()).of(search.second),
            search.secondBaselines.applyAsDouble(target) * settings.dstToleranceRatio());
    return moved > 0 && loadOf(search.loads, target).of(search.second) + moved > allowed;
  }

  private static @Nullable Operator move(
      Planning planning,
      LoadKind loadKind,
      RegionInfo region,
      Safeguard safeguard,
      HotPeer peer,
      long targetId) {
    StoreInfo target = planning.image().store(targetId);
    if (target == null || !safeguard.isReplicated()) {
      return null;
    }
    String description = loadKind == LoadKind.READ ? "hot-read" : "hot-write";
    Peer targetPeer = region.peerOnStore(targetId);
    if (loadKind.byLeaders && targetPeer != null) {
      boolean allowed =
          !RegionInfo.isLearner(targetPeer)
              && !planning.pinningLeaders().contains(peer.storeId())
              && StoreFilters.leaderTarget(planning, target) == null
              && safeguard.allowsLeader(targetId);
      return allowed
          ? planning
              .plan("transfer-" + description + "-leader", OperatorKind.HOT_REGION, region)
              .leader(targetId)
              .build()
          : null;
    }
    boolean allowed =
        region.sizeMib() <= planning.schedule().maxMovableHotPeerSize()
            && safeguard.allowsMove(peer.storeId(), target)
            && StoreFilters.peerTarget(planning, target) == null;
    if (!allowed) {
      return null;
    }
    OperatorBuilder builder =
        planning
            .plan("move-" + description + "-peer", OperatorKind.HOT_REGION, region)
            .mayLead(safeguard::allowsLeader)
            .remove(peer.storeId());
    if (peer.learner()) {
      return builder.addLearner(targetId).build();
    }
    builder.addVoter(targetId);
    boolean shouldMoveLeader =
        loadKind == LoadKind.READ && StoreFilters.leaderTarget(planning, target) == null;
    return shouldMoveLeader ? builder.leader(targetId).build() : builder.build();
  }
}
