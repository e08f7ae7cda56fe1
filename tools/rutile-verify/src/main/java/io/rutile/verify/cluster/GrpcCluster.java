package io.rutile.verify.cluster;

import io.rutile.backup.coordinator.ClusterClient;
import io.rutile.backup.coordinator.CoordinatorContext;
import io.rutile.backup.coordinator.GrpcClusterClient;
import io.rutile.backup.coordinator.ProgressListener;
import io.rutile.backup.log.LogAdmin;
import io.rutile.backup.log.PdLogMetaStore;
import io.rutile.backup.log.RemoteLogCluster;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.clock.Clock;
import io.rutile.cdc.Connection;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A cluster of real servers, whose external storage is a local directory. */
final class GrpcCluster extends TableCluster {
  /**
   * The model assumes that a raw write or a bulk change does not take effect after its retry, so
   * this timeout is long enough for a paused store to resume.
   */
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(2);

  private static final String GC_WORKER = "gc_worker";

  private final GrpcWorld world;
  private final Endpoints endpoints;
  private final Path storage;
  private boolean serviceSafePointsExpired;
  private long announcedSafePoint;

  GrpcCluster(
      Endpoints endpoints,
      Layout layout,
      Coverage coverage,
      Path storage,
      SplittableRandom random,
      Probes probes) {
    super(layout, coverage, random, probes);
    this.world = new GrpcWorld(endpoints, coverage, random.split(), probes);
    this.endpoints = endpoints;
    this.storage = storage;
    gc.setRegistry(new PdSafePoints());
  }

  /** Expires before the swarm's own timeout, which cannot say what was awaited. */
  @Override
  long waitTimeoutNanos() {
    return Duration.ofMinutes(4).toNanos();
  }

  @Override
  GrpcWorld world() {
    return world;
  }

  @Override
  List<Long> storeIds() {
    return world.callPd(pd -> pd.getAllStores(true)).stream().map(Store::getId).toList();
  }

  /** Always true: a real client learns that a store is down only by calling it. */
  @Override
  boolean isReachable(long storeId) {
    return true;
  }

  @Override
  <R> R call(long storeId, Function<StoreApi, R> handler) {
    return world.call(storeId, CALL_TIMEOUT, handler::apply);
  }

  @Override
  void broadcast(BroadcastTxnStatusRequest request) {
    for (long storeId : storeIds()) {
      world.startDaemon(
          "broadcast",
          _ -> {
            try {
              var _ = callStore(storeId, store -> store.txn().broadcastTxnStatus(request));
            } catch (SimRpc.Unavailable e) {
              // A broadcast is only a hint.
            }
          });
    }
  }

  @Override
  FeedStream openFeed(long storeId, Connection.Kind kind) {
    return Fiber.blockOn(() ->
        GrpcFeedStream.open(
            Connections.withRetries(() -> endpoints.stores().apply(storeId)),
            endpoints.pd().clusterId(),
            kind));
  }

  @Override
  StorageBackend location(String folder) {
    return SimBucket.backend(storage.resolve(folder).toString());
  }

  @Override
  byte @Nullable [] readExternalFile(String path) {
    Path file = storage.resolve(path);
    try {
      return Files.exists(file) ? Files.readAllBytes(file) : null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The largest checkpoint in the log backup's storage, as BR reads it; 0 if there is none. */
  long logCheckpoint() {
    Path folder = storage.resolve(BackupOperator.LOG_FOLDER).resolve("v1/global_checkpoint");
    long checkpoint = 0;
    if (Files.exists(folder)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.ts")) {
        for (Path file : files) {
          checkpoint =
              Math.max(
                  checkpoint,
                  ByteBuffer.wrap(Files.readAllBytes(file))
                      .order(ByteOrder.LITTLE_ENDIAN)
                      .getLong());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return checkpoint;
  }

  @Override
  <T> T runTool(long seed, BiFunction<ClusterClient, CoordinatorContext, T> tool) {
    try {
      return withChannels(channels ->
          tool.apply(
              new GrpcClusterClient(channels, endpoints.pd(), endpoints.http()),
              CoordinatorContext.system(Thread::startVirtualThread, ProgressListener.NONE)));
    } catch (RequestException e) {
      // Reported as transient, so that the caller runs the tool again.
      throw isRollbackOfErasedCommit(e)
          ? new RequestException(RequestException.Kind.CONFLICT, e.toString(), e)
          : e;
    }
  }

  /**
   * Once a range deletion has erased its primary key, a committed transaction looks rolled back. A
   * store refuses that rollback on a key that another reader has committed in the meantime.
   */
  private boolean isRollbackOfErasedCommit(RequestException failure) {
    String message = String.valueOf(failure.getMessage());
    return erasedTransactions.stream()
        .anyMatch(startTs -> message.startsWith("Committed { start_ts: " + startTs + ","));
  }

  @Override
  <T> T runLogAdmin(Function<LogAdmin, T> command) {
    PdClient pd = endpoints.pd();
    return withChannels(channels ->
        command.apply(
            new LogAdmin(
                new PdLogMetaStore(pd),
                new RemoteLogCluster(pd, channels, APIVersion.V1, Clock.system()),
                StorageOpener.REAL)));
  }

  /** Runs a tool on its own connections, as if it were a separate process. */
  private <T> T withChannels(Function<ChannelPool, T> tool) {
    return world.runBlocking(() -> {
      try (ChannelPool channels = new ChannelPool(endpoints.transport())) {
        return tool.apply(channels);
      }
    });
  }

  @Override
  long announcedSafePoint() {
    return announcedSafePoint;
  }

  @Override
  void expireServiceSafePoints() {
    serviceSafePointsExpired = true;
  }

  @Override
  boolean isForeign(String key) {
    return layout.tables().stream().noneMatch(table -> key.startsWith(table.prefix()));
  }

  /** Advances the safe points as TiDB's GC worker does. */
  private final class PdSafePoints implements SimGc.Registry {
    @Override
    public long limit(long requested) {
      if (serviceSafePointsExpired) {
        deleteServiceSafePoints();
      }
      long allowed =
          Math.min(
              requested,
              world.callPd(
                  pd -> pd.updateServiceGcSafePoint(GC_WORKER, Long.MAX_VALUE, requested)));
      announcedSafePoint = Math.max(announcedSafePoint, allowed);
      return allowed;
    }

    private void deleteServiceSafePoints() {
      world.callPd(PdClient::gcStates).getGcStatesList().stream()
          .flatMap(state -> state.getGcBarriersList().stream())
          .map(barrier -> barrier.getBarrierId())
          .filter(id -> !id.equals(GC_WORKER))
          .forEach(id -> world.callPd(pd -> pd.updateServiceGcSafePoint(id, 0, 0)));
    }

    @Override
    public boolean publish(long safePoint) {
      return world.callPd(pd -> pd.updateGcSafePoint(safePoint)) == safePoint;
    }
  }
}
