package io.rutile.verify.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.region.LocalKeys;
import io.rutile.verify.trace.Trace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records region changes on every store, and translates each prepared merge into the actions of
 * {@code specs/RegionMerge.tla}.
 *
 * <p>A region's log orders its epochs, so its entries can be inferred from the epochs that stores
 * apply.
 */
final class RegionSteps {
  /**
   * A change of a region on one store.
   *
   * @param removed whether the peer was destroyed
   * @param target the target of the region's pending merge, or null
   */
  private record Event(long store, Region region, boolean removed, @Nullable Region target) {}

  private static final int MEMBERS = 3;

  private final List<Event> events = new ArrayList<>();

  /** Creates the observer for one store. */
  RegionObserver observer(Supplier<@Nullable KvEngine> engine, Supplier<Long> store) {
    return new RegionObserver() {
      @Override
      public void onRegionChange(Region region) {
        events.add(new Event(store.get(), region, false, target(engine.get(), region)));
      }

      @Override
      public void onRegionRemoved(Region region) {
        events.add(new Event(store.get(), region, true, null));
      }
    };
  }

  private static @Nullable Region target(@Nullable KvEngine engine, Region region) {
    byte[] stored =
        engine == null ? null : engine.get(Cf.RAFT, LocalKeys.regionState(region.getId()));
    if (stored == null) {
      return null;
    }
    try {
      RegionLocalState state = RegionLocalState.parseFrom(stored);
      return state.getState() == PeerState.Merging
              && state.getRegion().getRegionEpoch().equals(region.getRegionEpoch())
          ? state.getMergeState().getTarget()
          : null;
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns one trace for each prepared merge whose source has three peers. */
  List<Trace> merges() {
    List<Trace> merges = new ArrayList<>();
    Set<String> seenMerges = new HashSet<>();
    for (Event event : events) {
      Region target = event.target();
      if (target != null
          && event.region().getPeersCount() == MEMBERS
          && seenMerges.add(event.region().getId() + "@" + epochOrder(event.region()))) {
        merges.add(new Merge(event.region(), target).toTrace());
      }
    }
    return merges;
  }

  /**
   * Returns a number that orders a region's epochs. The sum works because both components only
   * increase.
   */
  private static long epochOrder(Region region) {
    RegionEpoch epoch = region.getRegionEpoch();
    return epoch.getVersion() + epoch.getConfVer();
  }

  /** One merge, from the time when the first store has prepared it. */
  private final class Merge {
    private final Region source;
    private final Region target;
    private final Map<Long, Integer> stores = new HashMap<>();
    private final TreeMap<Long, String> log = new TreeMap<>();
    private final Map<Long, Integer> appliedPosition = new HashMap<>();
    private final Set<Long> removedTargets = new HashSet<>();
    private final Set<Long> finishedStores = new HashSet<>();
    private final Trace trace = new Trace();
    private int tracedEntries;

    Merge(Region source, Region target) {
      this.source = source;
      this.target = target;
      for (Peer peer : source.getPeersList()) {
        stores.put(peer.getStoreId(), stores.size() + 1);
      }
      for (Event event : events) {
        if (isTarget(event) && !event.removed()) {
          log.merge(epochOrder(event.region()), entry(event.region()), (a, b) -> a);
        }
      }
    }

    private boolean isTarget(Event event) {
      return event.region().getId() == target.getId()
          && epochOrder(event.region()) > epochOrder(target);
    }

    /**
     * Returns "merge" if the target covers the source's range at this epoch, and "change"
     * otherwise. Only the first such epoch is the merge itself.
     */
    private String entry(Region region) {
      boolean sourceIsLeft = source.getEndKey().equals(target.getStartKey());
      boolean coversSource =
          sourceIsLeft
              ? region.getStartKey().equals(source.getStartKey())
              : region.getEndKey().equals(source.getEndKey());
      return coversSource ? "merge" : "change";
    }

    Trace toTrace() {
      boolean merged = false;
      for (Map.Entry<Long, String> entry : log.entrySet()) {
        if (merged) {
          entry.setValue("change");
        }
        merged |= entry.getValue().equals("merge");
      }
      for (Event event : events) {
        Integer store = stores.get(event.store());
        if (store != null && !finishedStores.contains(event.store())) {
          if (event.region().getId() == source.getId()) {
            onSourceEvent(event, store);
          } else if (event.region().getId() == target.getId()) {
            onTargetEvent(event, store);
          }
        }
      }
      return trace;
    }

    private void onSourceEvent(Event event, int store) {
      long distance = epochOrder(event.region()) - epochOrder(source);
      if (distance < 0) {
        return;
      }
      if (event.removed()) {
        trace.step("leave", "store", store);
        finishedStores.add(event.store());
      } else if (distance == 0 && event.target() != null) {
        trace.step("source", "store", store, "entry", "prepare");
      } else if (distance > 0) {
        trace.step("source", "store", store, "entry", "rollback");
        finishedStores.add(event.store());
      }
    }

    /**
     * Whether the event is about an earlier peer of the target region, which the store may have had
     * and lost before this merge.
     */
    private boolean isForEarlierPeer(Event event) {
      return !isTarget(event)
          && target.getPeersList().stream()
              .filter(peer -> peer.getStoreId() == event.store())
              .noneMatch(peer ->
                  event.region().getPeersList().stream()
                      .anyMatch(eventPeer -> eventPeer.getId() == peer.getId()));
    }

    private void onTargetEvent(Event event, int store) {
      if (event.removed()) {
        if (!isForEarlierPeer(event) && removedTargets.add(event.store())) {
          trace.step("remove", "store", store);
        }
        return;
      }
      int position = log.headMap(epochOrder(event.region()), true).size();
      if (!isTarget(event) || position <= appliedPosition.getOrDefault(event.store(), 0)) {
        return;
      }
      List<String> entries = List.copyOf(log.values());
      for (; tracedEntries < position; tracedEntries++) {
        trace.step("grow", "entry", entries.get(tracedEntries));
      }
      appliedPosition.put(event.store(), position);
      trace.step("target", "store", store, "place", position);
    }
  }
}
