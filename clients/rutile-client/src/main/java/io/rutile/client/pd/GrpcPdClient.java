package io.rutile.client.pd;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.DaemonThreads;
import io.rutile.base.error.Async;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.keyspacepb.KeyspaceGrpc;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.LoadKeyspaceRequest;
import io.rutile.proto.keyspacepb.LoadKeyspaceResponse;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metastoragepb.DeleteRequest;
import io.rutile.proto.metastoragepb.GetRequest;
import io.rutile.proto.metastoragepb.GetResponse;
import io.rutile.proto.metastoragepb.KeyValue;
import io.rutile.proto.metastoragepb.MetaStorageGrpc;
import io.rutile.proto.metastoragepb.PutRequest;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.AllocIDResponse;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.AskBatchSplitResponse;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.BootstrapResponse;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesResponse;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetAllStoresResponse;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.GetOperatorRequest;
import io.rutile.proto.pdpb.GetOperatorResponse;
import io.rutile.proto.pdpb.GetRegionByIDRequest;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GetRegionResponse;
import io.rutile.proto.pdpb.GetStoreRequest;
import io.rutile.proto.pdpb.GetStoreResponse;
import io.rutile.proto.pdpb.GlobalConfigItem;
import io.rutile.proto.pdpb.IsBootstrappedRequest;
import io.rutile.proto.pdpb.IsBootstrappedResponse;
import io.rutile.proto.pdpb.LoadGlobalConfigRequest;
import io.rutile.proto.pdpb.LoadGlobalConfigResponse;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.PutStoreResponse;
import io.rutile.proto.pdpb.ReportBatchSplitRequest;
import io.rutile.proto.pdpb.ReportBatchSplitResponse;
import io.rutile.proto.pdpb.ReportMinResolvedTsRequest;
import io.rutile.proto.pdpb.ReportMinResolvedTsResponse;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.ScanRegionsResponse;
import io.rutile.proto.pdpb.ScatterRegionRequest;
import io.rutile.proto.pdpb.ScatterRegionResponse;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreGlobalConfigRequest;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.pdpb.UpdateGCSafePointRequest;
import io.rutile.proto.pdpb.UpdateGCSafePointResponse;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointRequest;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointResponse;
import io.rutile.proto.resourcemanager.ListResourceGroupsRequest;
import io.rutile.proto.resourcemanager.ListResourceGroupsResponse;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.proto.resourcemanager.ResourceManagerGrpc;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link PdClient} over gRPC. {@link LeaderTracker} finds the leader, {@link UnaryCalls} retries
 * requests, and {@link TimestampBatcher} batches TSO requests. One daemon thread runs retries and
 * periodic checks; responses are handled on the channels' event loops. The caller owns the
 * channels.
 */
public final class GrpcPdClient implements PdClient {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /** Shorter than the time needed to replace all members. */
  private static final long MEMBER_REFRESH_SECONDS = 2;

  private final LeaderTracker leaders;
  private final UnaryCalls calls;
  private final SafePointCalls safePoints;
  private final TimestampBatcher timestamps;
  private final BucketReports buckets;
  private final Clock clock;
  private final ScheduledExecutorService timer;

