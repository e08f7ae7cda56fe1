package io.rutile.verify.cluster;

import io.rutile.base.error.RutileException;
import io.rutile.pd.cluster.ClusterCommand;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.heartbeat.HeartbeatSink;
import io.rutile.pd.service.SplitCalls;
import io.rutile.pd.service.StoreCalls;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetStoreRequest;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ReportBatchSplitRequest;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.store.pd.PdGateway;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A store incarnation's connection to the simulated PD, which calls PD's services directly. While
 * PD has no leader, startup calls and lookups elect one at once, timestamps are still served, and
 * other calls fail or are dropped.
 */
final class SimGateway implements PdGateway, HeartbeatSink {
  private final SimPlacement placement;
  private final long clusterId;
  private @Nullable Consumer<RegionHeartbeatResponse> commandListener;
  private @Nullable Runnable onReconnected;

  SimGateway(SimPlacement placement, long clusterId) {
    this.placement = placement;
    this.clusterId = clusterId;
  }

  /** Called when PD has a leader again. */
  void notifyReconnected() {
    if (onReconnected != null) {
      onReconnected.run();
    }
  }

  private <T> CompletionStage<T> call(LeaderSession session, Function<LeaderSession, T> call) {
    try {
      T response = call.apply(session);
      placement.runLoop(session);
      return CompletableFuture.completedFuture(response);
    } catch (RutileException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private <T> CompletionStage<T> callAtStartup(Function<LeaderSession, T> call) {
    return call(placement.ensureLeader(), call);
  }

  private <T> CompletionStage<T> callLeader(Function<LeaderSession, T> call) {
    try {
      return call(placement.currentLeader(), call);
    } catch (RutileException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public long clusterId() {
    return clusterId;
  }

  @Override
  public CompletionStage<Boolean> isBootstrapped() {
    return callAtStartup(LeaderSession::isBootstrapped);
  }

  @Override
  public CompletionStage<Long> allocId() {
    return callAtStartup(session -> session.ids().allocate(1));
  }

  @Override
  public CompletionStage<Boolean> bootstrap(Store store, Region region) {
    return callAtStartup(session -> {
      if (session.isBootstrapped()) {
        return false;
      }
      session.bootstrap(store, region);
      return true;
    });
  }

  @Override
  public CompletionStage<ReplicationStatus> putStore(Store store) {
    return callAtStartup(session ->
        StoreCalls.put(session, PutStoreRequest.newBuilder().setStore(store).build())
            .getReplicationStatus());
  }

  @Override
  public CompletionStage<Store> store(long storeId) {
    return callAtStartup(session ->
        StoreCalls.get(session, GetStoreRequest.newBuilder().setStoreId(storeId).build())
            .getStore());
  }

  @Override
  public CompletionStage<List<Store>> allStores() {
    GetAllStoresRequest request = GetAllStoresRequest.getDefaultInstance();
    return callAtStartup(session -> StoreCalls.all(session, request).getStoresList());
  }

  @Override
  public CompletionStage<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest report) {
    return callLeader(session -> StoreCalls.heartbeat(session, report));
  }

  @Override
  public void regionHeartbeat(RegionHeartbeatRequest report) {
    placement.report(report, this);
  }

  @Override
  public boolean offer(RegionHeartbeatResponse command) {
    if (commandListener == null) {
      return false;
    }
    placement.send(command, commandListener);
    return true;
  }

  @Override
  public void setOperatorListener(Consumer<RegionHeartbeatResponse> listener) {
    commandListener = listener;
  }

  @Override
  public void onReconnected(Runnable listener) {
    onReconnected = listener;
  }

  @Override
  public CompletionStage<List<SplitID>> askBatchSplit(
      Region region, int count, SplitReason reason) {
    AskBatchSplitRequest request =
        AskBatchSplitRequest.newBuilder()
            .setRegion(region)
            .setSplitCount(count)
            .setReason(reason)
            .build();
    return callLeader(session -> SplitCalls.askBatch(session, request).getIdsList());
  }

  @Override
  public CompletionStage<Void> reportBatchSplit(List<Region> regions) {
    ReportBatchSplitRequest request =
        ReportBatchSplitRequest.newBuilder().addAllRegions(regions).build();
    return callLeader(session -> SplitCalls.reportBatch(session, request))
        .thenAccept(response -> {});
  }

  @Override
  public CompletionStage<Optional<Region>> regionById(long regionId) {
    return callAtStartup(session ->
        Optional.ofNullable(session.cluster().image().regions().region(regionId))
            .map(RegionInfo::meta));
  }

  @Override
  public CompletionStage<Optional<Region>> regionByKey(byte[] key) {
    return callAtStartup(session ->
        Optional.ofNullable(session.cluster().image().regions().find(key)).map(RegionInfo::meta));
  }

  @Override
  public void reportBuckets(RegionEpoch epoch, Buckets buckets) {
    placement.submit(new ClusterCommand.BucketsReport(buckets));
  }

  @Override
  public CompletionStage<Long> tso() {
    return CompletableFuture.completedFuture(placement.timestamp());
  }
}
