package io.rutile.server.resolvedts;

import io.rutile.base.error.Async;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.kvrpcpb.LeaderInfo;
import io.rutile.proto.kvrpcpb.ReadState;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.store.read.ReadProgress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to advance the resolved ts of this store's leader regions to a TSO timestamp.
 *
 * <p>First, CheckLeader requests ask the other stores whether their peers still follow this store's
 * leaders. A region is resolved once a quorum confirms its leader. Its pending locks then bound the
 * resolved ts, and replicas must reach the leader's applied index to use that resolved ts. Once
 * every region has a quorum, or every store has responded or failed, the results are sent to the
 * followers and the round ends. So an unresponsive store delays a round only if a region needs its
 * response. TiKV sends the results with the next round's requests instead, which leaves followers
 * one interval behind. An on-demand round for CDC watches ({@link #startForWatches}) does not send
 * the results to followers.
 *
 * <p>Thread-safe: responses arrive on any thread.
 */
final class AdvanceRound {
  private record Resolved(LeaderRegion region, LeaderInfo info) {}

  private final long localStoreId;
  private final long timestamp;
  private final ReadProgress progress;
  private final CheckLeaderClient client;
  private final ObjLongConsumer<Region> onResolved;
  private final Runnable done;
  private final Map<Long, LeaderRegion> pendingRegions = new HashMap<>();
  private final Map<Long, Set<Long>> confirmedStores = new HashMap<>();
  private final List<Resolved> resolved = new ArrayList<>();
  private int pendingResponses;
  private boolean forWatches;
  private boolean finished;

  /**
   * @param timestamp a timestamp fetched from the TSO before the regions were collected, and
   *     lowered to the oldest memory lock
   * @param onResolved receives each resolved region and its resolved ts
   * @param done runs once, when the round ends
   */
  AdvanceRound(
      long localStoreId,
      long timestamp,
      List<LeaderRegion> regions,
      ReadProgress progress,
      CheckLeaderClient client,
      ObjLongConsumer<Region> onResolved,
      Runnable done) {
    this.localStoreId = localStoreId;
    this.timestamp = timestamp;
    this.progress = progress;
    this.client = client;
    this.onResolved = onResolved;
    this.done = done;
    regions.forEach(region -> pendingRegions.put(region.id(), region));
  }

  void startForWatches() {
    forWatches = true;
    start();
  }

  void start() {
    Map<Long, CheckLeaderRequest.Builder> requests = new HashMap<>();
    List<LeaderRegion> all = List.copyOf(pendingRegions.values());
    for (LeaderRegion region : all) {
      ReadProgress.State state = progress.state(region.id());
      if (state == null || !state.leader() || state.term() != region.term()) {
        pendingRegions.remove(region.id());
        continue;
      }
      LeaderInfo info = region.info(state.image().self()).build();
      for (Peer peer : region.region().getPeersList()) {
        if (peer.getStoreId() != localStoreId) {
          requests
              .computeIfAbsent(peer.getStoreId(), store -> CheckLeaderRequest.newBuilder())
              .addRegions(info);
        }
      }
      recordConfirmation(region.id(), localStoreId);
    }
    synchronized (this) {
      pendingResponses = requests.size();
    }
    requests.forEach((store, request) -> {
      CompletionStage<CheckLeaderResponse> future =
          client.checkLeader(store, request.setTs(timestamp).build());
      Async.whenComplete(future, (response, failure) -> onResponse(store, response));
    });
    finishIfComplete();
  }

  private void onResponse(long store, @Nullable CheckLeaderResponse response) {
    synchronized (this) {
      pendingResponses--;
      if (response != null && !finished) {
        response.getRegionsList().forEach(region -> recordConfirmation(region, store));
      }
    }
    finishIfComplete();
  }

  private void finishIfComplete() {
    synchronized (this) {
      if (finished || (pendingResponses > 0 && !pendingRegions.isEmpty())) {
        return;
      }
      finished = true;
    }
    try {
      if (!forWatches) {
        notifyFollowers();
      }
    } finally {
      done.run();
    }
  }

  private synchronized void recordConfirmation(long regionId, long store) {
    LeaderRegion region = pendingRegions.get(regionId);
    if (region == null) {
      return;
    }
    Set<Long> stores = confirmedStores.computeIfAbsent(regionId, id -> new HashSet<>());
    stores.add(store);
    if (!region.isQuorum(stores)) {
      return;
    }
    pendingRegions.remove(regionId);
    long safeTs = region.resolver().resolve(timestamp);
    // A lock scan may have seen a commit that CDC has not observed yet. This is checked before the
    // applied index is read, so that the index covers that commit too.
    boolean observed = progress.isObserved(regionId, region.resolver().scannedIndex());
    ReadProgress.State state = progress.state(regionId);
    if (safeTs == 0 || state == null || !observed) {
      return;
    }
    LeaderInfo info =
        region
            .info(state.image().self())
            .setReadState(
                ReadState.newBuilder().setAppliedIndex(state.appliedIndex()).setSafeTs(safeTs))
            .build();
    if (progress.confirm(info)) {
      resolved.add(new Resolved(region, info));
      onResolved.accept(region.region(), safeTs);
    }
  }

  private void notifyFollowers() {
    Map<Long, List<LeaderInfo>> byStore = new HashMap<>();
    synchronized (this) {
      for (Resolved entry : resolved) {
        for (Peer peer : entry.region().region().getPeersList()) {
          if (peer.getStoreId() != localStoreId) {
            byStore
                .computeIfAbsent(peer.getStoreId(), store -> new ArrayList<>())
                .add(entry.info());
          }
        }
      }
    }
    byStore.forEach((store, infos) -> {
      CheckLeaderRequest notification =
          CheckLeaderRequest.newBuilder().addAllRegions(infos).setTs(timestamp).build();
      // If this is lost, the next round supersedes it.
      Async.whenComplete(client.checkLeader(store, notification), (_, _) -> {});
    });
  }
}
