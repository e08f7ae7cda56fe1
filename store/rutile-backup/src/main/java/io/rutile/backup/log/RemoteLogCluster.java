package io.rutile.backup.log;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.release.StoreProgram;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** {@link LogCluster} over the network. */
public final class RemoteLogCluster implements LogCluster {
  private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(20);

  private final PdClient pd;
  private final BulkClient stores;
  private final Router router;
  private final LockResolver resolver;

  /** Lock resolution requests are sent with the API version {@code api}. */
  public RemoteLogCluster(PdClient pd, ChannelPool channels, APIVersion api, Clock clock) {
    this.pd = pd;
    this.stores = new BulkClient(channels, pd);
    this.router = new Router(new Cluster(channels, pd, clock), Keyspace.wholeCluster(api));
    this.resolver = new LockResolver(router);
  }

  @Override
  public long timestamp() {
    return PdClient.await(pd.tso());
  }

  @Override
  public boolean setServiceSafePoint(String serviceId, long ttlSeconds, long safePoint) {
    long lowest = PdClient.await(pd.updateServiceGcSafePoint(serviceId, ttlSeconds, safePoint));
    return Long.compareUnsigned(lowest, safePoint) <= 0;
  }

  @Override
  public long gcSafePoint(List<KeyRange> ranges) {
    long highest = PdClient.await(pd.getGcSafePoint());
    for (Map.Entry<Integer, Long> entry : PdClient.await(pd.keyspaceGcSafePoints()).entrySet()) {
      byte[] prefix = Keyspace.txnV2(entry.getKey()).prefix();
      byte[] start = KeyCodec.encode(prefix);
      byte[] end = KeyCodec.encode(Bytes.prefixEnd(prefix));
      if (Long.compareUnsigned(entry.getValue(), highest) > 0
          && ranges.stream()
              .anyMatch(range -> Bytes.overlap(start, end, range.start(), range.end()))) {
        highest = entry.getValue();
      }
    }
    return highest;
  }

  @Override
  public boolean hasTikvStores() {
    return stores.dataStores().stream()
        .anyMatch(store -> StoreProgram.of(store.getGitHash(), "") == StoreProgram.TIKV);
  }

  @Override
  public List<KeyspaceMeta> keyspaces() {
    return new PdLogMetaStore(pd).keyspaces();
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return PdClient.await(pd.scanRegions(start, end, limit));
  }

  @Override
  public List<RegionCheckpoint> checkpoints(long storeId, List<RegionIdentity> regions) {
    return stores.logCheckpoints(storeId, regions);
  }

  @Override
  public void flush(long storeId) {
    stores.flushLog(storeId);
  }

  @Override
  public boolean resolveLock(LockInfo lock) {
    return Futures.await(resolver.resolveRegion(lock, router.backoff(RESOLVE_TIMEOUT)));
  }
}
