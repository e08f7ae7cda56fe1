package io.rutile.client.bulk;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.BackupGrpc;
import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.BackupResponse;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.GetStoreInfoRequest;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.IngestResponse;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.SwitchMode;
import io.rutile.proto.importsstpb.SwitchModeRequest;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import io.rutile.proto.logbackuppb.FlushNowRequest;
import io.rutile.proto.logbackuppb.GetLastFlushTSOfRegionRequest;
import io.rutile.proto.logbackuppb.LogBackupGrpc;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreState;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.ServerTarget;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Calls individual stores for backup and restore. Region errors are left to the caller. Every call
 * blocks, and throws {@link BulkException} if the RPC fails. Thread-safe.
 */
public final class BulkClient {
  private static final long DOWNLOAD_TIMEOUT_MINUTES = 25;
  private static final long DEFAULT_TIMEOUT_MINUTES = 1;
  private static final long CHECKPOINT_TIMEOUT_SECONDS = 10;
  private static final long INGEST_TIMEOUT_MINUTES = 10;

  private final ChannelPool channels;
  private final PdClient pd;
  private final Map<Long, String> addresses = new ConcurrentHashMap<>();

  public BulkClient(ChannelPool channels, PdClient pd) {
    this.channels = channels;
    this.pd = pd;
  }

  private <T> T call(long storeId, Function<Channel, T> request) {
    String address =
        addresses.computeIfAbsent(storeId, id -> PdClient.await(pd.getStore(id)).getAddress());
    try {
      return request.apply(channels.channel(new ServerTarget(pd.clusterId(), storeId, address)));
    } catch (StatusRuntimeException e) {
      addresses.remove(storeId);
      String hint =
          e.getStatus().getCode() == Status.Code.UNIMPLEMENTED
              ? "; if that is a gateway, use PD's own address: backups and restores need direct access to the stores"
              : "";
      throw new BulkException(
          "store " + storeId + " at " + address + ": " + CallFailures.describe(e) + hint, e);
    }
  }

  /** Returns the stores that hold data: neither tombstones nor TiFlash. */
  public List<Store> dataStores() {
    return PdClient.await(pd.getAllStores(true)).stream()
        .filter(store -> store.getState() != StoreState.Tombstone)
        .filter(store ->
            store.getLabelsList().stream()
                .noneMatch(label ->
                    label.getKey().equals("engine") && label.getValue().startsWith("tiflash")))
        .toList();
  }

  /** Backs up the regions that a store leads, and passes on each response as it arrives. */
  public void backup(Store store, BackupRequest request, Consumer<BackupResponse> responses) {
    boolean unused =
        call(
            store.getId(),
            channel -> {
              BackupGrpc.newBlockingStub(channel).backup(request).forEachRemaining(responses);
              return true;
            });
  }

  /** Returns whether log backup is enabled on a store. */
  public boolean logsChanges(long storeId) {
    return call(
        storeId,
        channel -> {
          try {
            return LogBackupGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEFAULT_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                    .getLastFlushTSOfRegion(GetLastFlushTSOfRegionRequest.getDefaultInstance())
                    .getCheckpointsCount()
                == 0;
          } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
              return false;
            }
            throw e;
          }
        });
  }

  /** Returns the log backup checkpoints of regions that a store leads, or their region errors. */
  public List<RegionCheckpoint> logCheckpoints(long storeId, List<RegionIdentity> regions) {
    return call(
        storeId,
        channel ->
            LogBackupGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CHECKPOINT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .getLastFlushTSOfRegion(
                    GetLastFlushTSOfRegionRequest.newBuilder().addAllRegions(regions).build())
                .getCheckpointsList());
  }

  /** Makes a store flush its log backup, and waits until that has succeeded or failed. */
  public void flushLog(long storeId) {
    call(
        storeId,
        channel ->
            LogBackupGrpc.newBlockingStub(channel)
                .withDeadlineAfter(CHECKPOINT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .flushNow(FlushNowRequest.getDefaultInstance()));
  }

  public APIVersion apiVersion(long storeId) {
    return call(
        storeId,
        channel ->
            DebugGrpc.newBlockingStub(channel)
                .withDeadlineAfter(DEFAULT_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                .getStoreInfo(GetStoreInfoRequest.getDefaultInstance())
                .getApiVersion());
  }

  public DownloadResponse download(long storeId, DownloadRequest request) {
    return call(
        storeId,
        channel ->
            ImportSSTGrpc.newBlockingStub(channel)
                .withDeadlineAfter(DOWNLOAD_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                .download(request));
  }

  /** Ingests SST files into a region. Returns the region error, or empty on success. */
  public Optional<Error> ingest(MultiIngestRequest request) {
    IngestResponse response =
        call(
            request.getContext().getPeer().getStoreId(),
            channel ->
                ImportSSTGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(INGEST_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                    .multiIngest(request));
    return response.hasError() ? Optional.of(response.getError()) : Optional.empty();
  }

  /** Asks a region's leader to apply log backup files. Returns the response's error field. */
  public io.rutile.proto.importsstpb.Error apply(ApplyRequest request) {
    return call(
        request.getContext().getPeer().getStoreId(),
        channel ->
            ImportSSTGrpc.newBlockingStub(channel)
                .withDeadlineAfter(INGEST_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                .apply(request)
                .getError());
  }

  public void switchMode(long storeId, SwitchMode mode) {
    Object unused =
        call(
            storeId,
            channel ->
                ImportSSTGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(DEFAULT_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                    .switchMode(SwitchModeRequest.newBuilder().setMode(mode).build()));
  }

  /** Splits a region. The response may carry a region error. */
  public SplitRegionResponse split(SplitRegionRequest request) {
    return call(
        request.getContext().getPeer().getStoreId(),
        channel ->
            TikvGrpc.newBlockingStub(channel)
                .withDeadlineAfter(DEFAULT_TIMEOUT_MINUTES, TimeUnit.MINUTES)
                .splitRegion(request));
  }
}
