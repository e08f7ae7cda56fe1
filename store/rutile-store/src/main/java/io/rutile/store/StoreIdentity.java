package io.rutile.store;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.raftserverpb.StoreIdent;
import io.rutile.store.pd.BlockingPdCalls;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.region.InitialStates;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import org.jspecify.annotations.Nullable;

/**
 * Establishes the store's identity: allocates an ID from PD on the first start, and bootstraps the
 * cluster if necessary. Used once, by the thread that opens the store; blocks.
 *
 * <p>Every step is safe to repeat after a crash. The identity is persisted before it is used, and
 * the first region is persisted before it is offered to PD, with a marker that stays until the
 * outcome is known.
 */
public final class StoreIdentity {
  private final StoreOptions options;
  private final KvEngine engine;
  private final PdGateway pd;
  private final BlockingPdCalls pdCalls;

  StoreIdentity(StoreOptions options) {
    this.options = options;
    this.engine = options.engine();
    this.pd = options.pd();
    this.pdCalls = new BlockingPdCalls(options.clock());
  }

  /** Returns this store's ID, once the cluster is bootstrapped. */
  long establish() {
    StoreIdent ident = readIdent(engine, pd.clusterId());
    if (ident == null) {
      ident =
          StoreIdent.newBuilder()
              .setClusterId(pd.clusterId())
              .setStoreId(pdCalls.await(pd::allocId))
              .setApiVersion(options.apiVersion())
              .build();
      put(LocalKeys.storeIdent(), ident.toByteArray());
    } else if (ident.getApiVersion() != options.apiVersion()) {
      throw new StoreIdentityException(
          "the data was written with API version "
              + ident.getApiVersion()
              + ", but the configured API version is "
              + options.apiVersion());
    }
    bootstrap(ident.getStoreId());
    return ident.getStoreId();
  }

  private void bootstrap(long storeId) {
    Region prepared = readPreparedRegion();
    if (prepared == null && pdCalls.await(pd::isBootstrapped)) {
      checkNotTombstone(storeId);
      return;
    }
    if (prepared == null && !LocalRecords.regionStates(engine).isEmpty()) {
      throw new StoreIdentityException(
          "this store has regions, but PD has no cluster: its data is from before the first store"
              + " started. Rebuild it with `rutile pd-server --rebuild-from`");
    }
    if (prepared == null) {
      prepared =
          InitialStates.firstRegion(
              pdCalls.await(pd::allocId), pdCalls.await(pd::allocId), storeId);
      prepare(prepared);
    }
    Region first = prepared;
    io.rutile.proto.metapb.Store self = options.meta().toBuilder().setId(storeId).build();
    boolean accepted =
        pdCalls.await(() -> pd.bootstrap(self, first))
            || pdCalls.await(() -> pd.regionById(first.getId())).isPresent();
    finishBootstrap(first, accepted);
  }

  private void checkNotTombstone(long storeId) {
    for (io.rutile.proto.metapb.Store store : pdCalls.await(pd::allStores)) {
      if (store.getId() == storeId && store.getState() == StoreState.Tombstone) {
        throw new StoreIdentityException(
            "store "
                + storeId
                + " was removed from the cluster; start it with an empty data directory");
      }
    }
  }

  private void prepare(Region region) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, LocalKeys.prepareBootstrap(), region.toByteArray());
      InitialStates.put(batch, region);
      engine.write(batch, true);
    }
  }

  private void finishBootstrap(Region region, boolean accepted) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.delete(Cf.RAFT, LocalKeys.prepareBootstrap());
      if (!accepted) {
        batch.delete(Cf.RAFT, LocalKeys.regionState(region.getId()));
        batch.delete(Cf.RAFT, LocalKeys.applyState(region.getId()));
      }
      engine.write(batch, true);
    }
  }

  /** Whether the data belongs to a cluster. */
  public static boolean exists(KvEngine engine) {
    return readIdent(engine) != null;
  }

  /**
   * Returns the store ID in the engine, or 0 if there is none yet.
   *
   * @throws StoreIdentityException if the data belongs to another cluster
   */
  public static long storedId(KvEngine engine, long clusterId) {
    StoreIdent ident = readIdent(engine, clusterId);
    return ident == null ? 0 : ident.getStoreId();
  }

  private static @Nullable StoreIdent readIdent(KvEngine engine, long clusterId) {
    StoreIdent ident = readIdent(engine);
    if (ident != null && ident.getClusterId() != clusterId) {
      throw new StoreIdentityException(
          "cluster ID mismatch: the data directory belongs to cluster "
              + ident.getClusterId()
              + ", but PD belongs to cluster "
              + clusterId);
    }
    return ident;
  }

  private static @Nullable StoreIdent readIdent(KvEngine engine) {
    byte[] bytes = engine.get(Cf.RAFT, LocalKeys.storeIdent());
    try {
      return bytes == null ? null : StoreIdent.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException("KV:Raftstore:Corruption", "store identity is corrupt", e);
    }
  }

  private @Nullable Region readPreparedRegion() {
    byte[] bytes = engine.get(Cf.RAFT, LocalKeys.prepareBootstrap());
    try {
      return bytes == null ? null : Region.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "KV:Raftstore:Corruption", "bootstrap region record is corrupt", e);
    }
  }

  private void put(byte[] key, byte[] value) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.RAFT, key, value);
      engine.write(batch, true);
    }
  }
}
