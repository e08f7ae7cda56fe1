package io.rutile.server.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.proto.debugpb.BottommostLevelCompaction;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.CompactResponse;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.GetAllRegionsInStoreRequest;
import io.rutile.proto.debugpb.GetAllRegionsInStoreResponse;
import io.rutile.proto.debugpb.GetClusterInfoRequest;
import io.rutile.proto.debugpb.GetClusterInfoResponse;
import io.rutile.proto.debugpb.GetMetricsRequest;
import io.rutile.proto.debugpb.GetMetricsResponse;
import io.rutile.proto.debugpb.GetRangePropertiesRequest;
import io.rutile.proto.debugpb.GetRangePropertiesResponse;
import io.rutile.proto.debugpb.GetRegionPropertiesRequest;
import io.rutile.proto.debugpb.GetRegionPropertiesResponse;
import io.rutile.proto.debugpb.GetRegionReadProgressRequest;
import io.rutile.proto.debugpb.GetRegionReadProgressResponse;
import io.rutile.proto.debugpb.GetRequest;
import io.rutile.proto.debugpb.GetResponse;
import io.rutile.proto.debugpb.GetStoreInfoRequest;
import io.rutile.proto.debugpb.GetStoreInfoResponse;
import io.rutile.proto.debugpb.ModifyTikvConfigRequest;
import io.rutile.proto.debugpb.ModifyTikvConfigResponse;
import io.rutile.proto.debugpb.RaftLogRequest;
import io.rutile.proto.debugpb.RaftLogResponse;
import io.rutile.proto.debugpb.RegionConsistencyCheckRequest;
import io.rutile.proto.debugpb.RegionConsistencyCheckResponse;
import io.rutile.proto.debugpb.RegionInfoRequest;
import io.rutile.proto.debugpb.RegionInfoResponse;
import io.rutile.proto.debugpb.RegionSizeRequest;
import io.rutile.proto.debugpb.RegionSizeResponse;
import io.rutile.proto.debugpb.ScanMvccRequest;
import io.rutile.proto.debugpb.ScanMvccResponse;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.server.status.OnlineConfig;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.read.ReadProgress;
import io.rutile.store.region.DataKeys;
import io.rutile.store.repair.RegionRecords;
import io.rutile.store.repair.StoreRecords;
import io.rutile.txn.mvcc.RangeProperties;
import io.rutile.txn.request.RequestMemory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The debug service that {@code tikv-ctl} calls. Keys are in their on-disk form, as {@code
 * tikv-ctl} sends them.
 *
 * <p>Any call may read the disk or run long, so all of them move from the event loop to the given
 * executor. Keys can be looked up only in the KV engine: the Raft log is not a key-value store, and
 * its entries are read by region and index.
 */
final class DebugService extends DebugGrpc.DebugImplBase {
  /** How much longer than the leader a replica may take to hash its data. */
  private static final Duration HASH_TIMEOUT = Duration.ofSeconds(10);

  private final Store store;
  private final KvEngine engine;
  private final StoreRecords records;
  private final MemoryQuota quota;
  private final MetricRegistry metrics;
  private final OnlineConfig config;
  private final APIVersion apiVersion;
  private final Executor executor;

  /** The store's data, and the memory quota for reading it. */
  record Data(KvEngine engine, RaftLog log, MemoryQuota quota) {}

  /** The {@code executor} runs the requests, which block. */
  DebugService(
      Store store,
      Data data,
      MetricRegistry metrics,
      OnlineConfig config,
      APIVersion apiVersion,
      Executor executor) {
    this.store = store;
    this.engine = data.engine();
    this.quota = data.quota();
    this.records = new StoreRecords(data.engine(), data.log());
    this.metrics = metrics;
    this.config = config;
    this.apiVersion = apiVersion;
    this.executor = executor;
  }

  @Override
  public void get(GetRequest request, StreamObserver<GetResponse> call) {
    respond(
        call,
        () -> {
          Cf cf = columnFamily(request.getDb(), request.getCf());
          byte[] value = engine.get(cf, request.getKey().toByteArray());
          if (value == null) {
            throw Status.NOT_FOUND.withDescription("get_none").asRuntimeException();
          }
          return GetResponse.newBuilder().setValue(UnsafeByteOperations.unsafeWrap(value)).build();
        });
  }

