package io.rutile.store.pd;

import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * The PD operations that a store needs. No method blocks; stages complete on any thread and fail
 * with a {@link io.rutile.base.error.RutileException} after the implementation's own retries. The
 * implementation fills in request headers.
 */
public interface PdGateway {
  long clusterId();

  CompletionStage<Boolean> isBootstrapped();

  /** Allocates a cluster-wide unique ID. */
  CompletionStage<Long> allocId();

  /**
   * Bootstraps the cluster with its first store and region.
   *
   * @return false if it was already bootstrapped
   */
  CompletionStage<Boolean> bootstrap(Store store, Region region);

  /** Registers the store, and returns the replication mode. */
  CompletionStage<ReplicationStatus> putStore(Store store);

  /** A store's metadata, even if the store is a tombstone. */
  CompletionStage<Store> store(long storeId);

  /**
   * The address at which a store serves other stores. For TiFlash, it differs from the address for
   * clients.
   */
  static String peerAddress(Store store) {
    return store.getPeerAddress().isEmpty() ? store.getAddress() : store.getPeerAddress();
  }

  /** All stores, including tombstones. */
  CompletionStage<List<Store>> allStores();

  CompletionStage<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest report);

  /** Queues a region heartbeat. It is lost while the stream is down; see {@link #onReconnected}. */
  void regionHeartbeat(RegionHeartbeatRequest report);

  /** Reports a region's buckets and their statistics; may be lost. */
  void reportBuckets(RegionEpoch epoch, Buckets buckets);

  /** Sets the listener for PD's operator steps. Called once, before the first heartbeat. */
  void setOperatorListener(Consumer<RegionHeartbeatResponse> listener);

  /**
   * Runs {@code listener} whenever the region heartbeat stream reconnects, since PD may have missed
   * earlier heartbeats. Called once, before {@link #setOperatorListener}.
   */
  void onReconnected(Runnable listener);

  CompletionStage<List<SplitID>> askBatchSplit(Region region, int count, SplitReason reason);

  CompletionStage<Void> reportBatchSplit(List<Region> regions);

  /** PD's view of a region. */
  CompletionStage<Optional<Region>> regionById(long regionId);

  /** PD's view of the region that contains an encoded key. */
  CompletionStage<Optional<Region>> regionByKey(byte[] key);

  CompletionStage<Long> tso();
}
