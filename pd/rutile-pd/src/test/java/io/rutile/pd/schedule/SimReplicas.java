package io.rutile.pd.schedule;

import io.rutile.pd.schedule.hot.HotKind;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.RaftRole;
import io.rutile.raft.core.RaftStatus;
import io.rutile.raft.tracker.ProgressState;
import io.rutile.store.pd.RegionReporter;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionLoad;
import io.rutile.store.region.SplitScan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Simulates the regions of a {@link PdSim}: their sizes, traffic, elections and snapshots. Each
 * leader builds its heartbeats with a real {@link RegionReporter}.
 */
final class SimReplicas {
  private static final int NOISE_SECONDS = 10;
  private static final int MIN_SNAPSHOT_SECONDS = 3;
  private static final long BYTES_PER_KEY = 105;
  private static final long TRUNCATED_INDEX = 5;

  /** A region's leader for one term. */
  private static final class Leader {
    private final long store;
    private final long term;
    private final RegionHandle handle;
    private final RegionReporter reporter;

    /** Whether the leader's next report still has the previous size, or no size. */
    private boolean unmeasured;

    /** The time up to which the leader's counters include requests. */
    private long servedSecond;

    private Leader(long store, long term, RegionHandle handle, RegionReporter reporter) {
      this.store = store;
      this.term = term;
      this.handle = handle;
      this.reporter = reporter;
    }
  }

  /** A snapshot in flight. */
  private static final class SnapshotTransfer {
    private final long regionId;
    private final Peer peer;
    private long remainingBytes;
    private int remainingSeconds;

    private SnapshotTransfer(long regionId, Peer peer, long bytes) {
      this.regionId = regionId;
      this.peer = peer;
      this.remainingBytes = bytes;
      this.remainingSeconds = bytes == 0 ? 1 : MIN_SNAPSHOT_SECONDS;
    }
  }

  /** The region and size that were last added to its stores' totals. */
  private record CountedRegion(Region region, long bytes) {}

  long copiedBytes;

  private final PdSim sim;
  private final SplittableRandom random;
  private final Map<Long, Leader> leaders = new HashMap<>();
  private final Map<Long, Long> sizes = new HashMap<>();
  private final Map<Long, CountedRegion> counted = new HashMap<>();
  private final Map<Long, SnapshotTransfer> transfers = new LinkedHashMap<>();
  private final Map<Long, Double> noise = new HashMap<>();
  private final Set<Long> changed = new TreeSet<>();

  /** Regions whose leader has rejected a write for lack of space, and so steps down. */
  private final Set<Long> steppingDown = new TreeSet<>();

  /** Regions whose next periodic report would differ from the last one. */
  private final Set<Long> dirty = new TreeSet<>();

  /** The stores whose peers counted as down at the last periodic reports. */
  private Set<Long> down = Set.of();

  private long servedSecond;

  SimReplicas(PdSim sim, long seed) {
    this.sim = sim;
    this.random = new SplittableRandom(seed);
  }

  long bytes(long regionId) {
    return sizes.getOrDefault(regionId, sim.regionMib << 20);
  }

  /** Sets the region's size, overriding the default. Later splits and merges divide and add it. */
  void resize(long regionId, long bytes) {
    sizes.put(regionId, bytes);
    dirty.add(regionId);
  }

  void onChanged(long regionId) {
    changed.add(regionId);
  }

  void onSplit(List<Long> regionIds) {
    Long bytes = sizes.get(regionIds.getFirst());
    if (bytes != null) {
      regionIds.forEach(id -> sizes.put(id, bytes / regionIds.size()));
    }
    changed.addAll(regionIds);
  }

  void onMerged(long source, long target) {
    if (sizes.containsKey(source)) {
      sizes.put(target, bytes(target) + sizes.remove(source));
    }
    addToStoreTotals(counted.remove(source), -1);
    leaders.remove(source);
    sim.traffic.remove(source);
    leaders.get(target).unmeasured = true;
    changed.add(target);
  }

  void beginSnapshot(long regionId, Peer peer) {
    transfers.put(peer.getId(), new SnapshotTransfer(regionId, peer, bytes(regionId)));
  }

