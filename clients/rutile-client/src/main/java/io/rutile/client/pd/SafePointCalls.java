package io.rutile.client.pd;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.rutile.base.error.Async;
import io.rutile.proto.pdpb.GCSafePointV2;
import io.rutile.proto.pdpb.GCState;
import io.rutile.proto.pdpb.GetAllGCSafePointV2Request;
import io.rutile.proto.pdpb.GetAllGCSafePointV2Response;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesRequest;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesResponse;
import io.rutile.proto.pdpb.GetGCSafePointRequest;
import io.rutile.proto.pdpb.GetGCSafePointResponse;
import io.rutile.proto.pdpb.GetGCSafePointV2Request;
import io.rutile.proto.pdpb.GetGCSafePointV2Response;
import io.rutile.proto.pdpb.GetGCStateRequest;
import io.rutile.proto.pdpb.GetGCStateResponse;
import io.rutile.proto.pdpb.KeyspaceScope;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.UpdateServiceSafePointV2Request;
import io.rutile.proto.pdpb.UpdateServiceSafePointV2Response;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Makes the GC safe point RPCs. PD 9 introduced the GC state RPCs, and logs a warning when a client
 * calls the deprecated safe point RPCs. So reads try the new RPC first, and fall back to the
 * deprecated RPC if PD does not implement it. Stateless.
 */
final class SafePointCalls {
  private final UnaryCalls calls;

  SafePointCalls(UnaryCalls calls) {
    this.calls = calls;
  }

  private static RequestHeader header(long clusterId) {
    return RequestHeader.newBuilder().setClusterId(clusterId).build();
  }

  CompletableFuture<Long> clusterSafePoint() {
    return fallBackIfUnimplemented(
        safePointFromGcState(GetGCStateRequest.getDefaultInstance()),
        () ->
            calls
                .call(
                    PDGrpc.getGetGCSafePointMethod(),
                    id -> GetGCSafePointRequest.newBuilder().setHeader(header(id)).build(),
                    GetGCSafePointResponse::getHeader)
                .thenApply(GetGCSafePointResponse::getSafePoint));
  }

  /** Returns the keyspace's safe point if it has keyspace-level GC, and otherwise the cluster's. */
  CompletableFuture<Long> keyspaceSafePoint(int keyspaceId) {
    GetGCStateRequest scoped =
        GetGCStateRequest.newBuilder()
            .setKeyspaceScope(KeyspaceScope.newBuilder().setKeyspaceId(keyspaceId))
            .build();
    return fallBackIfUnimplemented(
        safePointFromGcState(scoped),
        () ->
            fallBackIfUnimplemented(safePointV2(keyspaceId), () -> completedFuture(0L))
                .thenCompose(
                    safePoint -> safePoint == 0 ? clusterSafePoint() : completedFuture(safePoint)));
  }

  private CompletableFuture<Long> safePointFromGcState(GetGCStateRequest scope) {
    return calls
        .call(
            PDGrpc.getGetGCStateMethod(),
            id -> scope.toBuilder().setHeader(header(id)).setExcludeGcBarriers(true).build(),
            GetGCStateResponse::getHeader)
        .thenApply(response -> response.getGcState().getGcSafePoint());
  }

  private CompletableFuture<Long> safePointV2(int keyspaceId) {
    return calls
        .call(
            PDGrpc.getGetGCSafePointV2Method(),
            id ->
                GetGCSafePointV2Request.newBuilder()
                    .setHeader(header(id))
                    .setKeyspaceId(keyspaceId)
                    .build(),
            GetGCSafePointV2Response::getHeader)
        .thenApply(GetGCSafePointV2Response::getSafePoint);
  }

  /** Returns the safe points of the keyspaces with keyspace-level GC. PD 6.5 has none. */
  CompletableFuture<Map<Integer, Long>> keyspaceSafePoints() {
    return fallBackIfUnimplemented(
        fallBackIfUnimplemented(safePointsFromGcStates(), this::safePointsV2),
        () -> completedFuture(Map.of()));
  }

  CompletableFuture<GetAllKeyspacesGCStatesResponse> allStates(boolean withBarriers) {
    return calls.call(
        PDGrpc.getGetAllKeyspacesGCStatesMethod(),
        id ->
            GetAllKeyspacesGCStatesRequest.newBuilder()
                .setHeader(header(id))
                .setExcludeGcBarriers(!withBarriers)
                .setExcludeGlobalGcBarriers(!withBarriers)
                .build(),
        GetAllKeyspacesGCStatesResponse::getHeader);
  }

  private CompletableFuture<Map<Integer, Long>> safePointsFromGcStates() {
    return allStates(false)
        .thenApply(response ->
            response.getGcStatesList().stream()
                .filter(GCState::getIsKeyspaceLevelGc)
                .collect(
                    Collectors.toMap(
                        state -> state.getKeyspaceScope().getKeyspaceId(),
                        GCState::getGcSafePoint)));
  }

  private CompletableFuture<Map<Integer, Long>> safePointsV2() {
    return calls
        .call(
            PDGrpc.getGetAllGCSafePointV2Method(),
            id -> GetAllGCSafePointV2Request.newBuilder().setHeader(header(id)).build(),
            GetAllGCSafePointV2Response::getHeader)
        .thenApply(response ->
            response.getGcSafePointsList().stream()
                .collect(
                    Collectors.toMap(GCSafePointV2::getKeyspaceId, GCSafePointV2::getGcSafePoint)));
  }

  CompletableFuture<Long> updateKeyspaceServiceSafePoint(
      int keyspaceId, String serviceId, long ttlSeconds, long safePoint) {
    return calls
        .call(
            PDGrpc.getUpdateServiceSafePointV2Method(),
            id ->
                UpdateServiceSafePointV2Request.newBuilder()
                    .setHeader(header(id))
                    .setKeyspaceId(keyspaceId)
                    .setServiceId(ByteString.copyFromUtf8(serviceId))
                    .setTtl(ttlSeconds)
                    .setSafePoint(safePoint)
                    .build(),
            UpdateServiceSafePointV2Response::getHeader)
        .thenApply(UpdateServiceSafePointV2Response::getMinSafePoint);
  }

  static <T> CompletableFuture<T> fallBackIfUnimplemented(
      CompletableFuture<T> result, Supplier<CompletableFuture<T>> fallback) {
    return result.exceptionallyCompose(failure ->
        UnaryCalls.toPdException(Async.unwrap(failure)).kind() == PdException.Kind.UNIMPLEMENTED
            ? fallback.get()
            : failedFuture(failure));
  }
}
