package io.rutile.store.testing;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ReleasedRemnants;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.pdpb.StoreReport;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.proto.replicationmodepb.StoreDRAutoSyncStatus;
import io.rutile.store.pd.PdGateway;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A scripted PD that answers immediately and sends the operators that a test asks for. There is one
 * per cluster, and each store has its own {@link #gateway}; stores must open one at a time.
 * Requests and heartbeats may come from any thread.
 */
public final class SimPd implements SimDriver {
  private static final long CLUSTER_ID = 7;

  private final Clock clock;
  private final Map<Long, Store> stores = new ConcurrentSkipListMap<>();
  private final ReportedRegions reports = new ReportedRegions();
  private final Map<Long, StoreStats> storeStats = new ConcurrentSkipListMap<>();
  private final Map<Long, RecoveryPlan> plans = new ConcurrentSkipListMap<>();
  private final Map<Long, Buckets> buckets = new ConcurrentSkipListMap<>();
  private final Map<Long, StoreReport> storeReports = new ConcurrentSkipListMap<>();
  private final Map<Long, Consumer<RegionHeartbeatResponse>> listeners =
      new ConcurrentSkipListMap<>();
  private final Map<Long, StoreLabel> labels = new ConcurrentSkipListMap<>();
  private final Map<Long, StoreDRAutoSyncStatus> replicationStates = new ConcurrentSkipListMap<>();
  private volatile ReplicationStatus replication = ReplicationStatus.getDefaultInstance();
  private volatile boolean keepsRemnants;
  private volatile long hiddenRegionId;
  private long nextId = 1;
  private long lastTs;
  private @Nullable Region firstRegion;

  public SimPd(Clock clock) {
    this.clock = clock;
  }

  @Override
  public PdGateway gateway() {
    return new Gateway();
  }

  public synchronized long allocId() {
    return nextId++;
  }

  /** Restarts ID allocation at {@code next}, like a PD that was restored from an old backup. */
  public synchronized void rewindIds(long next) {
    nextId = next;
  }

  /** Returns a timestamp greater than all earlier ones. */
  public synchronized long timestamp() {
    lastTs = Math.max(lastTs + 1, TimeStamp.compose(clock.wallMillis(), 0));
    return lastTs;
  }

  public synchronized void setState(long storeId, StoreState state) {
    stores.computeIfPresent(storeId, (id, store) -> store.toBuilder().setState(state).build());
  }

  /** Overrides a store's git hash until it restarts. */
  public synchronized void setGitHash(long storeId, String hash) {
    stores.computeIfPresent(storeId, (id, store) -> store.toBuilder().setGitHash(hash).build());
  }

  /** Adds a label to a store, regardless of what it registers. */
  public void setLabel(long storeId, String key, String value) {
    labels.put(storeId, StoreLabel.newBuilder().setKey(key).setValue(value).build());
  }

  /** Sets the replication status that stores receive. */
  public void setReplication(ReplicationStatus status) {
    replication = status;
  }

  /** The DR state that the store last reported. */
  public @Nullable StoreDRAutoSyncStatus replicationState(long storeId) {
    return replicationStates.get(storeId);
  }

  /**
   * Makes lookups by this region ID fail, as they do between the first heartbeats of a split's
   * child and its parent.
   */
  public void hideRegionById(long regionId) {
    hiddenRegionId = regionId;
  }

  /** Returns the region's latest heartbeat, or null. */
  public @Nullable RegionHeartbeatRequest report(long regionId) {
    return reports.get(regionId);
  }

  /** Returns the latest heartbeat of every region, ordered by region ID. */
  public List<RegionHeartbeatRequest> reports() {
    return reports.all();
  }

  /** Returns the latest heartbeat of the region that contains {@code key}, or null. */
  public @Nullable RegionHeartbeatRequest locate(byte[] key) {
    return reports.locate(key);
  }

  /** The statistics in the store's last heartbeat. */
  public @Nullable StoreStats storeStats(long storeId) {
    return storeStats.get(storeId);
  }

  /** The latest reported buckets of a region. */
  public @Nullable Buckets buckets(long regionId) {
    return buckets.get(regionId);
  }

  /** Sends the store this recovery plan until it has reported the step. */
  public void setRecoveryPlan(long storeId, RecoveryPlan plan) {
    plans.put(storeId, plan);
  }

  /**
   * If {@code keep} is set, acts as a PD that supports remnants and releases none; otherwise, as an
   * older PD without that support.
   */
  public void keepRemnants(boolean keep) {
    keepsRemnants = keep;
  }

  /** The store's report after the latest recovery step. */
  public @Nullable StoreReport storeReport(long storeId) {
    return storeReports.get(storeId);
  }

  /** Sends an operator to the region's leader, with the epoch that it last reported. */
  public void sendOperator(long regionId, RegionHeartbeatResponse.Builder operator) {
    RegionHeartbeatRequest report = reports.get(regionId);
    if (report == null) {
      return;
    }
    Peer leader = report.getLeader();
    Consumer<RegionHeartbeatResponse> listener = listeners.get(leader.getStoreId());
    if (listener != null) {
      listener.accept(
          operator
              .setRegionId(regionId)
              .setRegionEpoch(report.getRegion().getRegionEpoch())
              .setTargetPeer(leader)
              .build());
    }
  }

  private final class Gateway implements PdGateway {
    private @Nullable Consumer<RegionHeartbeatResponse> operatorListener;

    @Override
    public long clusterId() {
      return CLUSTER_ID;
    }

    @Override
    public CompletionStage<Boolean> isBootstrapped() {
      return CompletableFuture.completedFuture(firstRegion != null);
    }

    @Override
    public CompletionStage<Long> allocId() {
      return CompletableFuture.completedFuture(SimPd.this.allocId());
    }

    @Override
    public CompletionStage<Boolean> bootstrap(Store store, Region region) {
      boolean first = firstRegion == null;
      if (first) {
        firstRegion = region;
      }
      return CompletableFuture.completedFuture(first);
    }

    @Override
    public CompletionStage<ReplicationStatus> putStore(Store store) {
      stores.put(store.getId(), store);
      Consumer<RegionHeartbeatResponse> listener = operatorListener;
      if (listener != null) {
        listeners.put(store.getId(), listener);
      }
      return CompletableFuture.completedStage(replication);
    }

    @Override
    public CompletionStage<Store> store(long storeId) {
      Store store = stores.get(storeId);
      return store == null
          ? CompletableFuture.failedFuture(
              new IllegalArgumentException("invalid store ID " + storeId + ", not found"))
          : CompletableFuture.completedFuture(store);
    }

    @Override
    public CompletionStage<List<Store>> allStores() {
      List<Store> known = new ArrayList<>();
      for (Store store : stores.values()) {
        StoreLabel label = labels.get(store.getId());
        known.add(label == null ? store : store.toBuilder().addLabels(label).build());
      }
      return CompletableFuture.completedFuture(known);
    }

    @Override
    public CompletionStage<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest report) {
      long storeId = report.getStats().getStoreId();
      storeStats.put(storeId, report.getStats());
      if (report.hasStoreReport()) {
        storeReports.put(storeId, report.getStoreReport());
      }
      if (report.hasDrAutosyncStatus()) {
        replicationStates.put(storeId, report.getDrAutosyncStatus());
      }
      StoreHeartbeatResponse.Builder response =
          StoreHeartbeatResponse.newBuilder().setReplicationStatus(replication);
      if (keepsRemnants) {
        response.setReleased(ReleasedRemnants.getDefaultInstance());
      }
      RecoveryPlan plan = plans.get(storeId);
      StoreReport last = storeReports.get(storeId);
      if (plan != null && (last == null || last.getStep() < plan.getStep())) {
        response.setRecoveryPlan(plan);
      }
      return CompletableFuture.completedFuture(response.build());
    }

    @Override
    public void regionHeartbeat(RegionHeartbeatRequest report) {
      reports.record(report);
      Consumer<RegionHeartbeatResponse> listener = operatorListener;
      if (listener != null) {
        listeners.put(report.getLeader().getStoreId(), listener);
      }
    }

    @Override
    public void reportBuckets(RegionEpoch epoch, Buckets reported) {
      buckets.merge(
          reported.getRegionId(),
          reported,
          (known, latest) -> latest.getVersion() < known.getVersion() ? known : latest);
    }

    @Override
    public void onReconnected(Runnable listener) {}

    @Override
    public void setOperatorListener(Consumer<RegionHeartbeatResponse> listener) {
      operatorListener = listener;
    }

    @Override
    public CompletionStage<List<SplitID>> askBatchSplit(
        Region region, int count, SplitReason reason) {
      List<SplitID> ids = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        SplitID.Builder id = SplitID.newBuilder().setNewRegionId(SimPd.this.allocId());
        for (int p = 0; p < region.getPeersCount(); p++) {
          id.addNewPeerIds(SimPd.this.allocId());
        }
        ids.add(id.build());
      }
      return CompletableFuture.completedFuture(ids);
    }

    @Override
    public CompletionStage<Void> reportBatchSplit(List<Region> regions) {
      return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<Optional<Region>> regionById(long regionId) {
      RegionHeartbeatRequest report = regionId == hiddenRegionId ? null : reports.get(regionId);
      Optional<Region> unreported =
          Optional.ofNullable(firstRegion)
              .filter(first -> first.getId() == regionId && reports.all().isEmpty());
      return CompletableFuture.completedFuture(
          report == null ? unreported : Optional.of(report.getRegion()));
    }

    @Override
    public CompletionStage<Optional<Region>> regionByKey(byte[] key) {
      RegionHeartbeatRequest report = locate(key);
      return CompletableFuture.completedFuture(
          report == null ? Optional.empty() : Optional.of(report.getRegion()));
    }

    @Override
    public CompletionStage<Long> tso() {
      return CompletableFuture.completedFuture(timestamp());
    }
  }
}