  /**
   * Transfers one second's worth of snapshot data. Snapshots that share a sender or receiver
   * consume its bandwidth in order.
   */
  void transferSnapshots() {
    transfers.values().removeIf(copy -> !isMember(copy));
    Map<Long, Long> sent = new HashMap<>();
    Map<Long, Long> received = new HashMap<>();
    for (SnapshotTransfer copy : List.copyOf(transfers.values())) {
      SimStore from = sim.store(sim.leaders.get(copy.regionId));
      SimStore to = sim.store(copy.peer.getStoreId());
      if (!from.isAlive() || !to.acceptsSnapshots()) {
        continue;
      }
      long bandwidth =
          Math.min(
              from.snapshotBytesPerSecond() - sent.getOrDefault(from.id, 0L),
              to.snapshotBytesPerSecond() - received.getOrDefault(to.id, 0L));
      long bytes = Math.min(copy.remainingBytes, bandwidth);
      sent.merge(from.id, bytes, Long::sum);
      received.merge(to.id, bytes, Long::sum);
      copy.remainingBytes -= bytes;
      copiedBytes += bytes;
      if (--copy.remainingSeconds <= 0 && copy.remainingBytes == 0) {
        transfers.remove(copy.peer.getId());
        changed.add(copy.regionId);
      }
    }
  }

  private boolean isMember(SnapshotTransfer copy) {
    Region region = sim.regions.get(copy.regionId);
    return region != null
        && region.getPeersList().stream().anyMatch(peer -> peer.getId() == copy.peer.getId());
  }

  /** Adds the traffic since the last call to the load counters. */
  void recordTraffic() {
    sim.traffic.keySet().forEach(this::recordTraffic);
    servedSecond = sim.second();
    noise.clear();
    steppingDown.stream().filter(sim.regions::containsKey).forEach(this::transferAway);
    steppingDown.clear();
  }

  private void transferAway(long id) {
    List<Peer> candidates =
        sim.regions.get(id).getPeersList().stream()
            .filter(peer ->
                peer.getRole() == PeerRole.Voter && sim.store(peer.getStoreId()).acceptsLeaders())
            .toList();
    if (!candidates.isEmpty() && !sim.store(sim.leaders.get(id)).acceptsWrites()) {
      sim.leaders.put(id, candidates.get(random.nextInt(candidates.size())).getStoreId());
      changed.add(id);
    }
  }

  private void recordTraffic(long id) {
    Leader leader = leaders.get(id);
    PdSim.Traffic mean = sim.traffic.get(id);
    if (mean == null || leader == null || sim.dead.contains(leader.store)) {
      return;
    }
    long seconds = sim.second() - Math.max(servedSecond, leader.servedSecond);
    leader.servedSecond = sim.second();
    // Noise averages out over skipped time.
    double factor =
        seconds > NOISE_SECONDS
            ? 1
            : noise.computeIfAbsent(id, _ -> sim.trafficNoise.getAsDouble());
    PdSim.Traffic load = mean.times(seconds * factor);
    for (RegionLoad counters : List.of(leader.handle.load(), sim.store(leader.store).loadOf(id))) {
      counters.onGets(load.gets(), load.keysRead(), load.bytesRead());
    }
    if (load.bytesWritten() > 0 && !sim.store(leader.store).acceptsWrites()) {
      steppingDown.add(id);
      return;
    }
    leader.handle.load().onWritten(load.keysWritten(), load.keysWritten(), load.bytesWritten());
    for (Peer peer : counted.get(id).region.getPeersList()) {
      if (!sim.dead.contains(peer.getStoreId())) {
        long requests = peer.getStoreId() == leader.store ? load.keysWritten() : 0;
        sim.store(peer.getStoreId())
            .loadOf(id)
            .onWritten(requests, load.keysWritten(), load.bytesWritten());
      }
    }
  }

  /** Elects a random live voter in each region whose leader has died. */
  void elect() {
    for (Region region : sim.regions.values()) {
      if (sim.dead.contains(sim.leaders.get(region.getId()))) {
        List<Peer> voters =
            region.getPeersList().stream()
                .filter(peer ->
                    peer.getRole() != PeerRole.Learner && !sim.dead.contains(peer.getStoreId()))
                .toList();
        if (!voters.isEmpty()) {
          sim.leaders.put(region.getId(), voters.get(random.nextInt(voters.size())).getStoreId());
          changed.add(region.getId());
        }
      }
    }
  }

