package io.rutile.pd.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.member.MemberDirectory;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.AllocIDResponse;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.AskBatchSplitResponse;
import io.rutile.proto.pdpb.AskSplitRequest;
import io.rutile.proto.pdpb.AskSplitResponse;
import io.rutile.proto.pdpb.BatchScanRegionsRequest;
import io.rutile.proto.pdpb.BatchScanRegionsResponse;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.BootstrapResponse;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetAllStoresResponse;
import io.rutile.proto.pdpb.GetClusterConfigRequest;
import io.rutile.proto.pdpb.GetClusterConfigResponse;
import io.rutile.proto.pdpb.GetClusterInfoRequest;
import io.rutile.proto.pdpb.GetClusterInfoResponse;
import io.rutile.proto.pdpb.GetDCLocationInfoRequest;
import io.rutile.proto.pdpb.GetDCLocationInfoResponse;
import io.rutile.proto.pdpb.GetExternalTimestampRequest;
import io.rutile.proto.pdpb.GetExternalTimestampResponse;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.GetMinTSRequest;
import io.rutile.proto.pdpb.GetMinTSResponse;
import io.rutile.proto.pdpb.GetOperatorRequest;
import io.rutile.proto.pdpb.GetOperatorResponse;
import io.rutile.proto.pdpb.GetRegionByIDRequest;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GetRegionResponse;
import io.rutile.proto.pdpb.GetStoreRequest;
import io.rutile.proto.pdpb.GetStoreResponse;
import io.rutile.proto.pdpb.IsBootstrappedRequest;
import io.rutile.proto.pdpb.IsBootstrappedResponse;
import io.rutile.proto.pdpb.IsSnapshotRecoveringRequest;
import io.rutile.proto.pdpb.IsSnapshotRecoveringResponse;
import io.rutile.proto.pdpb.LoadGlobalConfigRequest;
import io.rutile.proto.pdpb.LoadGlobalConfigResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PutClusterConfigRequest;
import io.rutile.proto.pdpb.PutClusterConfigResponse;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.PutStoreResponse;
import io.rutile.proto.pdpb.QueryRegionRequest;
import io.rutile.proto.pdpb.QueryRegionResponse;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ReportBatchSplitRequest;
import io.rutile.proto.pdpb.ReportBatchSplitResponse;
import io.rutile.proto.pdpb.ReportBucketsRequest;
import io.rutile.proto.pdpb.ReportBucketsResponse;
import io.rutile.proto.pdpb.ReportMinResolvedTsRequest;
import io.rutile.proto.pdpb.ReportMinResolvedTsResponse;
import io.rutile.proto.pdpb.ReportSplitRequest;
import io.rutile.proto.pdpb.ReportSplitResponse;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.ScanRegionsResponse;
import io.rutile.proto.pdpb.ScatterRegionRequest;
import io.rutile.proto.pdpb.ScatterRegionResponse;
import io.rutile.proto.pdpb.ServiceMode;
import io.rutile.proto.pdpb.SetExternalTimestampRequest;
import io.rutile.proto.pdpb.SetExternalTimestampResponse;
import io.rutile.proto.pdpb.SplitAndScatterRegionsRequest;
import io.rutile.proto.pdpb.SplitAndScatterRegionsResponse;
import io.rutile.proto.pdpb.SplitRegionsRequest;
import io.rutile.proto.pdpb.SplitRegionsResponse;
import io.rutile.proto.pdpb.StoreGlobalConfigRequest;
import io.rutile.proto.pdpb.StoreGlobalConfigResponse;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.pdpb.SyncMaxTSRequest;
import io.rutile.proto.pdpb.SyncMaxTSResponse;
import io.rutile.proto.pdpb.SyncRegionRequest;
import io.rutile.proto.pdpb.SyncRegionResponse;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import io.rutile.proto.pdpb.WatchGlobalConfigRequest;
import io.rutile.proto.pdpb.WatchGlobalConfigResponse;
import io.rutile.rpc.server.RequestResponseStream;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;

