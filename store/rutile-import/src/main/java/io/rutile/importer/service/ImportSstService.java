package io.rutile.importer.service;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.importer.DuplicateScan;
import io.rutile.importer.ImportException;
import io.rutile.importer.Importer;
import io.rutile.importer.PairWriter;
import io.rutile.importer.Upload;
import io.rutile.proto.importsstpb.AddPartitionRangeRequest;
import io.rutile.proto.importsstpb.AddPartitionRangeResponse;
import io.rutile.proto.importsstpb.ApplyRequest;
import io.rutile.proto.importsstpb.ApplyResponse;
import io.rutile.proto.importsstpb.ClearRequest;
import io.rutile.proto.importsstpb.ClearResponse;
import io.rutile.proto.importsstpb.CompactRequest;
import io.rutile.proto.importsstpb.CompactResponse;
import io.rutile.proto.importsstpb.DownloadRequest;
import io.rutile.proto.importsstpb.DownloadResponse;
import io.rutile.proto.importsstpb.DuplicateDetectRequest;
import io.rutile.proto.importsstpb.DuplicateDetectResponse;
import io.rutile.proto.importsstpb.Error;
import io.rutile.proto.importsstpb.GetModeRequest;
import io.rutile.proto.importsstpb.GetModeResponse;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.IngestRequest;
import io.rutile.proto.importsstpb.IngestResponse;
import io.rutile.proto.importsstpb.KvPair;
import io.rutile.proto.importsstpb.MultiIngestRequest;
import io.rutile.proto.importsstpb.Pair;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.RawWriteBatch;
import io.rutile.proto.importsstpb.RawWriteRequest;
import io.rutile.proto.importsstpb.RawWriteResponse;
import io.rutile.proto.importsstpb.RemovePartitionRangeRequest;
import io.rutile.proto.importsstpb.RemovePartitionRangeResponse;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.importsstpb.SetDownloadSpeedLimitRequest;
import io.rutile.proto.importsstpb.SetDownloadSpeedLimitResponse;
import io.rutile.proto.importsstpb.SuspendImportRPCRequest;
import io.rutile.proto.importsstpb.SuspendImportRPCResponse;
import io.rutile.proto.importsstpb.SwitchModeRequest;
import io.rutile.proto.importsstpb.SwitchModeResponse;
import io.rutile.proto.importsstpb.UploadRequest;
import io.rutile.proto.importsstpb.UploadResponse;
import io.rutile.proto.importsstpb.WriteBatch;
import io.rutile.proto.importsstpb.WriteRequest;
import io.rutile.proto.importsstpb.WriteResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.rpc.server.ChunkStream;
import io.rutile.rpc.server.ReadyStream;
import io.rutile.rpc.server.ServiceMethods;
import io.rutile.rpc.server.StreamLimit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The SST import service, for {@code ADD INDEX}, {@code IMPORT INTO}, Lightning, BR and
 * client-java.
 *
 * <p>Clients expect errors in two forms. Write and upload errors are the gRPC status UNKNOWN, whose
 * text they search for error names. Ingest errors are in the response.
 */
