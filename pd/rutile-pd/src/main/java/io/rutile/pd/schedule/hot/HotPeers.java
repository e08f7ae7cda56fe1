package io.rutile.pd.schedule.hot;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.PeerStat;
import io.rutile.proto.pdpb.StoreStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The hot peer cache, and the total load of each store.
 *
 * <p>Write load comes from region heartbeats, and applies to all the region's peers. Read load
 * applies to the peer that serves it. It comes from store heartbeats if the store reports per-peer
 * statistics, and is otherwise attributed to the region's leader.
 *
 * <p>Only peers that reach a threshold are cached, so a quiet region's heartbeat costs little. On a
 * store with many hot peers, the threshold rises to 80% of the {@value #TOP_N}th highest load. A
 * cached peer's hot degree rises by one with each hot report and falls by one with each cold
 * report. The peer is evicted at zero, or after {@value #COOL_DOWN_SECONDS} seconds of cold
 * reports, however long it was hot. A peer that moves keeps its history.
 *
 * <p>Owned by: the cluster loop.
 */
public final class HotPeers {
  /**
   * The approximate limit on cached regions for reads, and separately for writes. A hot region
   * takes more heap here than in the region map.
   */
  static final long MAX_REGIONS = Share.PD_METADATA.bytes() / (16 << 10);

  private static final int TOP_N = 60;
  private static final double TOP_N_RATIO = 0.8;
  private static final int MAX_DEGREE = 1000;

  /** As in PD, where it is two region heartbeats or twelve store heartbeats. */
  private static final int COOL_DOWN_SECONDS = 120;

  /** A peer is evicted after this many missed reports. */
  private static final int MISSED_REPORTS = 5;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final long SWEEP_NANOS = 10 * NANOS_PER_SECOND;

  private static final class Entry {
    private final RollingLoad window = new RollingLoad();
    private HotPeer peer;

    /** The total interval of the reports since the last one that reached the threshold. */
    private long coldSeconds;

    private Entry(HotPeer peer) {
      this.peer = peer;
    }
  }

  /** The cache for reads or for writes. */
  private static final class Table {
    private final Map<Long, Map<Long, Entry>> byStore = new HashMap<>();
    private final Map<Long, List<Long>> storesByRegion = new HashMap<>();
    private final Map<Long, Load> thresholds = new HashMap<>();
    private final Map<Long, RollingLoad> stores = new HashMap<>();
  }

  private final Map<HotKind, Table> tables = new EnumMap<>(HotKind.class);
  private final Map<Long, Boolean> storesWithPeerStats = new HashMap<>();
  private long nextSweepNanos;

  public HotPeers() {
    for (HotKind kind : HotKind.values()) {
      tables.put(kind, new Table());
    }
  }

  private Table table(HotKind kind) {
    Table table = tables.get(kind);
    if (table == null) {
      throw new IllegalStateException("no table of " + kind);
    }
    return table;
  }

  /** Records a region heartbeat. */
  public void report(RegionInfo region, long nowNanos) {
    RegionFlow flow = region.flow();
    if (flow.intervalSeconds() <= 0) {
      updateRoles(region);
      return;
    }
    Load written =
        new Load(flow.bytesWritten(), flow.keysWritten(), Load.writeQueries(flow.queries()));
    migrateMovedPeers(HotKind.WRITE, region);
    for (Peer peer : region.peers()) {
      update(HotKind.WRITE, region, peer, written, flow.intervalSeconds(), nowNanos);
    }
    Peer leader = region.leader();
    if (leader != null && !storesWithPeerStats.containsKey(leader.getStoreId())) {
      Load read = new Load(flow.bytesRead(), flow.keysRead(), Load.readQueries(flow.queries()));
      migrateToLeader(region);
      update(HotKind.READ, region, leader, read, flow.intervalSeconds(), nowNanos);
    }
  }

  /** Updates the stores and roles of a region's hot peers, if a heartbeat has no traffic rate. */
  private void updateRoles(RegionInfo region) {
    migrateMovedPeers(HotKind.WRITE, region);
    if (!storesWithPeerStats.containsKey(region.leaderStoreId())) {
      migrateToLeader(region);
    }
    for (Table table : tables.values()) {
      for (long store : table.storesByRegion.getOrDefault(region.id(), List.of())) {
        Entry entry = table.byStore.getOrDefault(store, Map.of()).get(region.id());
        Peer peer = region.peerOnStore(store);
        if (entry != null && peer != null) {
          HotPeer old = entry.peer;
          entry.peer =
              new HotPeer(
                  region.id(),
                  store,
                  store == region.leaderStoreId(),
                  RegionInfo.isLearner(peer),
                  old.degree(),
                  old.load(),
                  old.intervalSeconds(),
                  old.reportedNanos());
        }
      }
    }
  }

  /** Records a store heartbeat, including any per-peer read statistics. */
  public void report(StoreStats stats, LongFunction<@Nullable RegionInfo> regions, long nowNanos) {
    long seconds = stats.getInterval().getEndTimestamp() - stats.getInterval().getStartTimestamp();
    if (seconds <= 0) {
      return;
    }
    long store = stats.getStoreId();
    total(HotKind.READ, store)
        .add(
            new Load(
                stats.getBytesRead(), stats.getKeysRead(), Load.readQueries(stats.getQueryStats())),
            seconds);
    total(HotKind.WRITE, store)
        .add(
            new Load(
                stats.getBytesWritten(),
                stats.getKeysWritten(),
                Load.writeQueries(stats.getQueryStats())),
            seconds);
    for (PeerStat peerStat : stats.getPeerStatsList()) {
      storesWithPeerStats.put(store, Boolean.TRUE);
      RegionInfo region = regions.apply(peerStat.getRegionId());
      Peer peer = region == null ? null : region.peerOnStore(store);
      if (region != null && peer != null) {
        Load read =
            new Load(
                peerStat.getReadBytes(),
                peerStat.getReadKeys(),
                Load.readQueries(peerStat.getQueryStats()));
        migrateMovedPeers(HotKind.READ, region);
        update(HotKind.READ, region, peer, read, seconds, nowNanos);
      }
    }
  }

  private RollingLoad total(HotKind kind, long store) {
    return table(kind).stores.computeIfAbsent(store, id -> new RollingLoad());
  }

  private void update(
      HotKind kind, RegionInfo region, Peer peer, Load totals, long seconds, long nowNanos) {
    Table table = table(kind);
    Load threshold = table.thresholds.getOrDefault(peer.getStoreId(), kind.threshold());
    Map<Long, Entry> onStore = table.byStore.get(peer.getStoreId());
    Entry entry = onStore == null ? null : onStore.get(region.id());
    boolean hotNow = totals.times(1.0 / seconds).reachesAny(threshold);
    if (entry == null) {
      if (!hotNow
          || !hasRoom(table, region, peer, totals.times(0.5 / seconds).reachesAny(threshold))) {
        return;
      }
      entry = addEntry(table, region, peer);
    }
    entry.window.add(totals, seconds);
    Load load = entry.window.perSecond();
    boolean hot = load.reachesAny(threshold);
    int degree = entry.peer.degree() + (hot ? 1 : -1);
    entry.coldSeconds = hotNow ? 0 : entry.coldSeconds + seconds;
    if (degree <= 0 || entry.coldSeconds >= COOL_DOWN_SECONDS) {
      evict(table, region.id(), peer.getStoreId());
      return;
    }
    entry.peer =
        new HotPeer(
            region.id(),
            peer.getStoreId(),
            peer.getStoreId() == region.leaderStoreId(),
            RegionInfo.isLearner(peer),
            Math.min(degree, MAX_DEGREE),
            load,
            entry.window.longestSeconds(),
            nowNanos);
  }

  /**
   * Whether the table has room for the peer. Under an even load every region is hot, so half of the
   * table is reserved for regions with at least twice the threshold.
   */
  private static boolean hasRoom(
      Table table, RegionInfo region, Peer peer, boolean isAtTwiceThreshold) {
    return table.storesByRegion.size() < (isAtTwiceThreshold ? MAX_REGIONS : MAX_REGIONS / 2)
        || table.storesByRegion.containsKey(region.id())
        || table.byStore.getOrDefault(peer.getStoreId(), Map.of()).size() < TOP_N;
  }

  private static Entry addEntry(Table table, RegionInfo region, Peer peer) {
    Entry entry =
        new Entry(new HotPeer(region.id(), peer.getStoreId(), false, false, 0, Load.NONE, 0, 0));
    table.byStore.computeIfAbsent(peer.getStoreId(), id -> new HashMap<>()).put(region.id(), entry);
    table
        .storesByRegion
        .computeIfAbsent(region.id(), id -> new ArrayList<>(3))
        .add(peer.getStoreId());
    return entry;
  }

  private static void evict(Table table, long regionId, long storeId) {
    Map<Long, Entry> onStore = table.byStore.get(storeId);
    if (onStore != null) {
      onStore.remove(regionId);
    }
    List<Long> stores = table.storesByRegion.get(regionId);
    if (stores != null) {
      stores.remove(storeId);
      if (stores.isEmpty()) {
        table.storesByRegion.remove(regionId);
      }
    }
  }

  /** Moves the entries of stores that the region has left to stores that it has joined. */
  private void migrateMovedPeers(HotKind kind, RegionInfo region) {
    Table table = table(kind);
    List<Long> stores = table.storesByRegion.get(region.id());
    if (stores == null) {
      return;
    }
    for (long store : List.copyOf(stores)) {
      if (region.peerOnStore(store) == null) {
        Peer successor = null;
        for (Peer peer : region.peers()) {
          successor = stores.contains(peer.getStoreId()) ? successor : peer;
        }
        move(table, region.id(), store, successor);
      }
    }
  }

  /** Moves the read entry to the current leader, for stores that report only leaders' reads. */
  private void migrateToLeader(RegionInfo region) {
    Table table = table(HotKind.READ);
    List<Long> stores = table.storesByRegion.get(region.id());
    if (stores == null) {
      return;
    }
    for (long store : List.copyOf(stores)) {
      if (store != region.leaderStoreId()) {
        boolean known = stores.contains(region.leaderStoreId());
        move(table, region.id(), store, known ? null : region.leader());
      }
    }
  }

  private static void move(Table table, long regionId, long from, @Nullable Peer to) {
    Map<Long, Entry> onStore = table.byStore.get(from);
    Entry entry = onStore == null ? null : onStore.get(regionId);
    evict(table, regionId, from);
    if (entry != null && to != null) {
      table.byStore.computeIfAbsent(to.getStoreId(), id -> new HashMap<>()).put(regionId, entry);
      table.storesByRegion.computeIfAbsent(regionId, id -> new ArrayList<>(3)).add(to.getStoreId());
    }
  }

  /** Periodically evicts peers that are no longer reported, and recomputes the thresholds. */
  public void tick(long nowNanos) {
    if (nowNanos - nextSweepNanos < 0) {
      return;
    }
    nextSweepNanos = nowNanos + SWEEP_NANOS;
    for (HotKind kind : HotKind.values()) {
      Table table = table(kind);
      for (Map.Entry<Long, Map<Long, Entry>> store : table.byStore.entrySet()) {
        List<HotPeer> expired = new ArrayList<>();
        for (Entry entry : store.getValue().values()) {
          long allowed = entry.peer.intervalSeconds() * MISSED_REPORTS * NANOS_PER_SECOND;
          if (nowNanos - entry.peer.reportedNanos() > allowed) {
            expired.add(entry.peer);
          }
        }
        expired.forEach(peer -> evict(table, peer.regionId(), store.getKey()));
        table.thresholds.put(store.getKey(), threshold(kind, store.getValue()));
      }
      if (table.storesByRegion.size() >= MAX_REGIONS) {
        table.byStore.keySet().forEach(store -> evictColderHalf(kind, store));
      }
    }
  }

  private void evictColderHalf(HotKind kind, long storeId) {
    List<HotPeer> peers = onStore(kind, storeId);
    peers.stream()
        .skip(Math.max(TOP_N, peers.size() / 2))
        .forEach(peer -> evict(table(kind), peer.regionId(), storeId));
  }

  private static Load threshold(HotKind kind, Map<Long, Entry> onStore) {
    if (onStore.size() < TOP_N) {
      return kind.threshold();
    }
    double[] nth = new double[Dimension.values().length];
    for (Dimension dimension : Dimension.values()) {
      double[] sorted =
          onStore.values().stream()
              .mapToDouble(entry -> entry.peer.load().of(dimension))
              .sorted()
              .toArray();
      nth[dimension.ordinal()] = sorted[sorted.length - TOP_N] * TOP_N_RATIO;
    }
    return new Load(nth[0], nth[1], nth[2]).max(kind.threshold());
  }

  /** Hot peers on a store, the hottest by bytes first. */
  public List<HotPeer> onStore(HotKind kind, long storeId) {
    List<HotPeer> peers = new ArrayList<>();
    table(kind)
        .byStore
        .getOrDefault(storeId, Map.of())
        .values()
        .forEach(entry -> peers.add(entry.peer));
    peers.sort(
        Comparator.comparingDouble((HotPeer peer) -> peer.load().bytes())
            .reversed()
            .thenComparingLong(HotPeer::regionId));
    return peers;
  }

  /** The region's peer on the store, or null if it is not hot. */
  public @Nullable HotPeer peer(HotKind kind, long storeId, long regionId) {
    Entry entry = table(kind).byStore.getOrDefault(storeId, Map.of()).get(regionId);
    return entry == null ? null : entry.peer;
  }

  /** Whether any peer of the region has reached {@code minDegree}. */
  public boolean isHot(long regionId, long minDegree) {
    for (HotKind kind : HotKind.values()) {
      for (long store : table(kind).storesByRegion.getOrDefault(regionId, List.of())) {
        HotPeer peer = peer(kind, store, regionId);
        if (peer != null && peer.degree() >= minDegree) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Whether the target would still carry no more traffic than the source if the region's peer moved
   * there. The hot region scheduler does not undo such a move.
   */
  public boolean moveKeepsBalance(long regionId, long source, long target) {
    return keepsBalance(regionId, source, target, false);
  }

  /** Like {@link #moveKeepsBalance}, for a leader transfer. */
  public boolean transferKeepsBalance(long regionId, long source, long target) {
    return keepsBalance(regionId, source, target, true);
  }

  private boolean keepsBalance(long regionId, long source, long target, boolean asLeader) {
    for (HotKind kind : HotKind.values()) {
      HotPeer peer = peer(kind, source, regionId);
      if (peer == null) {
        continue;
      }
      Load sourceAfter = storeLoad(kind, source, asLeader).plus(peer.load().times(-1));
      Load targetAfter = storeLoad(kind, target, asLeader).plus(peer.load());
      for (Dimension dimension : Dimension.values()) {
        boolean hot = peer.load().of(dimension) >= kind.threshold().of(dimension);
        if (hot && targetAfter.of(dimension) > sourceAfter.of(dimension)) {
          return false;
        }
      }
    }
    return true;
  }

  private Load storeLoad(HotKind kind, long storeId, boolean asLeader) {
    return asLeader && kind == HotKind.WRITE
        ? hotPeerLoad(kind, storeId, true)
        : hotPeerLoad(kind, storeId, false).max(reportedLoad(kind, storeId));
  }

  /** The total load that the store reports. */
  public Load reportedLoad(HotKind kind, long storeId) {
    RollingLoad total = table(kind).stores.get(storeId);
    return total == null ? Load.NONE : total.perSecond();
  }

  /** The sum of the loads of the store's hot peers. */
  public Load hotPeerLoad(HotKind kind, long storeId, boolean leadersOnly) {
    double bytes = 0;
    double keys = 0;
    double queries = 0;
    for (Entry entry : table(kind).byStore.getOrDefault(storeId, Map.of()).values()) {
      if (!leadersOnly || entry.peer.leader()) {
        Load load = entry.peer.load();
        bytes += load.bytes();
        keys += load.keys();
        queries += load.queries();
      }
    }
    return new Load(bytes, keys, queries);
  }
}