/**
 * The service {@code pdpb.PD}. Most methods delegate: {@link Gate} checks the caller, and one of
 * the {@code *Calls} classes does the work. Methods that are neither here nor in {@link
 * PdGcService} return UNIMPLEMENTED.
 */
public final class PdService extends PdGcService {
  private final MemberDirectory members;
  private final ConcurrentMap<Long, RegionSyncCall> regionSyncs = new ConcurrentHashMap<>();

  public PdService(Gate gate, MemberDirectory members) {
    super(gate);
    this.members = members;
  }

  private static ResponseHeader header(LeaderSession session) {
    return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
  }

  @Override
  public void getMembers(GetMembersRequest request, StreamObserver<GetMembersResponse> out) {
    Gate.reply(
        out,
        () -> {
          ResponseHeader header = gate.header();
          GetMembersResponse.Builder response =
              GetMembersResponse.newBuilder().setHeader(header).addAllMembers(members.members());
          Member leader = members.leader();
          if (leader != null
              && !header.hasError()) { // Clients read the cluster ID from this response.
            response.setLeader(leader).setEtcdLeader(leader);
          }
          return response.build();
        });
  }

  @Override
  public void getClusterInfo(
      GetClusterInfoRequest request, StreamObserver<GetClusterInfoResponse> out) {
    Gate.reply(
        out,
        () ->
            GetClusterInfoResponse.newBuilder()
                .setHeader(gate.header())
                .addServiceModes(ServiceMode.PD_SVC_MODE)
                .build());
  }