  private GrpcPdClient(ChannelPool channels, List<String> endpoints, Clock clock) {

    this.clock = clock;
    this.timer = Executors.newSingleThreadScheduledExecutor(new DaemonThreads("pd-client"));
    this.leaders = new LeaderTracker(channels, endpoints);
    this.calls = new UnaryCalls(leaders, timer, clock, REQUEST_TIMEOUT.toNanos());
    this.safePoints = new SafePointCalls(calls);
    this.timestamps = new TimestampBatcher(leaders, timer);
    this.buckets = new BucketReports(leaders);
    timer.scheduleWithFixedDelay(
        leaders::refresh, MEMBER_REFRESH_SECONDS, MEMBER_REFRESH_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Connects to a cluster, and waits up to {@code timeout} for its PD leader to be found.
   *
   * @param endpoints the {@code host:port} of any of PD's members
   * @throws PdException if no leader is found
   */
  public static GrpcPdClient connect(
      ChannelPool channels, List<String> endpoints, Clock clock, Duration timeout) {
    GrpcPdClient client = new GrpcPdClient(channels, endpoints, clock);
    long deadline = clock.monotonicNanos() + timeout.toNanos();
    while (true) {
      try {
        client.leaders.leader().join();
        return client;
      } catch (CompletionException e) {
        PdException failure = UnaryCalls.toPdException(Async.unwrap(e));
        if (failure.kind() != PdException.Kind.UNAVAILABLE || clock.monotonicNanos() >= deadline) {
          client.close();
          throw failure;
        }
        pause(client.timer);
      }
    }
  }

  private static void pause(ScheduledExecutorService timer) {
    CompletableFuture<Void> elapsed = new CompletableFuture<>();
    timer.schedule(() -> elapsed.complete(null), 100, TimeUnit.MILLISECONDS);
    elapsed.join();
  }

  @Override
  public long clusterId() {
    return leaders.members().clusterId();
  }

  @Override
  public Optional<String> leaderFailure() {
    return leaders.leaderFailure();
  }

  @Override
  public String leaderAddress() {
    String leader = leaders.members().leader();
    return leader == null ? "" : ChannelPool.withoutScheme(leader);
  }

  @Override
  public CompletableFuture<Long> tso() {
    return timestamps.get(1);
  }

  @Override
  public CompletableFuture<TsoRange> tsoBatch(int count) {
    return timestamps.get(count).thenApply(last -> new TsoRange(last - count + 1, count));
  }

  @Override
  public CompletableFuture<GetMembersResponse> members() {
    return call(
        PDGrpc.getGetMembersMethod(),
        header -> GetMembersRequest.newBuilder().setHeader(header).build(),
        GetMembersResponse::getHeader);
  }

  @Override
  public CompletableFuture<Long> allocId(int count) {
    return call(
            PDGrpc.getAllocIDMethod(),
            header -> AllocIDRequest.newBuilder().setHeader(header).setCount(count).build(),
            AllocIDResponse::getHeader)
        .thenApply(response -> response.getId() - count + 1);
  }

  @Override
  public CompletableFuture<Boolean> isBootstrapped() {
    return call(
            PDGrpc.getIsBootstrappedMethod(),
            header -> IsBootstrappedRequest.newBuilder().setHeader(header).build(),
            IsBootstrappedResponse::getHeader)
        .thenApply(IsBootstrappedResponse::getBootstrapped);
  }

  @Override
  public CompletableFuture<BootstrapResponse> bootstrap(Store store, Region region) {
    return call(
        PDGrpc.getBootstrapMethod(),
        header ->
            BootstrapRequest.newBuilder()
                .setHeader(header)
                .setStore(store)
                .setRegion(region)
                .build(),
        BootstrapResponse::getHeader);
  }

  @Override
  public CompletableFuture<PutStoreResponse> putStore(Store store) {
    return call(
        PDGrpc.getPutStoreMethod(),
        header -> PutStoreRequest.newBuilder().setHeader(header).setStore(store).build(),
        PutStoreResponse::getHeader);
  }

  @Override
  public CompletableFuture<Store> getStore(long storeId) {
    return call(
            PDGrpc.getGetStoreMethod(),
            header -> GetStoreRequest.newBuilder().setHeader(header).setStoreId(storeId).build(),
            GetStoreResponse::getHeader)
        .thenApply(GetStoreResponse::getStore);
  }

  @Override
  public CompletableFuture<List<Store>> getAllStores(boolean excludeTombstone) {
    return call(
            PDGrpc.getGetAllStoresMethod(),
            header ->
                GetAllStoresRequest.newBuilder()
                    .setHeader(header)
                    .setExcludeTombstoneStores(excludeTombstone)
                    .build(),
            GetAllStoresResponse::getHeader)
        .thenApply(GetAllStoresResponse::getStoresList);
  }

  @Override
  public CompletableFuture<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest report) {
    return call(
        PDGrpc.getStoreHeartbeatMethod(),
        header -> report.toBuilder().setHeader(header).build(),
        StoreHeartbeatResponse::getHeader);
  }

  @Override
  public RegionHeartbeats regionHeartbeats(RegionHeartbeats.Listener listener) {
    HeartbeatStream stream = new HeartbeatStream(leaders, timer, clock, listener);
    stream.open();
    return stream;
  }

  @Override
  public CompletableFuture<List<SplitID>> askBatchSplit(
      Region region, int splitCount, SplitReason reason) {
    return call(
            PDGrpc.getAskBatchSplitMethod(),
            header ->
                AskBatchSplitRequest.newBuilder()
                    .setHeader(header)
                    .setRegion(region)
                    .setSplitCount(splitCount)
                    .setReason(reason)
                    .build(),
            AskBatchSplitResponse::getHeader)
        .thenApply(AskBatchSplitResponse::getIdsList);
  }

  @Override
  public CompletableFuture<Void> reportBatchSplit(List<Region> regions) {
    return call(
            PDGrpc.getReportBatchSplitMethod(),
            header ->
                ReportBatchSplitRequest.newBuilder()
                    .setHeader(header)
                    .addAllRegions(regions)
                    .build(),
            ReportBatchSplitResponse::getHeader)
        .thenAccept(response -> {});
  }

  @Override
  public CompletableFuture<Optional<RegionInfo>> getRegion(byte[] key) {
    return regionByKey(PDGrpc.getGetRegionMethod(), key);
  }

  @Override
  public CompletableFuture<Optional<RegionInfo>> getPrevRegion(byte[] key) {
    return regionByKey(PDGrpc.getGetPrevRegionMethod(), key);
  }

  @Override
  public CompletableFuture<Optional<RegionInfo>> getRegionById(long regionId) {
    return call(
            PDGrpc.getGetRegionByIDMethod(),
            header ->
                GetRegionByIDRequest.newBuilder().setHeader(header).setRegionId(regionId).build(),
            GetRegionResponse::getHeader)
        .thenApply(GrpcPdClient::toRegionInfo);
  }

  @Override
  public CompletableFuture<List<RegionInfo>> scanRegions(
      byte[] startKey, byte[] endKey, int limit) {
    ByteString start = ByteString.copyFrom(startKey);
    ByteString end = ByteString.copyFrom(endKey);
    return call(
            PDGrpc.getScanRegionsMethod(),
            header ->
                ScanRegionsRequest.newBuilder()
                    .setHeader(header)
                    .setStartKey(start)
                    .setEndKey(end)
                    .setLimit(Math.max(limit, 0))
                    .build(),
            ScanRegionsResponse::getHeader)
        .thenApply(GrpcPdClient::toRegionInfos);
  }

  @Override
  public CompletableFuture<ScatterRegionResponse> scatterRegions(
      List<Long> regionIds, String group) {
    return call(
        PDGrpc.getScatterRegionMethod(),
        header ->
            ScatterRegionRequest.newBuilder()
                .setHeader(header)
                .addAllRegionsId(regionIds)
                .setGroup(group)
                .build(),
        ScatterRegionResponse::getHeader);
  }

  @Override
  public CompletableFuture<GetOperatorResponse> getOperator(long regionId) {
    return call(
        PDGrpc.getGetOperatorMethod(),
        header -> GetOperatorRequest.newBuilder().setHeader(header).setRegionId(regionId).build(),
        GetOperatorResponse::getHeader);
  }

  @Override
  public CompletableFuture<Long> getGcSafePoint() {
    return safePoints.clusterSafePoint();
  }

  @Override
  public CompletableFuture<Map<Integer, Long>> keyspaceGcSafePoints() {
    return safePoints.keyspaceSafePoints();
  }

  @Override
  public CompletableFuture<GetAllKeyspacesGCStatesResponse> gcStates() {
    return safePoints.allStates(true);
  }

  @Override
  public CompletableFuture<Long> keyspaceGcSafePoint(int keyspaceId) {
    return safePoints.keyspaceSafePoint(keyspaceId);
  }

  @Override
  public CompletableFuture<Long> updateGcSafePoint(long safePoint) {
    return call(
            PDGrpc.getUpdateGCSafePointMethod(),
            header ->
                UpdateGCSafePointRequest.newBuilder()
                    .setHeader(header)
                    .setSafePoint(safePoint)
                    .build(),
            UpdateGCSafePointResponse::getHeader)
        .thenApply(UpdateGCSafePointResponse::getNewSafePoint);
  }

  @Override
  public CompletableFuture<Long> updateServiceGcSafePoint(
      String serviceId, long ttlSeconds, long safePoint) {
    return call(
            PDGrpc.getUpdateServiceGCSafePointMethod(),
            header ->
                UpdateServiceGCSafePointRequest.newBuilder()
                    .setHeader(header)
                    .setServiceId(ByteString.copyFromUtf8(serviceId))
                    .setTTL(ttlSeconds)
                    .setSafePoint(safePoint)
                    .build(),
            UpdateServiceGCSafePointResponse::getHeader)
        .thenApply(UpdateServiceGCSafePointResponse::getMinSafePoint);
  }

  @Override
  public CompletableFuture<Long> updateKeyspaceServiceSafePoint(
      int keyspaceId, String serviceId, long ttlSeconds, long safePoint) {
    return SafePointCalls.fallBackIfUnimplemented(
        safePoints.updateKeyspaceServiceSafePoint(keyspaceId, serviceId, ttlSeconds, safePoint),
        () -> updateServiceGcSafePoint(serviceId, ttlSeconds, safePoint));
  }

  @Override
  public CompletableFuture<List<KeyValue>> metaGet(byte[] key, byte[] end) {
    GetRequest request =
        GetRequest.newBuilder()
            .setKey(ByteString.copyFrom(key))
            .setRangeEnd(ByteString.copyFrom(end))
            .build();
    return call(MetaStorageGrpc.getGetMethod(), header -> request, response -> null)
        .thenApply(GetResponse::getKvsList);
  }

  @Override
  public CompletableFuture<TxnResponse> metaTxn(TxnRequest transaction) {
    return call(KVGrpc.getTxnMethod(), header -> transaction, response -> null);
  }

  @Override
  public CompletableFuture<Void> metaPut(byte[] key, byte[] value) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFrom(key))
            .setValue(ByteString.copyFrom(value))
            .build();
    return call(MetaStorageGrpc.getPutMethod(), header -> request, response -> null)
        .thenApply(response -> null);
  }

  @Override
  public CompletableFuture<Void> metaDelete(byte[] key, byte[] end) {
    DeleteRequest request =
        DeleteRequest.newBuilder()
            .setKey(ByteString.copyFrom(key))
            .setRangeEnd(ByteString.copyFrom(end))
            .build();
    return call(MetaStorageGrpc.getDeleteMethod(), header -> request, response -> null)
        .thenApply(response -> null);
  }

  @Override
  public void reportBuckets(RegionEpoch epoch, Buckets reported) {
    buckets.report(epoch, reported);
  }

  @Override
  public CompletableFuture<List<ResourceGroup>> resourceGroups() {
    return call(
            ResourceManagerGrpc.getListResourceGroupsMethod(),
            header -> ListResourceGroupsRequest.getDefaultInstance(),
            response -> null)
        .thenApply(ListResourceGroupsResponse::getGroupsList);
  }

  @Override
  public CompletableFuture<Void> reportMinResolvedTs(long storeId, long minResolvedTs) {
    return call(
            PDGrpc.getReportMinResolvedTSMethod(),
            header ->
                ReportMinResolvedTsRequest.newBuilder()
                    .setHeader(header)
                    .setStoreId(storeId)
                    .setMinResolvedTs(minResolvedTs)
                    .build(),
            ReportMinResolvedTsResponse::getHeader)
        .thenAccept(response -> {});
  }

  @Override
  public CompletableFuture<KeyspaceMeta> loadKeyspace(String name) {
    return call(
            KeyspaceGrpc.getLoadKeyspaceMethod(),
            header -> LoadKeyspaceRequest.newBuilder().setHeader(header).setName(name).build(),
            LoadKeyspaceResponse::getHeader)
        .thenApply(LoadKeyspaceResponse::getKeyspace);
  }

  @Override
  public CompletableFuture<List<GlobalConfigItem>> loadGlobalConfig(
      String path, List<String> names) {
    return call(
            PDGrpc.getLoadGlobalConfigMethod(),
            header ->
                LoadGlobalConfigRequest.newBuilder().setConfigPath(path).addAllNames(names).build(),
            response -> null)
        .thenApply(LoadGlobalConfigResponse::getItemsList);
  }

  @Override
  public CompletableFuture<Void> storeGlobalConfig(String path, List<GlobalConfigItem> changes) {
    return call(
            PDGrpc.getStoreGlobalConfigMethod(),
            header ->
                StoreGlobalConfigRequest.newBuilder()
                    .setConfigPath(path)
                    .addAllChanges(changes)
                    .build(),
            response -> null)
        .thenAccept(response -> {
          if (response.hasError()) {
            throw new PdException(PdException.Kind.UNKNOWN, response.getError().getMessage());
          }
        });
  }

  @Override
  public void close() {
    timestamps.close();
    timer.shutdownNow();
    calls.failScheduledRetries();
  }

  private CompletableFuture<Optional<RegionInfo>> regionByKey(
      MethodDescriptor<GetRegionRequest, GetRegionResponse> method, byte[] key) {
    ByteString regionKey = ByteString.copyFrom(key);
    return call(
            method,
            header ->
                GetRegionRequest.newBuilder().setHeader(header).setRegionKey(regionKey).build(),
            GetRegionResponse::getHeader)
        .thenApply(GrpcPdClient::toRegionInfo);
  }

  private <Q, R> CompletableFuture<R> call(
      MethodDescriptor<Q, R> method,
      Function<RequestHeader, Q> request,
      Function<R, @Nullable ResponseHeader> header) {
    return calls.call(
        method,
        clusterId -> request.apply(RequestHeader.newBuilder().setClusterId(clusterId).build()),
        header);
  }

  private static Optional<RegionInfo> toRegionInfo(GetRegionResponse response) {
    if (!response.hasRegion()) {
      return Optional.empty();
    }
    return Optional.of(
        new RegionInfo(
            response.getRegion(),
            leaderOf(response.getLeader()),
            response.getDownPeersList(),
            response.getPendingPeersList(),
            response.hasBuckets() ? response.getBuckets() : null));
  }

  private static List<RegionInfo> toRegionInfos(ScanRegionsResponse response) {
    List<RegionInfo> infos = new ArrayList<>();
    for (io.rutile.proto.pdpb.Region region : response.getRegionsList()) {
      infos.add(
          new RegionInfo(
              region.getRegion(),
              leaderOf(region.getLeader()),
              region.getDownPeersList(),
              region.getPendingPeersList(),
              region.hasBuckets() ? region.getBuckets() : null));
    }
    return infos;
  }

  /** PD reports a missing leader as an absent or empty peer. */
  private static @Nullable Peer leaderOf(Peer leader) {
    return leader.getId() == 0 ? null : leader;
  }
}
