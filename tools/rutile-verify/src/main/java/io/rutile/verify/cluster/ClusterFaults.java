package io.rutile.verify.cluster;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.text.Texts;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.AdminOperators;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.store.disk.DiskActivity.Io;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimLatency;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Injects random faults into a simulated cluster: store crashes and pauses, full, slow and hung
 * disks, partitions, and PD leader loss. It also requests splits, merges, replica moves and leader
 * transfers, in addition to PD's own scheduling.
 */
final class ClusterFaults {
  private static final int MAX_REGIONS = 10;

  /** Longer than an election timeout, so that the other peers can elect a leader. */
  private static final long MIN_ISOLATION_NANOS = 13 * SimWorld.SECOND;

  /** Roughly the time from a transfer's start until the target's vote request arrives. */
  private static final long MAX_TRANSFER_NANOS = 16 * SimWorld.MILLI;

  /** The maximum time until a store detects a broken link. */
  private static final long MAX_DETECTION_NANOS = 300 * SimWorld.MILLI;

  /** The maximum time until PD has a new leader. */
  private static final long MAX_LEADERLESS_NANOS = 8 * SimWorld.SECOND;

  private static final long MAX_SLOW_DISK_NANOS = 300 * SimWorld.MILLI;

  /** Longer than it takes to move the leaders off a hung store. */
  private static final long MAX_HANG_NANOS = 3 * SimWorld.SECOND;

  private final SimWorld world;
  private final SimCluster cluster;
  private final SimPlacement placement;
  private final SplittableRandom random;
  private final UnaryOperator<byte[]> toSplitKey;
  private final ReplicaLayout layout;
  private final Set<Long> seenRegions = new HashSet<>();

  /**
   * @param toSplitKey maps a user key to a split key
   */
  ClusterFaults(SimWorld world, SplittableRandom random, UnaryOperator<byte[]> toSplitKey) {
    this(world, random, toSplitKey, ReplicaLayout.DEFAULT);
  }

  ClusterFaults(
      SimWorld world,
      SplittableRandom random,
      UnaryOperator<byte[]> toSplitKey,
      ReplicaLayout layout) {
    this.layout = layout;
    this.toSplitKey = toSplitKey;
    this.world = world;
    this.cluster = world.cluster;
    this.placement = world.placement;
    this.random = random;
  }

  /** Injects faults until the deadline, then heals everything. */
  void run(long untilNanos) {
    while (world.now() < untilNanos) {
      world.run(Math.min(untilNanos, world.now() + random.nextLong(4 * SimWorld.SECOND)));
      if (random.nextInt(3) == 0) {
        healSome();
      } else {
        injectOne(random.nextInt(24));
      }
      recordRegions();
    }
    healAll();
  }

  private void injectOne(int kind) {
    int store = random.nextInt(cluster.size());
    switch (kind) {
      case 0, 1 -> crash(store);
      case 2 -> {
        if (random.nextInt(4) == 0) {
          world.probes.hit("all stores crashed");
          for (int i = 0; i < cluster.size(); i++) {
            crash(i);
          }
        }
      }
      case 3 -> {
        if (cluster.isUp(store)) {
          world.probes.hit("store paused");
          cluster.pause(store);
        }
      }
      case 4 -> {
        world.probes.hit("link cut one way");
        long other = anotherStore(store);
        cluster.network().cut(cluster.storeId(store), other);
        maybeReportUnreachable(store, other);
      }
      case 5 -> {
        world.probes.hit("link cut both ways");
        long other = anotherStore(store);
        cluster.network().cutBoth(cluster.storeId(store), other);
        maybeReportUnreachable(store, other);
        maybeReportUnreachable(cluster.indexOf(other), cluster.storeId(store));
      }
      case 6 ->
          cluster
              .network()
              .setDropAndDuplicateRates(random.nextDouble() / 10, random.nextDouble() / 10);
      case 7 -> {
        world.probes.hit("disk filled");
        cluster
            .disk(store)
            .setUsage(
                random.nextBoolean() ? DiskSpace.Usage.ALMOST_FULL : DiskSpace.Usage.ALREADY_FULL);
      }
      case 8, 9 -> split();
      case 10 -> placement.loseLeader(random.nextLong(MAX_LEADERLESS_NANOS));
      case 19 -> slowDisk(store);
      case 20 -> {
        if (cluster.isUp(store)) {
          world.probes.hit("store cut from PD");
          cluster.cutFromPd(store);
        }
      }
      default -> {
        RegionInfo region = randomRegion();
        if (region != null) {
          injectOne(kind, region);
        }
      }
    }
  }

  private void injectOne(int kind, RegionInfo region) {
    switch (kind) {
      case 11 -> transferLeader(region);
      case 12 -> isolateLeader(region);
      case 13, 14 -> isolateDuringTransfer(region);
      case 15, 16 -> merge(region);
      case 21, 22 -> hangDisk(cluster.indexOf(region.leaderStoreId()));
      case 23 -> removePeer(region);
      default -> movePeer(region);
    }
  }

