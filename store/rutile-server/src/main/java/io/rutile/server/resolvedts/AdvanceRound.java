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
 * leaders. A region is resolved once a quorum confirms it: its open locks bound the resolved ts,
 * and replicas must reach its applied index to use that resolved ts. Once every region has a
 * quorum, or every store has responded or failed, the results are sent to the followers and the
 * round ends. So a frozen store delays a round only if a region needs its response. TiKV sends the
 * results with the next round's requests instead, which leaves followers one interval behind. A
 * round for watches sends no results.
 *
 * <p>Thread-safe: responses arrive on any thread.
 */
final class AdvanceRound {
  private record Resolved(LedRegion region, LeaderInfo info) {}

  private final long ownStore;
  private final long timestamp;
  private final ReadProgress progress;
  private final CheckLeaderClient checks;
  private final ObjLongConsumer<Region> onResolved;
  private final Runnable done;
  private final Map<Long, LedRegion> open = new HashMap<>();
  private final Map<Long, Set<Long>> followers = new HashMap<>();
  private final List<Resolved> resolved = new ArrayList<>();
  private int unanswered;
  private boolean forWatches;
  private boolean over;

  /**
   * @param timestamp a timestamp fetched from the TSO before the regions were collected, and
   *     lowered to the oldest memory lock
   * @param onResolved receives each resolved region and its resolved ts
   * @param done runs once, when the round ends
   */
  AdvanceRound(
      long ownStore,
      long timestamp,
      List<LedRegion> regions,
      ReadProgress progress,
      CheckLeaderClient checks,
      ObjLongConsumer<Region> onResolved,
      Runnable done) {
    this.ownStore = ownStore;
    this.timestamp = timestamp;
    this.progress = progress;
    this.checks = checks;
    this.onResolved = onResolved;
    this.done = done;
    regions.forEach(region -> open.put(region.id(), region));
  }

  void startForWatches() {
    forWatches = true;
    start();
  }

  void start() {
    Map<Long, CheckLeaderRequest.Builder> requests = new HashMap<>();
    List<LedRegion> all = List.copyOf(open.values());
    for (LedRegion region : all) {
      ReadProgress.State state = progress.state(region.id());
      if (state == null || !state.leader() || state.term() != region.term()) {
        open.remove(region.id());
        continue;
      }
      LeaderInfo info = region.info(state.image().self()).build();
      for (Peer peer : region.region().getPeersList()) {
        if (peer.getStoreId() != ownStore) {
          requests
              .computeIfAbsent(peer.getStoreId(), store -> CheckLeaderRequest.newBuilder())
              .addRegions(info);
        }
      }
      onFollowed(region.id(), ownStore);
    }
    synchronized (this) {
      unanswered = requests.size();
    }
    requests.forEach((store, request) -> {
      CompletionStage<CheckLeaderResponse> answer =
          checks.checkLeader(store, request.setTs(timestamp).build());
      Async.whenComplete(answer, (response, failure) -> onAnswer(store, response));
    });
    endIfDecided();
  }

  private void onAnswer(long store, @Nullable CheckLeaderResponse response) {
    synchronized (this) {
      unanswered--;
      if (response != null && !over) {
        response.getRegionsList().forEach(region -> onFollowed(region, store));
      }
    }
    endIfDecided();
  }

  private void endIfDecided() {
    synchronized (this) {
      if (over || (unanswered > 0 && !open.isEmpty())) {
        return;
      }
      over = true;
    }
    try {
      if (!forWatches) {
        notifyFollowers();
      }
    } finally {
      done.run();
    }
  }

  private synchronized void onFollowed(long regionId, long store) {
    LedRegion region = open.get(regionId);
    if (region == null) {
      return;
    }
    Set<Long> stores = followers.computeIfAbsent(regionId, id -> new HashSet<>());
    stores.add(store);
    if (!region.isQuorum(stores)) {
      return;
    }
    open.remove(regionId);
    long safeTs = region.resolver().resolve(timestamp);
    // A scan may have seen a commit that CDC has not observed yet. This is checked before the
    // applied index is read, so that the index covers that commit too.
    boolean observed = progress.isObserved(regionId, region.resolver().readIndex());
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
      for (Resolved one : resolved) {
        for (Peer peer : one.region().region().getPeersList()) {
          if (peer.getStoreId() != ownStore) {
            byStore.computeIfAbsent(peer.getStoreId(), store -> new ArrayList<>()).add(one.info());
          }
        }
      }
    }
    byStore.forEach((store, infos) -> {
      CheckLeaderRequest announcement =
          CheckLeaderRequest.newBuilder().addAllRegions(infos).setTs(timestamp).build();
      // If this is lost, the next round supersedes it.
      Async.whenComplete(checks.checkLeader(store, announcement), (_, _) -> {});
    });
  }
}