public final class ImportSstService extends ImportSSTGrpc.ImportSSTImplBase {
  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);
  private static final Status STALLED =
      Status.UNAVAILABLE.withDescription(
          "the duplicates were not read for a minute while other scans were waiting; retry");

  private final Importer importer;
  private final Executor executor;

  /** The {@code executor} runs work that blocks on the disk. */
  public ImportSstService(Importer importer, Executor executor) {
    this.importer = importer;
    this.executor = executor;
  }

  /** Returns the service definition, including the streaming methods and TiKV's metrics. */
  public ServerServiceDefinition bind(MetricRegistry metrics, Clock clock, StreamLimit streams) {
    MemoryQuota memory = importer.memory();
    ServerServiceDefinition service =
        ServiceMethods.replace(
            bindService(),
            ChunkStream.serve(
                ImportSSTGrpc.getWriteMethod(), TxnPairSink::new, executor, memory, streams),
            ChunkStream.serve(
                ImportSSTGrpc.getRawWriteMethod(), RawPairSink::new, executor, memory, streams),
            ChunkStream.serve(
                ImportSSTGrpc.getUploadMethod(), UploadSink::new, executor, memory, streams));
    return ServerInterceptors.intercept(service, new ImportMetrics(metrics, clock));
  }

  @Override
  public void switchMode(SwitchModeRequest request, StreamObserver<SwitchModeResponse> call) {
    importer.admission().switchMode(request.getMode());
    respond(call, SwitchModeResponse.getDefaultInstance());
  }

  @Override
  public void getMode(GetModeRequest request, StreamObserver<GetModeResponse> call) {
    respond(call, GetModeResponse.newBuilder().setMode(importer.admission().mode()).build());
  }

  @Override
  public void suspendImportRPC(
      SuspendImportRPCRequest request, StreamObserver<SuspendImportRPCResponse> call) {
    respondAsync(
        call,
        () -> {
          long seconds = request.getShouldSuspendImports() ? request.getDurationInSecs() : 0;
          return SuspendImportRPCResponse.newBuilder()
              .setAlreadySuspended(importer.admission().suspend(seconds))
              .build();
        });
  }

  /** Builds SST files from a stream: first a message with their metadata, then key-value pairs. */
  private abstract static class PairSink<Q, B, R> implements ChunkStream.Sink<Q, R> {
    private @Nullable PairWriter<B> writer;

    abstract @Nullable PairWriter<B> begin(Q first);

    abstract @Nullable B batch(Q chunk);

    abstract R response(List<SSTMeta> files);

    @Override
    public void consume(Q chunk) {
      if (writer == null) {
        writer = begin(chunk);
        if (writer == null) {
          throw ImportException.invalidChunk();
        }
        return;
      }
      B batch = batch(chunk);
      if (batch == null) {
        throw ImportException.invalidChunk();
      }
      writer.write(batch);
    }

    @Override
    public R finish() {
      if (writer == null) {
        throw ImportException.invalidChunk();
      }
      return response(writer.finish());
    }

    @Override
    public void close() {
      if (writer != null) {
        writer.close();
      }
    }
  }

  /**
   * Estimates the memory of an SST writer as three times its largest block: twice for its grown
   * buffer, and once for the compressed copy.
   */
  private static long writerBytes(List<Pair> pairs) {
    long largest = 0;
    for (Pair pair : pairs) {
      largest = Math.max(largest, (long) pair.getKey().size() + pair.getValue().size());
    }
    return 3 * largest;
  }

  private final class TxnPairSink extends PairSink<WriteRequest, WriteBatch, WriteResponse> {
    @Override
    public long retainedBytes(WriteRequest chunk) {
      return writerBytes(chunk.getBatch().getPairsList());
    }

    @Override
    @Nullable PairWriter<WriteBatch> begin(WriteRequest first) {
      return first.hasMeta() ? importer.write(first.getMeta(), first.getContext()) : null;
    }

    @Override
    @Nullable WriteBatch batch(WriteRequest chunk) {
      return chunk.hasBatch() ? chunk.getBatch() : null;
    }

    @Override
    WriteResponse response(List<SSTMeta> files) {
      return WriteResponse.newBuilder().addAllMetas(files).build();
    }
  }

  private final class RawPairSink
      extends PairSink<RawWriteRequest, RawWriteBatch, RawWriteResponse> {
    @Override
    public long retainedBytes(RawWriteRequest chunk) {
      return writerBytes(chunk.getBatch().getPairsList());
    }

    @Override
    @Nullable PairWriter<RawWriteBatch> begin(RawWriteRequest first) {
      return first.hasMeta() ? importer.rawWrite(first.getMeta()) : null;
    }

    @Override
    @Nullable RawWriteBatch batch(RawWriteRequest chunk) {
      return chunk.hasBatch() ? chunk.getBatch() : null;
    }

    @Override
    RawWriteResponse response(List<SSTMeta> files) {
      return RawWriteResponse.newBuilder().addAllMetas(files).build();
    }
  }

  private final class UploadSink implements ChunkStream.Sink<UploadRequest, UploadResponse> {
    private @Nullable Upload upload;

    /**
     * Exempts single-chunk uploads from the stream limit, because a leader sends one to probe each
     * replica before an ingest; see {@link GrpcReplicaFiles}.
     */
    @Override
    public boolean isSingleChunkExempt() {
      return true;
    }

    @Override
    public void consume(UploadRequest chunk) {
      if (upload == null && chunk.hasMeta()) {
        upload = importer.upload(chunk.getMeta());
      } else if (upload != null && chunk.hasData()) {
        upload.write(chunk.getData());
      } else {
        throw ImportException.invalidChunk();
      }
    }

    @Override
    public UploadResponse finish() {
      if (upload == null) {
        throw ImportException.invalidChunk();
      }
      upload.finish();
      return UploadResponse.getDefaultInstance();
    }

    @Override
    public void close() {
      if (upload != null) {
        upload.close();
      }
    }
  }

  @Override
  public void download(DownloadRequest request, StreamObserver<DownloadResponse> call) {
    respondAsync(
        call,
        () -> {
          DownloadResponse.Builder response = DownloadResponse.newBuilder();
          try {
            Range range = importer.download(request);
            return range == null
                ? response.setIsEmpty(true).build()
                : response.setRange(range).build();
          } catch (RuntimeException e) {
            return response.setError(error(e)).build();
          }
        });
  }

  @Override
  public void setDownloadSpeedLimit(
      SetDownloadSpeedLimitRequest request, StreamObserver<SetDownloadSpeedLimitResponse> call) {
    respondAsync(
        call,
        () -> {
          importer
              .speedLimits()
              .set(request.getTaskId(), request.getSpeedLimit(), request.getTtlSeconds());
          return SetDownloadSpeedLimitResponse.getDefaultInstance();
        });
  }

  @Override
  public void clearFiles(ClearRequest request, StreamObserver<ClearResponse> call) {
    respondAsync(
        call,
        () -> {
          try {
            importer.clear(request.getPrefix());
            return ClearResponse.getDefaultInstance();
          } catch (RuntimeException e) {
            return ClearResponse.newBuilder().setError(error(e)).build();
          }
        });
  }

  @Override
  public void compact(CompactRequest request, StreamObserver<CompactResponse> call) {
    respondAsync(
        call,
        () -> {
          importer.compact(request.getRange());
          return CompactResponse.getDefaultInstance();
        });
  }

  /** Only validates the range: the engine chooses its own file boundaries. */
  @Override
  public void addForcePartitionRange(
      AddPartitionRangeRequest request, StreamObserver<AddPartitionRangeResponse> call) {
    respondAsync(
        call,
        () -> {
          Importer.checkPartition(request.getRange());
          return AddPartitionRangeResponse.getDefaultInstance();
        });
  }

  @Override
  public void removeForcePartitionRange(
      RemovePartitionRangeRequest request, StreamObserver<RemovePartitionRangeResponse> call) {
    respondAsync(
        call,
        () -> {
          Importer.checkPartition(request.getRange());
          return RemovePartitionRangeResponse.getDefaultInstance();
        });
  }

  @Override
  public void apply(ApplyRequest request, StreamObserver<ApplyResponse> call) {
    respondAsync(
        call,
        () -> {
          try {
            importer.apply(request);
            return ApplyResponse.getDefaultInstance();
          } catch (RuntimeException e) {
            return ApplyResponse.newBuilder().setError(error(e)).build();
          }
        });
  }

  private static Error error(RuntimeException failure) {
    Error.Builder error = Error.newBuilder().setMessage(String.valueOf(failure.getMessage()));
    return failure instanceof RegionErrorException region
        ? error.setStoreError(region.error()).build()
        : error.build();
  }

  @Override
  public void ingest(IngestRequest request, StreamObserver<IngestResponse> call) {
    ingest(request.getContext(), List.of(request.getSst()), call);
  }

  /** Clients send a request without files to check that the store supports this call. */
  @Override
  public void multiIngest(MultiIngestRequest request, StreamObserver<IngestResponse> call) {
    ingest(request.getContext(), request.getSstsList(), call);
  }

  private void ingest(Context context, List<SSTMeta> files, StreamObserver<IngestResponse> call) {
    executor.execute(() ->
        Async.whenComplete(
            importer.ingest(context, files),
            (error, failure) -> {
              if (failure != null) {
                call.onError(ChunkStream.toStatus(failure));
              } else {
                IngestResponse.Builder response = IngestResponse.newBuilder();
                if (error != null) {
                  response.setError(error);
                }
                respond(call, response.build());
              }
            }));
  }

  @Override
  public void duplicateDetect(
      DuplicateDetectRequest request, StreamObserver<DuplicateDetectResponse> observer) {
    ReadyStream<DuplicateDetectResponse> call = new ReadyStream<>(observer);
    CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    io.grpc.Context.current().addListener(_ -> cancelled.complete(true), Runnable::run);
    executor.execute(
        () -> importer.runDuplicateScan(cancelled, () -> sendDuplicates(request, call)));
  }

  private void sendDuplicates(
      DuplicateDetectRequest request, ReadyStream<DuplicateDetectResponse> call) {
    RegionSnapshot snapshot;
    try {
      snapshot = importer.snapshot(request.getContext());
    } catch (RuntimeException e) {
      sendFailure(call, e);
      return;
    }
    try (DuplicateScan scan = importer.duplicates(snapshot, request)) {
      for (List<KvPair> pairs = scan.next(); !pairs.isEmpty(); pairs = scan.next()) {
        while (!call.awaitReady(STALL_TIMEOUT)) {
          if (importer.hasWaitingScans()) {
            call.fail(STALLED.asRuntimeException());
            return;
          }
        }
        if (!call.send(DuplicateDetectResponse.newBuilder().addAllPairs(pairs).build())) {
          return;
        }
      }
    } catch (RuntimeException e) {
      call.send(DuplicateDetectResponse.newBuilder().setKeyError(error(e)).build());
    }
    call.complete();
  }

  private static void sendFailure(ReadyStream<DuplicateDetectResponse> call, Throwable cause) {
    if (cause instanceof RegionErrorException region) {
      call.send(DuplicateDetectResponse.newBuilder().setRegionError(region.error()).build());
      call.complete();
    } else {
      call.fail(ChunkStream.toStatus(cause));
    }
  }

  private <R> void respondAsync(StreamObserver<R> call, Supplier<R> serve) {
    executor.execute(() -> {
      R response;
      try {
        response = serve.get();
      } catch (RuntimeException e) {
        call.onError(ChunkStream.toStatus(e));
        return;
      }
      respond(call, response);
    });
  }

  private static <R> void respond(StreamObserver<R> call, R response) {
    call.onNext(response);
    call.onCompleted();
  }
}