  /**
   * Queues the periodic heartbeats. To save time, a heartbeat that would repeat the previous one
   * may be skipped.
   */
  void heartbeat() {
    if (!sim.skipsIdleReports) {
      changed.addAll(sim.regions.keySet());
      return;
    }
    changed.addAll(dirty);
    dirty.clear();
    changed.addAll(sim.traffic.keySet());
    Set<Long> before = down;
    down =
        sim.dead.stream()
            .filter(store -> downFor(store).compareTo(sim.peerDownAfter) >= 0)
            .collect(Collectors.toSet());
    if (!down.equals(before)) {
      for (Region region : sim.regions.values()) {
        if (region.getPeersList().stream()
            .map(Peer::getStoreId)
            .anyMatch(store -> down.contains(store) != before.contains(store))) {
          changed.add(region.getId());
        }
      }
    }
  }

  /** Reports all regions that the store leads, as it does when it opens a new stream to PD. */
  void reportAllOf(long store) {
    sim.leaders.forEach((id, leader) -> {
      if (leader == store) {
        changed.add(id);
      }
    });
  }

  void reportChanged() {
    List<Long> due = List.copyOf(changed);
    changed.clear();
    for (long id : due) {
      Region region = sim.regions.get(id);
      if (region != null) {
        report(region);
      }
    }
  }

  private void report(Region region) {
    long id = region.getId();
    CountedRegion current = new CountedRegion(region, bytes(id));
    addToStoreTotals(counted.put(id, current), -1);
    addToStoreTotals(current, 1);
    SimStore store = sim.store(sim.leaders.get(id));
    if (!store.isAlive()) {
      return;
    }
    recordTraffic(id);
    Leader leader = leader(region, store);
    if (leader.unmeasured || sim.scheduling.hot().peer(HotKind.WRITE, store.id, id) != null) {
      dirty.add(id);
    } else {
      dirty.remove(id);
    }
    if (!leader.unmeasured) {
      leader.reporter.onMeasured(current.bytes, current.bytes / BYTES_PER_KEY);
    }
    leader.unmeasured = false;
    Peer self =
        region.getPeersList().stream()
            .filter(peer -> peer.getStoreId() == store.id)
            .findFirst()
            .orElseThrow();
    leader.reporter.report(
        region, self, status(region, self, leader.term), TRUNCATED_INDEX, sim.clock.wallMillis());
    if (sizes.containsKey(id)
        && SplitScan.sizes(store.config.split())
            .isOversized(current.bytes, current.bytes / BYTES_PER_KEY)) {
      sim.splitInHalf(region);
    }
  }

  private void addToStoreTotals(CountedRegion region, int sign) {
    if (region != null) {
      for (Peer peer : region.region.getPeersList()) {
        SimStore store = sim.store(peer.getStoreId());
        store.regionCount += sign;
        store.regionBytes += sign * region.bytes;
      }
    }
  }

  private Leader leader(Region region, SimStore store) {
    Leader last = leaders.get(region.getId());
    if (last != null && last.store == store.id) {
      return last;
    }
    RegionHandle handle = new RegionHandle(region.getId(), 0, 0);
    RegionReporter reporter =
        new RegionReporter(
            sim::send, handle, Duration.ofSeconds(1), () -> sim.peerDownAfter, this::downFor);
    reporter.onBecameLeader(sim.clock.wallMillis());
    Leader next = new Leader(store.id, last == null ? 6 : last.term + 1, handle, reporter);
    next.servedSecond = sim.second();
    next.unmeasured = last != null;
    leaders.put(region.getId(), next);
    return next;
  }

  private Duration downFor(long storeId) {
    long since = sim.store(storeId).deadSinceSecond;
    return since < 0 || !sim.reportsDownPeers
        ? Duration.ZERO
        : Duration.ofSeconds(1 + sim.second() - since);
  }

  private RaftStatus status(Region region, Peer self, long term) {
    List<PeerProgress> progress = new ArrayList<>();
    for (Peer peer : region.getPeersList()) {
      boolean learner = peer.getRole() == PeerRole.Learner;
      boolean lags =
          transfers.containsKey(peer.getId())
              || sim.staleCorruptRegions
                  .getOrDefault(peer.getStoreId(), List.of())
                  .contains(region.getId())
              || (learner && sim.corruptPeers.containsKey(peer.getId()));
      long match = lags ? 0 : TRUNCATED_INDEX;
      progress.add(
          new PeerProgress(
              peer.getId(),
              match,
              match + 1,
              ProgressState.REPLICATE,
              match,
              0,
              true,
              0,
              0,
              0,
              learner));
    }
    long index = TRUNCATED_INDEX;
    return new RaftStatus(
        self.getId(),
        RaftRole.LEADER,
        term,
        self.getId(),
        self.getId(),
        index,
        index,
        index,
        index,
        ConfState.getDefaultInstance(),
        progress);
  }
}
