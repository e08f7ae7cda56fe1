package io.rutile.verify.cluster;

import io.rutile.base.clock.Timers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.kvrpcpb.LeaderInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RegionObserver;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.server.resolvedts.ResolvedTsSettings;
import io.rutile.server.resolvedts.ResolvedTsSubscribers;
import io.rutile.store.Store;
import io.rutile.store.testing.SimCluster;
import io.rutile.verify.trace.Trace;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Records a run of {@link ClusterSim} as traces for the merge and resolved ts specifications. For
 * the latter, every store also runs the real {@link ResolvedTs}.
 */
public final class ClusterSteps {
  private static final int KEYS = 6;
  private static final long RESPONSE_DELAY_NANOS = 3 * SimWorld.MILLI;
  private static final ResolvedTsSettings SETTINGS =
      new ResolvedTsSettings(true, Duration.ofMillis(250), 1L << 20);

  private final RegionSteps regions = new RegionSteps();
  private final ResolvedTsSteps resolvedTsSteps = new ResolvedTsSteps();

  /** The running stores, by ID. */
  private final Map<Long, Incarnation> running = new HashMap<>();

  private @Nullable SimCluster cluster;

  void watch(SimCluster simCluster) {
    cluster = simCluster;
  }

  /** Returns one trace for each prepared merge whose source has three peers. */
  public List<Trace> merges() {
    return regions.merges();
  }

  /** Returns the traces of the busiest keys. */
  public List<Trace> keys() {
    return resolvedTsSteps.longestTraces(KEYS);
  }

  /** One run of a store, from its start until it stops. */
  final class Incarnation implements SimTxnLayer.Extension {
    private final int index;
    private final ResolvedTs resolvedTs = new ResolvedTs(SETTINGS);
    private @Nullable Store store;
    private @Nullable KvEngine engine;

    Incarnation(int index) {
      this.index = index;
    }

    @Override
    public List<RegionObserver> observers() {
      return List.of(
          resolvedTs,
          resolvedTsSteps.observer(),
          regions.observer(() -> engine, () -> store == null ? 0 : store.storeId()));
    }

    @Override
    public void onOpened(SimTxnLayer.Dependencies dependencies) {
      store = dependencies.store();
      engine = dependencies.engine();
      running.values().removeIf(incarnation -> incarnation.index == index);
      running.put(dependencies.store().storeId(), this);
      resolvedTs.start(
          new ResolvedTs.Dependencies(
              dependencies.store(),
              dependencies.storage(),
              () -> CompletableFuture.completedFuture(dependencies.placement().timestamp()),
              (to, request) -> sendCheckLeader(to, request, dependencies.timers()),
              minResolvedTs -> {},
              new Listener(),
              dependencies.pool(),
              dependencies.fibers(),
              dependencies.timers(),
              new MetricRegistry()));
    }

    private CompletableFuture<CheckLeaderResponse> sendCheckLeader(
        long to, CheckLeaderRequest request, Timers timers) {
      CompletableFuture<CheckLeaderResponse> response = new CompletableFuture<>();
      timers.after(RESPONSE_DELAY_NANOS, () -> handleCheckLeader(to, request, response));
      return response;
    }

    private Store store() {
      return Objects.requireNonNull(store);
    }
  }

  /**
   * Listens to resolved timestamps as a change feed does, without making them advance more often.
   */
  private final class Listener implements ResolvedTsSubscribers {
    @Override
    public boolean isEmpty() {
      return true;
    }

    @Override
    public boolean isSubscribed(long regionId) {
      return false;
    }

    @Override
    public Duration interval() {
      return SETTINGS.advanceInterval();
    }

    @Override
    public void onResolved(Region region, long timestamp) {
      resolvedTsSteps.onResolvedTs(region, timestamp);
    }
  }

  private void handleCheckLeader(
      long to, CheckLeaderRequest request, CompletableFuture<CheckLeaderResponse> response) {
    Incarnation target = running.get(to);
    if (target == null || !Objects.requireNonNull(cluster).isUp(target.index)) {
      response.completeExceptionally(new IllegalStateException("store " + to + " is down"));
      return;
    }
    response.complete(checkLeader(target.store(), request));
  }

  /** Handles a CheckLeader request on a store. */
  static CheckLeaderResponse checkLeader(Store store, CheckLeaderRequest request) {
    CheckLeaderResponse.Builder response = CheckLeaderResponse.newBuilder();
    for (LeaderInfo leader : request.getRegionsList()) {
      if (store.readProgress().confirm(leader)) {
        response.addRegions(leader.getRegionId());
      }
    }
    return response.build();
  }
}
