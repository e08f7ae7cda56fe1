package io.rutile.pd.service;

import io.grpc.Status;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetAllStoresResponse;
import io.rutile.proto.pdpb.GetStoreRequest;
import io.rutile.proto.pdpb.GetStoreResponse;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.PutStoreResponse;
import io.rutile.proto.pdpb.RecoveryPlan;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;

/** The RPCs for store registration, lookup and heartbeats. */
public final class StoreCalls {
  private StoreCalls() {}

  private static ResponseHeader header(LeaderSession session) {
    return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
  }

  public static GetStoreResponse get(LeaderSession session, GetStoreRequest request) {
    StoreInfo store = session.cluster().store(request.getStoreId());
    return GetStoreResponse.newBuilder()
        .setHeader(header(session))
        .setStore(store.meta())
        .setStats(store.stats())
        .build();
  }

  public static PutStoreResponse put(LeaderSession session, PutStoreRequest request) {
    session.cluster().putStore(request.getStore());
    session.ids().observe(request.getStore().getId());
    return PutStoreResponse.newBuilder()
        .setHeader(header(session))
        .setReplicationStatus(session.cluster().replicationMode().status())
        .build();
  }

  public static GetAllStoresResponse all(LeaderSession session, GetAllStoresRequest request) {
    GetAllStoresResponse.Builder response =
        GetAllStoresResponse.newBuilder().setHeader(header(session));
    for (StoreInfo store : session.cluster().image().storeList()) {
      if (!request.getExcludeTombstoneStores() || !store.isRemoved()) {
        response.addStores(store.meta());
      }
    }
    return response.build();
  }

  public static StoreHeartbeatResponse heartbeat(
      LeaderSession session, StoreHeartbeatRequest request) {
    if (!request.hasStats()) {
      throw Status.UNKNOWN
          .withDescription("invalid store heartbeat command, but stats are missing")
          .asRuntimeException();
    }
    Cluster cluster = session.cluster();
    session.ids().observe(request.getStats().getStoreId());
    StoreInfo store =
        request.hasStoreReport()
            ? cluster.reportingStore(request.getStats().getStoreId())
            : cluster.handleStoreHeartbeat(request.getStats());
    if (request.hasDrAutosyncStatus()) {
      cluster.replicationMode().onStoreStatus(store.id(), request.getDrAutosyncStatus());
    }
    StoreHeartbeatResponse.Builder response =
        StoreHeartbeatResponse.newBuilder()
            .setHeader(header(session))
            .setReplicationStatus(cluster.replicationMode().status())
            .setClusterVersion(cluster.version().toString())
            .setState(store.meta().getNodeState())
            .setRepairing(cluster.isRepairing())
            .setReleased(cluster.recovery().releaseRemnants(request));
    RecoveryPlan plan = cluster.recovery().onHeartbeat(request);
    return plan == null ? response.build() : response.setRecoveryPlan(plan).build();
  }
}
