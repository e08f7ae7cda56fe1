package io.rutile.client.pd;

import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metastoragepb.KeyValue;
import io.rutile.proto.pdpb.BootstrapResponse;
import io.rutile.proto.pdpb.GetAllKeyspacesGCStatesResponse;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.GetOperatorResponse;
import io.rutile.proto.pdpb.GlobalConfigItem;
import io.rutile.proto.pdpb.PutStoreResponse;
import io.rutile.proto.pdpb.ScatterRegionResponse;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.resourcemanager.ResourceGroup;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/**
 * A client of the Placement Driver, for stores and applications. Calls go to the leader. While
 * there is none, they are retried with backoff until the request timeout. Futures fail only with
 * {@link PdException}. Keys are encoded, like region boundaries. Thread-safe. No method blocks;
 * code that may block can use {@link #await}.
 */
public interface PdClient extends AutoCloseable {
  /** Returns the cluster ID, which is never zero. */
  long clusterId();

  /** Returns the {@code host:port} of the last known leader. */
  String leaderAddress();

  /** Returns the leader's advertised address and connection error; empty unless unreachable. */
  default Optional<String> leaderFailure() {
    return Optional.empty();
  }

  /** Allocates one timestamp. Concurrent callers share requests. */
  CompletableFuture<Long> tso();

  /** Allocates {@code count} consecutive timestamps. */
  CompletableFuture<TsoRange> tsoBatch(int count);

  /** Allocates {@code count} consecutive IDs and returns the first. */
  CompletableFuture<Long> allocId(int count);

  CompletableFuture<Boolean> isBootstrapped();

  /**
   * Bootstraps the cluster. Fails with {@link PdException.Kind#ALREADY_BOOTSTRAPPED} if another
   * store has already bootstrapped it.
   */
  CompletableFuture<BootstrapResponse> bootstrap(Store store, Region region);

  CompletableFuture<GetMembersResponse> members();

  CompletableFuture<PutStoreResponse> putStore(Store store);

  CompletableFuture<Store> getStore(long storeId);

  CompletableFuture<List<Store>> getAllStores(boolean excludeTombstone);