  /**
   * Requests a random split, merge, replica move or leader transfer, or makes PD lose its leader.
   * No store is stopped.
   */
  void changeTopology() {
    RegionInfo region = randomRegion();
    if (region == null) {
      return;
    }
    switch (random.nextInt(8)) {
      case 0 -> placement.loseLeader(random.nextLong(MAX_LEADERLESS_NANOS));
      case 1 -> merge(region);
      case 2 -> transferLeader(region);
      case 3, 4 -> split();
      default -> movePeer(region);
    }
  }

  private void slowDisk(int store) {
    world.probes.hit("disk slowed");
    Io io = Io.values()[random.nextInt(Io.values().length)];
    cluster.latency(store).set(io, random.nextLong(MAX_SLOW_DISK_NANOS));
  }

  /**
   * Hangs the log disk, the data disk, or both. A crash during the hang leaves a leader's data
   * ahead of its log, or behind writes that it has acknowledged.
   */
  private void hangDisk(int store) {
    world.probes.hit("disk hung");
    switch (random.nextInt(4)) {
      case 0 -> cluster.latency(store).freeze();
      case 1 -> cluster.latency(store).set(Io.DATA, SimLatency.HUNG);
      default -> cluster.latency(store).set(Io.LOG, SimLatency.HUNG);
    }
    world.run(world.now() + random.nextLong(MAX_HANG_NANOS));
    if (cluster.isUp(store) && random.nextBoolean()) {
      if (isAheadOfLog(store)) {
        world.probes.hit("crash with data ahead of the log");
      }
      crash(store);
    }
  }

  private boolean isAheadOfLog(int store) {
    return cluster.store(store).regions().stream()
        .anyMatch(region ->
            region.appliedIndex() > cluster.log(store).lastIndex(region.region().getId()));
  }

  /**
   * Isolates a leader from its peers, but not from clients, for long enough that the peers can
   * elect a new leader. The old leader must stop serving reads before the new one starts to.
   */
  private void isolateLeader(RegionInfo region) {
    int store = cluster.indexOf(region.leaderStoreId());
    world.probes.hit("leader isolated");
    isolate(store, true);
  }

  /**
   * Isolates a leader just after it has begun a leader transfer. The target of a transfer need not
   * wait for the old leader's lease to expire.
   */
  private void isolateDuringTransfer(RegionInfo region) {
    if (transferLeader(region)) {
      world.run(world.now() + random.nextLong(MAX_TRANSFER_NANOS));
      world.probes.hit("leader isolated while handing over");
      isolate(cluster.indexOf(region.leaderStoreId()), false);
    }
  }

  private void isolate(int store, boolean bothWays) {
    long storeId = cluster.storeId(store);
    for (int i = 0; i < cluster.size(); i++) {
      if (i != store) {
        cluster.network().cut(cluster.storeId(i), storeId);
        if (bothWays) {
          cluster.network().cut(storeId, cluster.storeId(i));
        }
      }
    }
    world.run(world.now() + MIN_ISOLATION_NANOS + random.nextLong(MIN_ISOLATION_NANOS));
    cluster.network().heal();
  }

  private long anotherStore(int store) {
    int other = (store + 1 + random.nextInt(cluster.size() - 1)) % cluster.size();
    return cluster.storeId(other);
  }

  void crash(int store) {
    if (cluster.isUp(store)) {
      world.probes.hit("store crashed");
      cluster.crash(store);
      for (int i = 0; i < cluster.size(); i++) {
        maybeReportUnreachable(i, cluster.storeId(store));
      }
    }
  }

  /**
   * Sometimes tells the store, after a delay, that the other store is unreachable. Otherwise the
   * store merely stops receiving its messages.
   */
  private void maybeReportUnreachable(int store, long other) {
    if (random.nextInt(3) == 0) {
      return;
    }
    long delay = random.nextLong(MAX_DETECTION_NANOS);
    world.start(
        "notice-" + store,
        self -> {
          self.sleep(delay);
          if (cluster.isUp(store)) {
            world.probes.hit("broken link noticed");
            cluster.store(store).onStoreUnreachable(other);
          }
        });
  }

  private void healSome() {
    cluster.network().heal();
    for (int i = 0; i < cluster.size(); i++) {
      if (random.nextBoolean()) {
        heal(i);
      }
    }
  }

  private void healAll() {
    cluster.network().heal();
    for (int i = 0; i < cluster.size(); i++) {
      heal(i);
    }
  }

  private void heal(int store) {
    cluster.resume(store);
    cluster.latency(store).heal();
    cluster.reconnectToPd(store);
    cluster.disk(store).setUsage(DiskSpace.Usage.NORMAL);
    if (!cluster.isUp(store)) {
      cluster.start(store);
    }
  }

