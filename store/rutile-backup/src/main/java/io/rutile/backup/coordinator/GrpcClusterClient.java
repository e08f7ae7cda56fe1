package io.rutile.backup.coordinator;

import io.rutile.backup.log.GapStore;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.base.gap.LogGap;
import io.rutile.base.release.StoreProgram;
import io.rutile.client.bulk.BulkClient;
import io.rutile.client.bulk.BulkException;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.txn.LockResolver;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.OperatorStatus;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A {@link ClusterClient} for a real cluster. The caller owns the dependencies. */
public final class GrpcClusterClient implements ClusterClient {
  private static final String LABEL_RULE = "/pd/api/v1/config/region-label/rule";
  private static final String KEYSPACES = "/pd/api/v2/keyspaces";
  private static final Duration RESOLVE_TIMEOUT = Duration.ofSeconds(20);

  /** PD's HTTP API, the only way to set region labels and create keyspaces. */
  @FunctionalInterface
  public interface PdHttpApi {
    /**
     * Sends a request to PD.
     *
     * @param json the request body, as maps, lists and strings, or null for no body
     * @throws RutileException if PD rejects the request or is unreachable
     */
    void send(String method, String path, @Nullable Object json);
  }

  private final ChannelPool channels;
  private final PdClient pd;
  private final PdHttpApi http;
  private final BulkClient stores;
  private volatile @Nullable APIVersion apiVersion;

  public GrpcClusterClient(ChannelPool channels, PdClient pd, PdHttpApi http) {
    this.channels = channels;
    this.pd = pd;
    this.http = http;
    this.stores = new BulkClient(channels, pd);
  }

  @Override
  public long clusterId() {
    return pd.clusterId();
  }

  @Override
  public APIVersion apiVersion() {
    APIVersion cached = apiVersion;
    if (cached == null) {
      cached = fetchApiVersion();
      apiVersion = cached;
    }
    return cached;
  }

  /** Fetches the API version from any reachable store, since all stores have the same one. */
  private APIVersion fetchApiVersion() {
    RutileException failure = new BackupException("the cluster has no store");
    for (long storeId : storeIds()) {
      try {
        return stores.apiVersion(storeId);
      } catch (BulkException e) {
        failure = e;
      }
    }
    throw failure;
  }

  @Override
  public long timestamp() {
    return PdClient.await(pd.tso());
  }

  @Override
  public List<Long> storeIds() {
    return stores.dataStores().stream().map(Store::getId).sorted().toList();
  }

  @Override
  public boolean runsRutile(long storeId) {
    return StoreProgram.of(PdClient.await(pd.getStore(storeId)).getGitHash(), "").isRutile();
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return PdClient.await(pd.scanRegions(start, end, limit));
  }

  @Override
  public List<LogGap> gapsSince(long timestamp) {
    return new GapStore(new PdLogMetaStore(pd)).since(timestamp);
  }

  @Override
  public List<KeyspaceMeta> keyspaces() {
    return new PdLogMetaStore(pd).keyspaces();
  }

  @Override
  public void createKeyspace(KeyspaceMeta keyspace) {
    http.send(
        "POST",
        KEYSPACES + "/id",
        Map.of(
            "id",
            keyspace.getId(),
            "name",
            keyspace.getName(),
            "state",
            keyspace.getState().name(),
            "config",
            keyspace.getConfigMap()));
  }

  @Override
  public void reserveKeyspaceIds(int lastId) {
    http.send("POST", KEYSPACES + "/reserve", Map.of("id", lastId));
  }

  @Override
  public long gcSafePoint(KeyRange span) {
    long highest = PdClient.await(pd.getGcSafePoint());
    if (apiVersion() != APIVersion.V2) {
      return highest;
    }
    for (Map.Entry<Integer, Long> keyspace : PdClient.await(pd.keyspaceGcSafePoints()).entrySet()) {
      byte[] prefix = Keyspace.txnV2(keyspace.getKey()).prefix();
      if (span.overlaps(KeyRange.withPrefix(prefix))) {
        highest = Math.max(highest, keyspace.getValue());
      }
    }
    return highest;
  }

  @Override
  public long setServiceSafePoint(String serviceId, Duration ttl, long safePoint) {
    return PdClient.await(pd.updateServiceGcSafePoint(serviceId, ttl.toSeconds(), safePoint));
  }

  @Override
  public void backup(long storeId, BackupRequest request, Consumer<BackupResponse> responses) {
    stores.backup(Store.newBuilder().setId(storeId).build(), request, responses);
  }

  @Override
  public void resolveLocks(List<KeyError> locks, long timestamp, List<Long> resolved) {
    Router router =
        new Router(new Cluster(channels, pd, Clock.system()), Keyspace.wholeCluster(apiVersion()));
    LockResolver resolver = new LockResolver(router);
    List<Long> bypassed =
        Futures.await(resolver.resolveForRead(locks, timestamp, router.backoff(RESOLVE_TIMEOUT)));
    resolved.addAll(bypassed);
    // A store reports one lock per region, but a committed transaction may have left thousands.
    for (KeyError error : locks) {
      LockInfo lock = error.getLocked();
      if (error.hasLocked() && !bypassed.contains(lock.getLockVersion())) {
        Futures.await(resolver.resolveRegion(lock, router.backoff(RESOLVE_TIMEOUT)));
      }
    }
  }

  @Override
  public DownloadResponse download(long storeId, DownloadRequest request) {
    return stores.download(storeId, request);
  }

  @Override
  public Optional<Error> ingest(MultiIngestRequest request) {
    return stores.ingest(request);
  }

  @Override
  public io.rutile.proto.importsstpb.Error apply(ApplyRequest request) {
    return stores.apply(request);
  }

  @Override
  public void split(SplitRegionRequest request) {
    Object unused = stores.split(request);
  }

  @Override
  public void scatter(List<Long> regionIds) {
    Object unused = PdClient.await(pd.scatterRegions(regionIds, "rutile-restore"));
  }

  @Override
  public boolean hasRunningOperator(long regionId) {
    return PdClient.await(pd.getOperator(regionId)).getStatus() == OperatorStatus.RUNNING;
  }

  @Override
  public void switchMode(long storeId, SwitchMode mode) {
    stores.switchMode(storeId, mode);
  }

  @Override
  public void pauseScheduling(String ruleId, byte[] start, byte[] end, Duration ttl) {
    HexFormat hex = HexFormat.of();
    String expiry = ttl.toMinutes() + "m" + ttl.toSecondsPart() + "s";
    Map<String, Object> rule =
        Map.ofEntries(
            Map.entry("id", ruleId),
            Map.entry("labels", List.of(Map.of("key", "schedule", "value", "deny", "ttl", expiry))),
            Map.entry("rule_type", "key-range"),
            Map.entry(
                "data",
                List.of(Map.of("start_key", hex.formatHex(start), "end_key", hex.formatHex(end)))));
    http.send("POST", LABEL_RULE, rule);
  }

  @Override
  public void resumeScheduling(String ruleId) {
    http.send("DELETE", LABEL_RULE + "/" + ruleId, null);
  }
}
