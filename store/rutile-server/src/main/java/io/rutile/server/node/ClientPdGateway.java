package io.rutile.server.node;

import io.rutile.base.error.Async;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionHeartbeats;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PutStoreResponse;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.server.metrics.PdMetrics;
import io.rutile.store.pd.PdGateway;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@link PdGateway} over the PD client.
 *
 * <p>While there is no connection, the latest heartbeat of each region is buffered, to be sent on
 * reconnection: a region reports only once a minute, and clients cannot find its leader until PD
 * has the heartbeat. When the connection is restored, perhaps to another PD member, all regions
 * send a heartbeat immediately.
 *
 * <p>Thread-safe, except that {@link #setOperatorListener} is called once, before the first
 * heartbeat. Closing it ends the heartbeat stream; the client belongs to the caller.
 */
final class ClientPdGateway implements PdGateway, AutoCloseable {
  private static final Duration LOOKUP_TIMEOUT = Duration.ofMillis(100);

  private final PdClient client;
  private final LastKnownStores stores;
  private final PdMetrics metrics;
  private final Map<Long, RegionHeartbeatRequest> pendingHeartbeats = new ConcurrentHashMap<>();
  private final AtomicInteger connections = new AtomicInteger();
  private volatile @Nullable RegionHeartbeats heartbeats;
  private volatile Runnable reconnectListener = () -> {};

  ClientPdGateway(PdClient client, PdMetrics metrics) {
    this.client = client;
    this.metrics = metrics;
    this.stores =
        new LastKnownStores(
            id -> metrics.time("get_store", () -> client.getStore(id)).toCompletableFuture(),
            LOOKUP_TIMEOUT);
    metrics.setPendingHeartbeatsSource(pendingHeartbeats::size);
  }

  @Override
  public long clusterId() {
    return client.clusterId();
  }

  @Override
  public CompletionStage<Boolean> isBootstrapped() {
    return client.isBootstrapped();
  }

  @Override
  public CompletionStage<Long> allocId() {
    return metrics.time("alloc_id", () -> client.allocId(1));
  }

  @Override
  public CompletionStage<Boolean> bootstrap(Store store, Region region) {
    return client
        .bootstrap(store, region)
        .handle((response, failure) -> {
          if (failure == null) {
            return true;
          }
          Throwable cause = Async.unwrap(failure);
          if (cause instanceof PdException pdError
              && pdError.kind() == PdException.Kind.ALREADY_BOOTSTRAPPED) {
            return false;
          }
          throw failure instanceof CompletionException completion
              ? completion
              : new CompletionException(failure);
        });
  }

  @Override
  public CompletionStage<ReplicationStatus> putStore(Store store) {
    return client.putStore(store).thenApply(PutStoreResponse::getReplicationStatus);
  }

  @Override
  public CompletionStage<Store> store(long storeId) {
    return stores.lookUp(storeId);
  }

  @Override
  public CompletionStage<List<Store>> allStores() {
    return metrics
        .time("get_all_stores", () -> client.getAllStores(false))
        .thenApply(all -> {
          all.forEach(stores::put);
          return all;
        });
  }

  CompletionStage<List<Member>> members() {
    return client.members().thenApply(GetMembersResponse::getMembersList);
  }

  @Override
  public CompletionStage<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest request) {
    return metrics.time("store_heartbeat", () -> client.storeHeartbeat(request));
  }

  @Override
  public void regionHeartbeat(RegionHeartbeatRequest request) {
    metrics.recordHeartbeat(request);
    int connectionCount = connections.get();
    if (!send(request)) {
      pendingHeartbeats.put(request.getRegion().getId(), request);
      if (connections.get() != connectionCount) {
        // The stream has connected meanwhile, and its flush may have missed this heartbeat.
        sendPendingHeartbeats();
      }
    }
  }

  private boolean send(RegionHeartbeatRequest request) {
    RegionHeartbeats stream = heartbeats;
    return stream != null && stream.send(request);
  }

  private void sendPendingHeartbeats() {
    for (Long region : pendingHeartbeats.keySet()) {
      RegionHeartbeatRequest request = pendingHeartbeats.remove(region);
      if (request != null && !send(request)) {
        pendingHeartbeats.putIfAbsent(region, request);
      }
    }
  }

  @Override
  public void onReconnected(Runnable listener) {
    reconnectListener = listener;
  }

  @Override
  public void setOperatorListener(Consumer<RegionHeartbeatResponse> listener) {
    heartbeats =
        client.regionHeartbeats(
            new RegionHeartbeats.Listener() {
              @Override
              public void onOrder(RegionHeartbeatResponse response) {
                metrics.recordOperatorStep();
                listener.accept(response);
              }

              @Override
              public void onConnected() {
                int connectionCount = connections.getAndIncrement();
                sendPendingHeartbeats();
                if (connectionCount > 0) {
                  metrics.recordReconnect();
                  reconnectListener.run();
                }
              }
            });
  }

  @Override
  public CompletionStage<List<SplitID>> askBatchSplit(
      Region region, int count, SplitReason reason) {
    return metrics.time("ask_batch_split", () -> client.askBatchSplit(region, count, reason));
  }

  @Override
  public CompletionStage<Void> reportBatchSplit(List<Region> regions) {
    return metrics.time("report_batch_split", () -> client.reportBatchSplit(regions));
  }

  @Override
  public CompletionStage<Optional<Region>> regionById(long regionId) {
    return metrics
        .time("get_region_by_id", () -> client.getRegionById(regionId))
        .thenApply(info -> info.map(RegionInfo::region));
  }

  @Override
  public void reportBuckets(RegionEpoch epoch, Buckets buckets) {
    client.reportBuckets(epoch, buckets);
  }

  @Override
  public CompletionStage<Optional<Region>> regionByKey(byte[] key) {
    return metrics
        .time("get_region", () -> client.getRegion(key))
        .thenApply(info -> info.map(RegionInfo::region));
  }

  @Override
  public CompletionStage<Long> tso() {
    return metrics.time("tso", client::tso);
  }

  @Override
  public void close() {
    RegionHeartbeats stream = heartbeats;
    if (stream != null) {
      stream.close();
    }
  }
}