  @Override
  public void regionInfo(RegionInfoRequest request, StreamObserver<RegionInfoResponse> call) {
    respond(
        call,
        () -> {
          RegionRecords region = records.region(request.getRegionId());
          RegionLocalState local = region.local();
          if (local == null) {
            throw unknownRegion(request.getRegionId());
          }
          RegionInfoResponse.Builder info =
              RegionInfoResponse.newBuilder().setRegionLocalState(local);
          Optional.ofNullable(region.raft()).ifPresent(info::setRaftLocalState);
          Optional.ofNullable(region.apply()).ifPresent(info::setRaftApplyState);
          return info.build();
        });
  }

  @Override
  public void raftLog(RaftLogRequest request, StreamObserver<RaftLogResponse> call) {
    respond(
        call,
        () -> {
          Entry entry = records.entry(request.getRegionId(), request.getLogIndex());
          if (entry == null) {
            throw Status.NOT_FOUND
                .withDescription(
                    "region " + request.getRegionId() + " has no entry " + request.getLogIndex())
                .asRuntimeException();
          }
          return RaftLogResponse.newBuilder().setEntry(entry).build();
        });
  }

  @Override
  public void getRegionProperties(
      GetRegionPropertiesRequest request, StreamObserver<GetRegionPropertiesResponse> call) {
    respond(
        call,
        () -> {
          Region region = region(request.getRegionId());
          GetRegionPropertiesResponse.Builder response = GetRegionPropertiesResponse.newBuilder();
          properties(region.getStartKey(), region.getEndKey())
              .forEach((name, value) -> response.addPropsBuilder().setName(name).setValue(value));
          return response.build();
        });
  }

  @Override
  public void getRangeProperties(
      GetRangePropertiesRequest request, StreamObserver<GetRangePropertiesResponse> call) {
    respond(
        call,
        () -> {
          GetRangePropertiesResponse.Builder response = GetRangePropertiesResponse.newBuilder();
          properties(request.getStartKey(), request.getEndKey())
              .forEach(
                  (name, value) -> response.addPropertiesBuilder().setKey(name).setValue(value));
          return response.build();
        });
  }

  private Map<String, String> properties(ByteString start, ByteString end) {
    return RangeProperties.of(
        engine, DataKeys.of(start.toByteArray()), DataKeys.endOf(end.toByteArray()));
  }

  /** Omits the fields that are specific to TiKV's implementation. */
  @Override
  public void getRegionReadProgress(
      GetRegionReadProgressRequest request, StreamObserver<GetRegionReadProgressResponse> call) {
    respond(
        call,
        () -> {
          ReadProgress.State state = store.readProgress().state(request.getRegionId());
          return state == null
              ? GetRegionReadProgressResponse.getDefaultInstance()
              : GetRegionReadProgressResponse.newBuilder()
                  .setRegionReadProgressExist(true)
                  .setSafeTs(state.safeTs())
                  .setAppliedIndex(state.appliedIndex())
                  .build();
        });
  }

  @Override
  public void scanMvcc(ScanMvccRequest request, StreamObserver<ScanMvccResponse> call) {
    MvccStream stream = new MvccStream(call);
    executor.execute(() -> {
      try (RequestMemory memory = new RequestMemory(quota)) {
        stream.send(engine, request, memory);
      } catch (RuntimeException e) {
        call.onError(toStatus(e));
      }
    });
  }

  @Override
  public void regionSize(RegionSizeRequest request, StreamObserver<RegionSizeResponse> call) {
    respond(
        call,
        () -> {
          Region region = region(request.getRegionId());
          byte[] start = KeyCodec.dataKey(region.getStartKey().toByteArray());
          byte[] end = KeyCodec.dataEndKey(region.getEndKey().toByteArray());
          RegionSizeResponse.Builder response = RegionSizeResponse.newBuilder();
          for (String name : request.getCfsList()) {
            response
                .addEntriesBuilder()
                .setCf(name)
                .setSize(engine.approximateSize(columnFamily(DB.KV, name), start, end));
          }
          return response.build();
        });
  }

  @Override
  public void compact(CompactRequest request, StreamObserver<CompactResponse> call) {
    respond(
        call,
        () -> {
          engine.compactRange(
              columnFamily(request.getDb(), request.getCf()),
              request.getFromKey().toByteArray(),
              request.getToKey().toByteArray(),
              request.getBottommostLevelCompaction() == BottommostLevelCompaction.Force);
          return CompactResponse.getDefaultInstance();
        });
  }

