package io.rutile.verify.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.RegionStatus;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.testing.SimCluster;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The invariants of {@link StallSim}, checked against the stores' engines. Used by one thread. */
final class StallChecks {
  private final SimCluster cluster;
  private final Map<String, CompletableFuture<?>> writes = new LinkedHashMap<>();
  private final Map<Long, Long> targetIndexes = new LinkedHashMap<>();

  StallChecks(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** Records a write that puts two keys: {@code key}, and its first letter. */
  void onWrite(String key, CompletionStage<?> result) {
    writes.put(key, result.toCompletableFuture());
  }

  void requireDisjointRanges(int store) {
    List<Region> regions =
        liveRegionStates(store).stream().map(RegionLocalState::getRegion).toList();
    for (int i = 0; i < regions.size(); i++) {
      Region region = regions.get(i);
      for (Region other : regions.subList(0, i)) {
        if (Bytes.overlap(
            region.getStartKey().toByteArray(),
            region.getEndKey().toByteArray(),
            other.getStartKey().toByteArray(),
            other.getEndKey().toByteArray())) {
          throw violation("regions " + region.getId() + " and " + other.getId() + " overlap");
        }
      }
    }
  }

  /**
   * Records the index that each region's replicas have to reach. A fixed target is needed because
   * log GC keeps adding entries.
   */
  void recordTargetIndexes() {
    for (int store = 0; store < cluster.size(); store++) {
      for (RegionStatus status : cluster.store(store).regions()) {
        targetIndexes.merge(status.region().getId(), status.appliedIndex(), Math::max);
      }
    }
  }

  /**
   * Describes what has not recovered, or returns null if every replica is complete and none is
   * stale.
   */
  @Nullable String findUnrecovered() {
    byte[] key = Bytes.EMPTY;
    do {
      RegionHeartbeatRequest report = cluster.pd().locate(key);
      if (report == null) {
        return "no region has the key '" + new String(key, UTF_8) + "'";
      }
      if (!hasCaughtUp(report.getRegion())) {
        return "a replica of region " + report.getRegion().getId() + " is behind";
      }
      key = report.getRegion().getEndKey().toByteArray();
    } while (key.length > 0);
    for (int store = 0; store < cluster.size(); store++) {
      for (RegionLocalState state : liveRegionStates(store)) {
        Region region = state.getRegion();
        if (state.getState() != PeerState.Normal || !isCurrent(region)) {
          return "a stale record of region " + region.getId() + " is left";
        }
      }
      for (RegionStatus status : cluster.store(store).regions()) {
        if (!isCurrent(status.region())) {
          return "a stale peer of region " + status.region().getId() + " is left";
        }
      }
    }
    return writes.entrySet().stream()
        .flatMap(write ->
            Stream.of(write.getKey(), write.getKey().substring(0, 1))
                .map(written ->
                    findMismatch(written, write.getValue().state() == Future.State.SUCCESS)))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /** Checks the counters' reads, and this counter on its recovered leader. */
  void requireAllIncrements(StallCounters counters, String key) {
    String missed = counters.violation();
    if (missed != null) {
      throw violation(missed);
    }
    byte[] bytes = key.getBytes(UTF_8);
    int store = cluster.indexOf(cluster.pd().locate(bytes).getLeader().getStoreId());
    if (!counters.isComplete(key, cluster.engine(store).get(Cf.DEFAULT, DataKeys.of(bytes)))) {
      throw violation("an acknowledged increment of " + key + " is lost");
    }
  }

  private boolean isCurrent(Region region) {
    RegionHeartbeatRequest report = cluster.pd().report(region.getId());
    return report != null && report.getRegion().equals(region);
  }

  private boolean hasCaughtUp(Region region) {
    long targetIndex = targetIndexes.getOrDefault(region.getId(), Long.MAX_VALUE);
    for (Peer peer : region.getPeersList()) {
      RegionStatus status =
          cluster.store(cluster.indexOf(peer.getStoreId())).region(region.getId()).orElse(null);
      if (status == null
          || status.appliedIndex() < targetIndex
          || !status.region().equals(region)) {
        return false;
      }
    }
    return true;
  }

  private @Nullable String findMismatch(String key, boolean acknowledged) {
    byte[] bytes = key.getBytes(UTF_8);
    Set<String> values = new HashSet<>();
    for (Peer peer : cluster.pd().locate(bytes).getRegion().getPeersList()) {
      int store = cluster.indexOf(peer.getStoreId());
      byte[] value = cluster.engine(store).get(Cf.DEFAULT, DataKeys.of(bytes));
      if (acknowledged && value == null) {
        return "store " + store + " lost the acknowledged write of " + key;
      }
      values.add(Arrays.toString(value));
    }
    return values.size() > 1 ? "replicas differ at " + key : null;
  }

  @Nullable Peer peerOn(int store, Region region) {
    return region.getPeersList().stream()
        .filter(peer -> peer.getStoreId() == cluster.storeId(store))
        .findAny()
        .orElse(null);
  }

  private List<RegionLocalState> liveRegionStates(int store) {
    return LocalRecords.regionStates(cluster.engine(store)).stream()
        .filter(state -> state.getState() != PeerState.Tombstone)
        .toList();
  }

  private static String describe(RegionStatus status) {
    return " %s applied=%d leader=%d%s"
        .formatted(
            status.peer().getRole(),
            status.appliedIndex(),
            status.leader() == null ? 0 : status.leader().getId(),
            status.hibernating() ? " hibernated" : "");
  }

  IllegalStateException violation(String message) {
    StringBuilder text = new StringBuilder(message);
    for (int store = 0; store < cluster.size(); store++) {
      text.append("\nstore ").append(store).append(':');
      for (RegionLocalState state : liveRegionStates(store)) {
        Region region = state.getRegion();
        text.append(
            "%n  %d [%s,%s) v%d %s"
                .formatted(
                    region.getId(),
                    region.getStartKey().toStringUtf8(),
                    region.getEndKey().toStringUtf8(),
                    region.getRegionEpoch().getVersion(),
                    state.getState()));
        cluster
            .store(store)
            .region(region.getId())
            .ifPresent(status -> text.append(describe(status)));
      }
    }
    return new IllegalStateException(text.toString());
  }
}