  /** Sends a store heartbeat, filling in its header. */
  CompletableFuture<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest report);

  /** Opens the region heartbeat stream of one store. */
  RegionHeartbeats regionHeartbeats(RegionHeartbeats.Listener listener);

  /**
   * Allocates region and peer IDs for {@code splitCount} new regions, with as many peers as {@code
   * region}.
   */
  CompletableFuture<List<SplitID>> askBatchSplit(Region region, int splitCount, SplitReason reason);

  CompletableFuture<Void> reportBatchSplit(List<Region> regions);

  /** Reports a region's buckets and their statistics. The report may be lost. */
  void reportBuckets(RegionEpoch epoch, Buckets buckets);

  /** Returns the region that holds {@code key}, or empty if PD has none. */
  CompletableFuture<Optional<RegionInfo>> getRegion(byte[] key);

  /** Returns the region before the one that holds {@code key}. */
  CompletableFuture<Optional<RegionInfo>> getPrevRegion(byte[] key);

  CompletableFuture<Optional<RegionInfo>> getRegionById(long regionId);

  /**
   * Scans regions in key order, starting with the one that holds {@code startKey}.
   *
   * @param endKey the end key, exclusive; empty for no bound
   * @param limit zero or negative for no limit
   */
  CompletableFuture<List<RegionInfo>> scanRegions(byte[] startKey, byte[] endKey, int limit);

  CompletableFuture<ScatterRegionResponse> scatterRegions(List<Long> regionIds, String group);

  /** Returns the current or most recent operator of a region. */
  CompletableFuture<GetOperatorResponse> getOperator(long regionId);

  CompletableFuture<Long> getGcSafePoint();

  /** Returns the safe points of the keyspaces with keyspace-level GC, by keyspace ID. */
  CompletableFuture<Map<Integer, Long>> keyspaceGcSafePoints();

  /**
   * Returns the GC state of the cluster and of every keyspace, with all barriers and service safe
   * points. Fails with {@link PdException.Kind#UNIMPLEMENTED} if PD is too old to list them.
   */
  default CompletableFuture<GetAllKeyspacesGCStatesResponse> gcStates() {
    return CompletableFuture.failedFuture(
        new PdException(PdException.Kind.UNIMPLEMENTED, "GC barriers cannot be listed"));
  }

  /**
   * Returns the safe point that applies to one keyspace. The default implementation looks it up in
   * {@link #keyspaceGcSafePoints}, which needs admin rights; {@link GrpcPdClient} overrides it with
   * a call that does not need them.
   */
  default CompletableFuture<Long> keyspaceGcSafePoint(int keyspaceId) {
    return keyspaceGcSafePoints()
        .thenCompose(byKeyspace -> {
          Long safePoint = byKeyspace.get(keyspaceId);
          return safePoint == null
              ? getGcSafePoint()
              : CompletableFuture.completedFuture(safePoint);
        });
  }

  /** Advances the GC safe point and returns the result, which may differ from {@code safePoint}. */
  CompletableFuture<Long> updateGcSafePoint(long safePoint);

  /**
   * Sets a service safe point, which keeps GC from passing {@code safePoint}.
   *
   * @param ttlSeconds zero or negative to remove it
   * @return the minimum service safe point, which is above {@code safePoint} if the request came
   *     too late
   */
  CompletableFuture<Long> updateServiceGcSafePoint(
      String serviceId, long ttlSeconds, long safePoint);

  /** Like {@link #updateServiceGcSafePoint}, for whichever safe point governs a keyspace. */
  default CompletableFuture<Long> updateKeyspaceServiceSafePoint(
      int keyspaceId, String serviceId, long ttlSeconds, long safePoint) {
    return updateServiceGcSafePoint(serviceId, ttlSeconds, safePoint);
  }

  /** Lists the resource groups that belong to no keyspace. */
  default CompletableFuture<List<ResourceGroup>> resourceGroups() {
    return unsupported("resourceGroups");
  }

  CompletableFuture<Void> reportMinResolvedTs(long storeId, long minResolvedTs);

  /**
   * Loads a keyspace by name. Fails with {@link PdException.Kind#ENTRY_NOT_FOUND} if it does not
   * exist.
   */
  CompletableFuture<KeyspaceMeta> loadKeyspace(String name);

  CompletableFuture<List<GlobalConfigItem>> loadGlobalConfig(String path, List<String> names);

  CompletableFuture<Void> storeGlobalConfig(String path, List<GlobalConfigItem> changes);

  /** Reads the entries of PD's meta storage in [key, end), in key order. */
  default CompletableFuture<List<KeyValue>> metaGet(byte[] key, byte[] end) {
    return unsupported("metaGet");
  }

  default CompletableFuture<Void> metaPut(byte[] key, byte[] value) {
    return unsupported("metaPut");
  }

  /** Deletes the entries of PD's meta storage in [key, end). */
  default CompletableFuture<Void> metaDelete(byte[] key, byte[] end) {
    return unsupported("metaDelete");
  }

  /**
   * Runs a transaction on PD's meta storage. It is resent if its response is lost. Implementations
   * written before this method existed fail with {@link PdException.Kind#UNIMPLEMENTED}.
   */
  default CompletableFuture<TxnResponse> metaTxn(TxnRequest transaction) {
    return unsupported("metaTxn");
  }

  /** The default for methods that implementations written for an earlier release lack. */
  private static <T> CompletableFuture<T> unsupported(String method) {
    return CompletableFuture.failedFuture(
        new PdException(
            PdException.Kind.UNIMPLEMENTED, "this PD client does not support " + method));
  }

  /** Closes all streams. Pending requests fail with {@link PdException.Kind#CLOSED}. */
  @Override
  void close();

  /**
   * Blocks until a stage completes, and throws its exception unwrapped if it fails. For use on
   * virtual threads and in tools.
   *
   * @throws PdException with kind {@code CLOSED} when the thread is interrupted
   */
  static <T> T await(CompletionStage<T> stage) {
    Future<T> future = stage.toCompletableFuture();
    try {
      return future.get();
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      if (cause instanceof RuntimeException failure) {
        throw failure;
      }
      throw new CompletionException(cause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PdException(PdException.Kind.CLOSED, "interrupted while waiting for PD", e);
    }
  }
}
