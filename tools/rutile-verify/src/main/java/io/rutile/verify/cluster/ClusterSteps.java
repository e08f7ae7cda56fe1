package io.rutile.verify.cluster;

import io.rutile.base.clock.Timers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderResponse;
import io.rutile.proto.kvrpcpb.LeaderInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RegionObserver;
import io.rutile.server.resolvedts.Followers;
import io.rutile.server.resolvedts.ResolvedTs;
import io.rutile.server.resolvedts.ResolvedTsSettings;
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
  private static final long ANSWER_NANOS = 3 * SimWorld.MILLI;
  private static final ResolvedTsSettings SETTINGS =
      new ResolvedTsSettings(true, Duration.ofMillis(250), 1L << 20);

  private final RegionSteps regions = new RegionSteps();
  private final SafeSteps safe = new SafeSteps();

  /** The running stores, by ID. */
  private final Map<Long, Incarnation> running = new HashMap<>();

  private @Nullable SimCluster cluster;

  void watch(SimCluster watched) {
    cluster = watched;
  }

  /** Returns one trace for each merge that was prepared. */
  public List<Trace> merges() {
    return regions.merges();
  }

  /** Returns the traces of the busiest keys. */
  public List<Trace> keys() {
    return safe.busiest(KEYS);
  }

  /** One run of a store, from its start until it stops. */
  final class Incarnation implements SimUpper.Extension {
    private final int index;
    private final ResolvedTs resolved = new ResolvedTs(SETTINGS);
    private @Nullable Store store;
    private @Nullable KvEngine engine;

    Incarnation(int index) {
      this.index = index;
    }

    @Override
    public List<RegionObserver> observers() {
      return List.of(
          resolved,
          safe.observer(),
          regions.observer(() -> engine, () -> store == null ? 0 : store.storeId()));
    }

    @Override
    public void onOpened(SimUpper.Parts parts) {
      store = parts.store();
      engine = parts.engine();
      running.values().removeIf(incarnation -> incarnation.index == index);
      running.put(parts.store().storeId(), this);
      resolved.start(
          new ResolvedTs.Parts(
              parts.store(),
              parts.storage(),
              () -> CompletableFuture.completedFuture(parts.placement().timestamp()),
              (to, question) -> ask(to, question, parts.timers()),
              least -> {},
              new Listener(),
              parts.pool(),
              parts.fibers(),
              parts.timers(),
              new MetricRegistry()));
    }

    private CompletableFuture<CheckLeaderResponse> ask(
        long to, CheckLeaderRequest question, Timers timers) {
      CompletableFuture<CheckLeaderResponse> answer = new CompletableFuture<>();
      timers.after(ANSWER_NANOS, () -> answer(to, question, answer));
      return answer;
    }

    private Store store() {
      return Objects.requireNonNull(store);
    }
  }

  /** Listens to resolved timestamps as a change feed does, without triggering extra rounds. */
  private final class Listener implements Followers {
    @Override
    public boolean isEmpty() {
      return true;
    }

    @Override
    public boolean follows(long regionId) {
      return false;
    }

    @Override
    public Duration interval() {
      return SETTINGS.advanceInterval();
    }

    @Override
    public void onResolved(Region region, long timestamp) {
      safe.announced(region, timestamp);
    }
  }

  private void answer(
      long to, CheckLeaderRequest question, CompletableFuture<CheckLeaderResponse> answer) {
    Incarnation asked = running.get(to);
    if (asked == null || !Objects.requireNonNull(cluster).isUp(asked.index)) {
      answer.completeExceptionally(new IllegalStateException("store " + to + " is down"));
      return;
    }
    answer.complete(checkLeader(asked.store(), question));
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