  /** Runs until every region has the replicas of the layout. Returns false on a timeout. */
  boolean runUntilReplicated(long untilNanos) {
    while (!isReplicated()) {
      if (world.now() >= untilNanos) {
        return false;
      }
      world.run(world.now() + SimWorld.SECOND);
    }
    recordRegions();
    placement.regions().forEach(region -> seenRegions.remove(region.id()));
    if (!seenRegions.isEmpty()) {
      world.probes.hit("region merged");
    }
    return true;
  }

  /** Describes the regions and the running operators, for a failure message. */
  String describeState() {
    List<String> regions =
        placement.regions().stream()
            .map(region ->
                Texts.format(
                    "%s led by store %d, pending %s, %s",
                    region,
                    region.leaderStoreId(),
                    ids(region.pendingPeers()),
                    region.peers().stream().map(ClusterFaults::describe).toList()))
            .toList();
    return "regions " + regions + ", running operators " + placement.runningOperators();
  }

  private static String describe(Peer peer) {
    return peer.getRole() + " " + peer.getId() + " on store " + peer.getStoreId();
  }

  private static List<Long> ids(List<Peer> peers) {
    return peers.stream().map(Peer::getId).toList();
  }

  private void recordRegions() {
    placement.regions().forEach(region -> seenRegions.add(region.id()));
  }

  private boolean isReplicated() {
    byte[] end = new byte[0];
    List<RegionInfo> regions = placement.regions();
    for (RegionInfo region : regions) {
      boolean settled = region.pendingPeers().isEmpty() && layout.matches(region.peers());
      if (!settled || Bytes.compare(region.startKey(), end) != 0) {
        return false;
      }
      end = region.endKey();
    }
    return !regions.isEmpty() && end.length == 0;
  }

  // Admin operations.

  /** Returns a random region, or null if PD knows no region leader. */
  private @Nullable RegionInfo randomRegion() {
    List<RegionInfo> regions = placement.regions();
    return regions.isEmpty() ? null : regions.get(random.nextInt(regions.size()));
  }

  void split() {
    if (placement.regions().size() >= MAX_REGIONS) {
      return;
    }
    byte[] key =
        toSplitKey.apply(
            new byte[] {(byte) ('a' + random.nextInt(26)), (byte) random.nextInt(128)});
    RegionInfo region = placement.locate(key);
    if (region == null) {
      return;
    }
    int store = cluster.indexOf(region.leaderStoreId());
    if (cluster.isUp(store) && !cluster.isPaused(store)) {
      cluster
          .store(store)
          .splitRegion(region.id(), region.epoch(), List.of(key))
          .whenComplete((regions, failure) -> {
            if (failure == null) {
              world.probes.hit("region split");
            }
          });
    }
  }

  /** Merges a region into its right neighbor. */
  private void merge(RegionInfo source) {
    RegionInfo target = source.endKey().length == 0 ? null : placement.locate(source.endKey());
    if (target != null) {
      placement.startAdminOperator(new AdminOperators.Merge(source.id(), target.id()));
    }
  }

  /** Returns whether the transfer operator was started. */
  private boolean transferLeader(RegionInfo region) {
    Peer target = region.peers().get(random.nextInt(region.peers().size()));
    if (target.getRole() != PeerRole.Voter || target.getStoreId() == region.leaderStoreId()) {
      return false;
    }
    return placement.startAdminOperator(
        new AdminOperators.TransferLeader(region.id(), target.getStoreId()));
  }

  /** Moves a replica in one joint change, or adds an extra one, which PD must remove again. */
  private void movePeer(RegionInfo region) {
    List<Long> free = freeStores(region);
    if (free.isEmpty()) {
      return;
    }
    long to = free.get(random.nextInt(free.size()));
    long from = region.peers().get(random.nextInt(region.peers().size())).getStoreId();
    placement.startAdminOperator(
        switch (random.nextInt(3)) {
          case 0 -> new AdminOperators.AddPeer(region.id(), to, false);
          case 1 -> new AdminOperators.AddPeer(region.id(), to, true);
          default -> new AdminOperators.TransferPeer(region.id(), from, to);
        });
  }

  /**
   * Removes a random peer with an admin operator, which demotes a voter first only if that lowers
   * the quorum. PD's schedulers demote it in any case.
   */
  private void removePeer(RegionInfo region) {
    long store = region.peers().get(random.nextInt(region.peers().size())).getStoreId();
    placement.startAdminOperator(new AdminOperators.RemovePeer(region.id(), store));
  }

  private List<Long> freeStores(RegionInfo region) {
    List<Long> free = new ArrayList<>();
    for (int i = 0; i < cluster.size(); i++) {
      long id = cluster.storeId(i);
      if (region.peerOnStore(id) == null) {
        free.add(id);
      }
    }
    return free;
  }
}