  @Override
  public void getMinTS(GetMinTSRequest request, StreamObserver<GetMinTSResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session ->
            GetMinTSResponse.newBuilder()
                .setHeader(header(session))
                .setTimestamp(TsoCall.timestamp(TsoCall.allocate(session.oracle(), 1)))
                .build(),
        header -> GetMinTSResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public StreamObserver<TsoRequest> tso(StreamObserver<TsoResponse> out) {
    return new TsoCall(gate, out);
  }

  @Override
  public void bootstrap(BootstrapRequest request, StreamObserver<BootstrapResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> {
          session.bootstrap(request.getStore(), request.getRegion());
          return BootstrapResponse.newBuilder()
              .setHeader(header(session))
              .setReplicationStatus(session.cluster().replicationMode().status())
              .build();
        },
        header -> BootstrapResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void isBootstrapped(
      IsBootstrappedRequest request, StreamObserver<IsBootstrappedResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session ->
            IsBootstrappedResponse.newBuilder()
                .setHeader(header(session))
                .setBootstrapped(session.isBootstrapped())
                .build(),
        header -> IsBootstrappedResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void allocID(AllocIDRequest request, StreamObserver<AllocIDResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> {
          int count = Math.max(1, request.getCount());
          AllocIDResponse.Builder response =
              AllocIDResponse.newBuilder()
                  .setHeader(header(session))
                  .setId(session.ids().allocate(count));
          return count > 1 ? response.setCount(count).build() : response.build();
        },
        header -> AllocIDResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void isSnapshotRecovering(
      IsSnapshotRecoveringRequest request, StreamObserver<IsSnapshotRecoveringResponse> out) {
    Gate.reply(
        out,
        () -> {
          LeaderSession session = gate.leader();
          return IsSnapshotRecoveringResponse.newBuilder()
              .setHeader(header(session))
              .setMarked(session.meta().get(session.paths().snapshotRecovering()) != null)
              .build();
        });
  }

  @Override
  public void getStore(GetStoreRequest request, StreamObserver<GetStoreResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> StoreCalls.get(session, request),
        header -> GetStoreResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void putStore(PutStoreRequest request, StreamObserver<PutStoreResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> StoreCalls.put(session, request),
        header -> PutStoreResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getAllStores(GetAllStoresRequest request, StreamObserver<GetAllStoresResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> StoreCalls.all(session, request),
        header -> GetAllStoresResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void storeHeartbeat(
      StoreHeartbeatRequest request, StreamObserver<StoreHeartbeatResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> StoreCalls.heartbeat(session, request),
        header -> StoreHeartbeatResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public StreamObserver<RegionHeartbeatRequest> regionHeartbeat(
      StreamObserver<RegionHeartbeatResponse> out) {
    return new RegionHeartbeatCall(gate, out);
  }

  @Override
  public void getRegion(GetRegionRequest request, StreamObserver<GetRegionResponse> out) {
    region(out, request.getHeader(), session -> RegionCalls.byKey(session, request));
  }

  @Override
  public void getPrevRegion(GetRegionRequest request, StreamObserver<GetRegionResponse> out) {
    region(out, request.getHeader(), session -> RegionCalls.previous(session, request));
  }

  @Override
  public void getRegionByID(GetRegionByIDRequest request, StreamObserver<GetRegionResponse> out) {
    region(out, request.getHeader(), session -> RegionCalls.byId(session, request));
  }

  private void region(
      StreamObserver<GetRegionResponse> out,
      RequestHeader caller,
      Function<LeaderSession, GetRegionResponse> call) {
    gate.handleRegionLookup(
        out, caller, call, header -> GetRegionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void scanRegions(ScanRegionsRequest request, StreamObserver<ScanRegionsResponse> out) {
    ScanLimiter.runLimitedIf(
        RegionScan.isLarge(request.getLimit()),
        () ->
            gate.handleRegionLookup(
                out,
                request.getHeader(),
                session -> RegionCalls.scan(session, request),
                header -> ScanRegionsResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public void batchScanRegions(
      BatchScanRegionsRequest request, StreamObserver<BatchScanRegionsResponse> out) {
    ScanLimiter.runLimitedIf(
        RegionScan.isLarge(request.getLimit()),
        () ->
            gate.handleRegionLookup(
                out,
                request.getHeader(),
                session -> RegionCalls.batchScan(session, request),
                header -> BatchScanRegionsResponse.newBuilder().setHeader(header).build()));
  }

  @Override
  public StreamObserver<QueryRegionRequest> queryRegion(StreamObserver<QueryRegionResponse> out) {
    return new RequestResponseStream<>(out, this::handleQuery, Gate::status);
  }

  private QueryRegionResponse handleQuery(QueryRegionRequest request) {
    LeaderSession session = gate.session(request.getHeader());
    try {
      return RegionCalls.query(session, request);
    } catch (ClusterException e) {
      return QueryRegionResponse.newBuilder()
          .setHeader(Gate.error(session.clusterId(), e.type(), String.valueOf(e.getMessage())))
          .build();
    }
  }

  @Override
  public StreamObserver<SyncRegionRequest> syncRegions(StreamObserver<SyncRegionResponse> out) {
    return new RegionSyncCall(gate, regionSyncs, out);
  }

  @Override
  public void askSplit(AskSplitRequest request, StreamObserver<AskSplitResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> SplitCalls.ask(session, request),
        header -> AskSplitResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void reportSplit(ReportSplitRequest request, StreamObserver<ReportSplitResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> SplitCalls.report(session, request),
        header -> ReportSplitResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void askBatchSplit(
      AskBatchSplitRequest request, StreamObserver<AskBatchSplitResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> SplitCalls.askBatch(session, request),
        header -> AskBatchSplitResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void reportBatchSplit(
      ReportBatchSplitRequest request, StreamObserver<ReportBatchSplitResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> SplitCalls.reportBatch(session, request),
        header -> ReportBatchSplitResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getClusterConfig(
      GetClusterConfigRequest request, StreamObserver<GetClusterConfigResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session ->
            GetClusterConfigResponse.newBuilder()
                .setHeader(header(session))
                .setCluster(session.cluster().metadata())
                .build(),
        header -> GetClusterConfigResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void putClusterConfig(
      PutClusterConfigRequest request, StreamObserver<PutClusterConfigResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> {
          if (request.getCluster().getId() != session.clusterId()) {
            throw ClusterException.unknown("invalid cluster id in the cluster config");
          }
          session.cluster().putMetadata(request.getCluster());
          return PutClusterConfigResponse.newBuilder().setHeader(header(session)).build();
        },
        header -> PutClusterConfigResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public StreamObserver<ReportBucketsRequest> reportBuckets(
      StreamObserver<ReportBucketsResponse> out) {
    return new SinkCall<>(
        out,
        request -> {
          LeaderSession session = gate.session(request.getHeader());
          session.cluster().reportBuckets(request.getBuckets());
        },
        () -> ReportBucketsResponse.newBuilder().setHeader(gate.header()).build());
  }

  @Override
  public void reportMinResolvedTS(
      ReportMinResolvedTsRequest request, StreamObserver<ReportMinResolvedTsResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> {
          if (session.cluster().image().store(request.getStoreId()) != null) {
            session
                .cluster()
                .minResolvedTs()
                .report(request.getStoreId(), request.getMinResolvedTs());
          }
          return ReportMinResolvedTsResponse.newBuilder().setHeader(header(session)).build();
        },
        header -> ReportMinResolvedTsResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void setExternalTimestamp(
      SetExternalTimestampRequest request, StreamObserver<SetExternalTimestampResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> {
          ExternalTimestamp.set(session, request.getTimestamp());
          return SetExternalTimestampResponse.newBuilder().setHeader(header(session)).build();
        },
        header -> SetExternalTimestampResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getExternalTimestamp(
      GetExternalTimestampRequest request, StreamObserver<GetExternalTimestampResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session ->
            GetExternalTimestampResponse.newBuilder()
                .setHeader(header(session))
                .setTimestamp(ExternalTimestamp.get(session))
                .build(),
        header -> GetExternalTimestampResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void storeGlobalConfig(
      StoreGlobalConfigRequest request, StreamObserver<StoreGlobalConfigResponse> out) {
    Gate.reply(out, () -> GlobalConfigCalls.store(gate, request));
  }

  @Override
  public void loadGlobalConfig(
      LoadGlobalConfigRequest request, StreamObserver<LoadGlobalConfigResponse> out) {
    ScanLimiter.run(() -> Gate.reply(out, () -> GlobalConfigCalls.load(gate.leader(), request)));
  }

  @Override
  public void watchGlobalConfig(
      WatchGlobalConfigRequest request, StreamObserver<WatchGlobalConfigResponse> out) {
    try {
      GlobalConfigCalls.watch(
          gate.leader(), request, (ServerCallStreamObserver<WatchGlobalConfigResponse>) out);
    } catch (RuntimeException e) {
      out.onError(Gate.status(e));
    }
  }

  @Override
  public void syncMaxTS(SyncMaxTSRequest request, StreamObserver<SyncMaxTSResponse> out) {
    Gate.reply(out, () -> SyncMaxTSResponse.newBuilder().setHeader(gate.header()).build());
  }

  @Override
  public void getDCLocationInfo(
      GetDCLocationInfoRequest request, StreamObserver<GetDCLocationInfoResponse> out) {
    Gate.reply(out, () -> GetDCLocationInfoResponse.newBuilder().setHeader(gate.header()).build());
  }

  @Override
  public void scatterRegion(
      ScatterRegionRequest request, StreamObserver<ScatterRegionResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> ScheduleCalls.scatter(session, request),
        header -> ScatterRegionResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void splitRegions(SplitRegionsRequest request, StreamObserver<SplitRegionsResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> ScheduleCalls.split(session, request),
        header -> SplitRegionsResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void splitAndScatterRegions(
      SplitAndScatterRegionsRequest request, StreamObserver<SplitAndScatterRegionsResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> ScheduleCalls.splitAndScatter(session, request),
        header -> SplitAndScatterRegionsResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public void getOperator(GetOperatorRequest request, StreamObserver<GetOperatorResponse> out) {
    gate.handle(
        out,
        request.getHeader(),
        session -> ScheduleCalls.operator(session, request),
        header -> GetOperatorResponse.newBuilder().setHeader(header).build());
  }
}