  @Override
  public void getMetrics(GetMetricsRequest request, StreamObserver<GetMetricsResponse> call) {
    respond(
        call,
        () -> {
          GetMetricsResponse.Builder response =
              GetMetricsResponse.newBuilder()
                  .setStoreId(store.storeId())
                  .setPrometheusBytes(ByteString.copyFrom(metrics.scrape()));
          if (request.getAll()) {
            StringBuilder properties = new StringBuilder();
            engine
                .statistics()
                .properties()
                .forEach((name, value) ->
                    properties.append(name).append(": ").append(value).append('\n'));
            response.setRocksdbKvBytes(
                ByteString.copyFrom(properties.toString(), StandardCharsets.UTF_8));
          }
          return response.build();
        });
  }

  @Override
  public void modifyTikvConfig(
      ModifyTikvConfigRequest request, StreamObserver<ModifyTikvConfigResponse> call) {
    respond(
        call,
        () -> {
          config.change(Map.of(request.getConfigName(), request.getConfigValue()), true);
          return ModifyTikvConfigResponse.getDefaultInstance();
        });
  }

  @Override
  public void getStoreInfo(GetStoreInfoRequest request, StreamObserver<GetStoreInfoResponse> call) {
    respond(
        call,
        () ->
            GetStoreInfoResponse.newBuilder()
                .setStoreId(store.storeId())
                .setApiVersion(apiVersion)
                .build());
  }

  @Override
  public void getClusterInfo(
      GetClusterInfoRequest request, StreamObserver<GetClusterInfoResponse> call) {
    respond(
        call, () -> GetClusterInfoResponse.newBuilder().setClusterId(store.clusterId()).build());
  }

  @Override
  public void getAllRegionsInStore(
      GetAllRegionsInStoreRequest request, StreamObserver<GetAllRegionsInStoreResponse> call) {
    respond(
        call,
        () -> {
          List<Long> ids =
              store.regions().stream().map(status -> status.region().getId()).sorted().toList();
          return GetAllRegionsInStoreResponse.newBuilder().addAllRegions(ids).build();
        });
  }

  @Override
  public void checkRegionConsistency(
      RegionConsistencyCheckRequest request, StreamObserver<RegionConsistencyCheckResponse> call) {
    respond(
        call,
        () -> {
          HashComparison comparison =
              store.checkConsistency(request.getRegionId()).toCompletableFuture().join();
          return RegionConsistencyCheckResponse.newBuilder()
              .setReport(ConsistencyVerdict.await(comparison, HASH_TIMEOUT))
              .build();
        });
  }

  private Region region(long id) {
    return store.region(id).map(RegionStatus::region).orElseThrow(() -> unknownRegion(id));
  }

  private static StatusRuntimeException unknownRegion(long id) {
    return Status.NOT_FOUND.withDescription("region " + id + " not found").asRuntimeException();
  }

  private static Cf columnFamily(DB db, String name) {
    if (db != DB.KV) {
      throw Status.INVALID_ARGUMENT
          .withDescription("only the kv engine can be inspected, not " + db)
          .asRuntimeException();
    }
    return Cf.ofWireName(name)
        .orElseThrow(() ->
            Status.INVALID_ARGUMENT
                .withDescription("unknown column family \"" + name + "\"")
                .asRuntimeException());
  }

  private <R> void respond(StreamObserver<R> call, Supplier<R> serve) {
    executor.execute(() -> {
      R response;
      try {
        response = serve.get();
      } catch (CompletionException e) {
        call.onError(toStatus(e.getCause() instanceof RuntimeException cause ? cause : e));
        return;
      } catch (RuntimeException e) {
        call.onError(toStatus(e));
        return;
      }
      call.onNext(response);
      call.onCompleted();
    });
  }

  private static StatusRuntimeException toStatus(RuntimeException failure) {
    if (failure instanceof StatusRuntimeException statusException) {
      return statusException;
    }
    boolean callerError =
        failure instanceof RutileException error && error.category() == ErrorCategory.CALLER;
    return (callerError ? Status.INVALID_ARGUMENT : Status.UNKNOWN)
        .withDescription(failure.getMessage())
        .withCause(failure)
        .asRuntimeException();
  }
}
