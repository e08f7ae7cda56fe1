package io.rutile.verify.cluster;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.ClusterClient;
import io.rutile.backup.coordinator.CoordinatorContext;
import io.rutile.backup.coordinator.ProgressListener;
import io.rutile.backup.log.GapStore;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Randoms;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.base.gap.LogGap;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.region.RegionErrorException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The client through which the backup and restore coordinators reach a simulated cluster. It
 * ignores their hints to PD's schedulers, so regions keep moving, and a restore must be correct
 * regardless.
 */
record SimClusterClient(MovementCluster cluster) implements ClusterClient {
  /** Long enough for slow object storage. */
  private static final long LONG_TIMEOUT_NANOS = 60 * SimWorld.SECOND;

  private static final long RETRY_NANOS = 2 * SimWorld.SECOND;

  /** Creates the context of a coordinator that runs as a client of the cluster. */
  CoordinatorContext context(long seed) {
    Fibers fibers = cluster.world.clients;
    return new CoordinatorContext(
        cluster.bucket.opener(SimBucket.CLIENT),
        fibers,
        fibers,
        Randoms.seeded(seed),
        ProgressListener.NONE);
  }

  /** Reruns a tool whenever it fails with a transient error, as its error message advises. */
  static <T> T withRetries(Supplier<T> tool) {
    while (true) {
      try {
        return tool.get();
      } catch (RutileException e) {
        if (!isTransient(e)) {
          throw e;
        }
        Fiber.current().sleep(RETRY_NANOS);
      }
    }
  }

  private static boolean isTransient(RutileException failure) {
    return failure instanceof BackupException backupFailure
        ? backupFailure.kind() == BackupException.Kind.FAILED
        : failure.category() == ErrorCategory.RETRY_LATER;
  }

  private <R> R callWithLongTimeout(long storeId, Function<MovementStore, R> handler) {
    return cluster.rpc.call(SimRpc.CLIENT, storeId, LONG_TIMEOUT_NANOS, handler);
  }

  @Override
  public long clusterId() {
    return cluster.store(0).store().clusterId();
  }

  @Override
  public APIVersion apiVersion() {
    return cluster.layout.api();
  }

  @Override
  public long timestamp() {
    return cluster.pd.timestamp();
  }

  @Override
  public List<Long> storeIds() {
    return cluster.storeIds();
  }

  @Override
  public boolean runsRutile(long storeId) {
    return true;
  }

  @Override
  public List<RegionInfo> scanRegions(byte[] start, byte[] end, int limit) {
    return cluster.pd.scanRegions(start, end, limit);
  }

  @Override
  public List<LogGap> gapsSince(long timestamp) {
    return new GapStore(cluster.pd).since(timestamp);
  }

  @Override
  public List<KeyspaceMeta> keyspaces() {
    return cluster.pd.keyspaces();
  }

  @Override
  public void createKeyspace(KeyspaceMeta keyspace) {
    cluster.pd.createKeyspace(keyspace);
  }

  @Override
  public void reserveKeyspaceIds(int lastId) {
    cluster.pd.reserveKeyspaceIds(lastId);
  }

  @Override
  public long gcSafePoint(KeyRange span) {
    return cluster.pd.gcSafePoint();
  }

  @Override
  public long setServiceSafePoint(String serviceId, Duration ttl, long safePoint) {
    return cluster.pd.setServiceSafePoint(serviceId, ttl.toSeconds(), safePoint);
  }

  /** If the stream breaks, the responses sent before the break are still delivered. */
  @Override
  public void backup(long storeId, BackupRequest request, Consumer<BackupResponse> responses) {
    List<BackupResponse> sent = new ArrayList<>();
    try {
      callWithLongTimeout(
          storeId,
          store -> {
            store.backups().run(request, sent::add);
            return true;
          });
    } catch (SimRpc.Unavailable e) {
      List.copyOf(sent).forEach(responses);
      throw e;
    }
    sent.forEach(responses);
  }

  @Override
  public void resolveLocks(List<KeyError> locks, long timestamp, List<Long> resolved) {
    cluster.world.probes.hit("backup met a lock");
    locks.forEach(error -> cluster.resolveLock(error.getLocked()));
  }

  @Override
  public DownloadResponse download(long storeId, DownloadRequest request) {
    return callWithLongTimeout(
        storeId,
        store -> {
          DownloadResponse.Builder response = DownloadResponse.newBuilder();
          try {
            Range range = store.importer().download(request);
            return (range == null ? response.setIsEmpty(true) : response.setRange(range)).build();
          } catch (RutileException e) {
            return response.setError(error(e)).build();
          }
        });
  }

  @Override
  public Optional<io.rutile.proto.errorpb.Error> ingest(MultiIngestRequest request) {
    Context context = request.getContext();
    return cluster.runOn(
        context.getPeer().getStoreId(),
        store ->
            Optional.ofNullable(
                store.fibers().join(store.importer().ingest(context, request.getSstsList()))));
  }

  @Override
  public io.rutile.proto.importsstpb.Error apply(ApplyRequest request) {
    return callWithLongTimeout(
        request.getContext().getPeer().getStoreId(),
        store -> {
          try {
            store.importer().apply(request);
            return io.rutile.proto.importsstpb.Error.getDefaultInstance();
          } catch (RutileException e) {
            return error(e);
          }
        });
  }

  private static io.rutile.proto.importsstpb.Error error(RutileException failure) {
    var error =
        io.rutile.proto.importsstpb.Error.newBuilder()
            .setMessage(String.valueOf(failure.getMessage()));
    return (failure instanceof RegionErrorException region
            ? error.setStoreError(region.error())
            : error)
        .build();
  }

  @Override
  public void split(SplitRegionRequest request) {
    Context context = request.getContext();
    List<byte[]> keys =
        request.getSplitKeysList().stream().map(key -> KeyCodec.encode(key.toByteArray())).toList();
    cluster.runOn(
        context.getPeer().getStoreId(),
        store ->
            store
                .fibers()
                .join(
                    store
                        .store()
                        .splitRegion(context.getRegionId(), context.getRegionEpoch(), keys)
                        .handle((regions, failure) -> failure == null)));
  }

  @Override
  public void switchMode(long storeId, SwitchMode mode) {
    cluster.runOn(
        storeId,
        store -> {
          store.importer().admission().switchMode(mode);
          return true;
        });
  }

  @Override
  public void scatter(List<Long> regionIds) {}

  @Override
  public boolean hasRunningOperator(long regionId) {
    return false;
  }

  @Override
  public void pauseScheduling(String ruleId, byte[] start, byte[] end, Duration ttl) {}

  @Override
  public void resumeScheduling(String ruleId) {}
}
