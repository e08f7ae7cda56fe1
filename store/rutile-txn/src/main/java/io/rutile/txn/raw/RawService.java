package io.rutile.txn.raw;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.Cf;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.KvPair;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchDeleteResponse;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRangeResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawDeleteResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.region.Modify;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.WriteBatchData;
import io.rutile.region.WriteBatchData.DiskFull;
import io.rutile.txn.keymode.ApiVersionGate;
import io.rutile.txn.scheduler.TxnScheduler;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Serves raw writes. A plain write is checked and proposed on the calling thread: it needs no
 * latch, snapshot or thread handoff, and uses only the scheduler's admission control. Writes marked
 * {@code for_cas}, compare-and-swap, and puts and deletes in API V2 run through the scheduler.
 * Range deletions bypass it altogether. Thread-safe.
 */
public final class RawService {
  private final RaftKv raftKv;
  private final TxnScheduler scheduler;
  private final RawSettings settings;
  private final RawFormat format;
  private final CausalFence timestamps;
  private final RawReads reads;

  /**
   * @param maxKeySize {@code storage.max-key-size}, in bytes
   * @param timestamps the source of causal timestamps, used only with API V2
   */
  public RawService(
      RaftKv raftKv,
      TxnScheduler scheduler,
      ApiVersionGate apiVersion,
      int maxKeySize,
      Clock clock,
      CausalTimestamps timestamps) {
    this.raftKv = raftKv;
    this.scheduler = scheduler;
    this.settings = RawSettings.of(apiVersion, maxKeySize, clock);
    this.format = settings.format();
    this.timestamps = new CausalFence(timestamps);
    this.reads = new RawReads(settings);
  }

  /**
   * Returns a resolved ts of at most {@code target}: this store will write no more versions at or
   * below it.
   *
   * @param target the target timestamp, which must not be ahead of the TSO
   */
  public long resolve(long target) {
    return timestamps.resolve(target);
  }

  /** The raw reads, which the caller runs on the read pool. */
  public RawReads reads() {
    return reads;
  }

  public CompletionStage<RawPutResponse> put(RawPutRequest request) {
    return catchingRawErrors(
        RawPuts::errorResponse,
        () -> {
          RawPut put = RawPut.of(request);
          RawChange toChange = toChange(put);
          return write(
              new RawWriteRequest<>(
                  request.getForCas() ? "raw_atomic_store" : "raw_put",
                  put.context(),
                  format.resolveCf(put.cf()),
                  List.of(toChange),
                  RawPutResponse.getDefaultInstance(),
                  error -> RawPutResponse.newBuilder().setRegionError(error).build(),
                  RawPuts::errorResponse),
              request.getForCas());
        });
  }

  /**
   * Writes puts that arrived together, batching those for the same region. {@code sink} receives
   * the positions of puts and their responses: each exactly once, in any order, on any thread.
   */
  public void putAll(List<RawPut> puts, BiConsumer<int[], List<RawPutResponse>> sink) {
    new RawPuts(this, puts, sink).run();
  }

  /** Validates a put and returns its change, or throws {@link RawException}. */
  RawChange toChange(RawPut put) {
    settings.checkTtl(put.ttl());
    RawException.check(
        settings.gate().checkRawKey("raw_put", put.context().getApiVersion(), put.key()));
    settings.checkSize(put.key());
    return new RawChange(put.key(), put.value(), put.ttl());
  }

  /** The column family that a request's {@code cf} refers to. */
  Cf resolveCf(String name) {
    return format.resolveCf(name);
  }

  /** Writes a validated request, without atomicity against compare-and-swap. */
  <R extends Message> CompletionStage<R> write(RawWriteRequest<R> request) {
    return catchingRawErrors(request.errorResponse(), () -> write(request, false));
  }

  public CompletionStage<RawBatchPutResponse> batchPut(RawBatchPutRequest request) {
    return catchingRawErrors(
        text -> RawBatchPutResponse.newBuilder().setError(text).build(),
        () ->
            write(
                new RawWriteRequest<>(
                    request.getForCas() ? "raw_atomic_store" : "raw_batch_put",
                    request.getContext(),
                    format.resolveCf(request.getCf()),
                    puts(request),
                    RawBatchPutResponse.getDefaultInstance(),
                    error -> RawBatchPutResponse.newBuilder().setRegionError(error).build(),
                    text -> RawBatchPutResponse.newBuilder().setError(text).build()),
                request.getForCas()));
  }

  private List<RawChange> puts(RawBatchPutRequest request) {
    int count = request.getPairsCount();
    int ttls = request.getTtlsCount();
    if (ttls > 1 && ttls != count) {
      throw RawException.ttlCountMismatch();
    }
    APIVersion version = request.getContext().getApiVersion();
    RawException.check(settings.gate().checkRawVersion("raw_batch_put", version));
    List<RawChange> changes = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      KvPair pair = request.getPairs(i);
      byte[] key = pair.getKey().toByteArray();
      long ttl = ttls == 0 ? 0 : request.getTtls(ttls == 1 ? 0 : i);
      settings.checkTtl(ttl);
      RawException.check(settings.gate().checkRawKey("raw_batch_put", version, key));
      settings.checkSize(key);
      changes.add(new RawChange(key, pair.getValue().toByteArray(), ttl));
    }
    return changes;
  }

  public CompletionStage<RawDeleteResponse> delete(RawDeleteRequest request) {
    return catchingRawErrors(
        text -> RawDeleteResponse.newBuilder().setError(text).build(),
        () ->
            write(
                new RawWriteRequest<>(
                    request.getForCas() ? "raw_atomic_store" : "raw_delete",
                    request.getContext(),
                    format.resolveCf(request.getCf()),
                    deletes("raw_delete", request.getContext(), List.of(request.getKey())),
                    RawDeleteResponse.getDefaultInstance(),
                    error -> RawDeleteResponse.newBuilder().setRegionError(error).build(),
                    text -> RawDeleteResponse.newBuilder().setError(text).build()),
                request.getForCas()));
  }

  public CompletionStage<RawBatchDeleteResponse> batchDelete(RawBatchDeleteRequest request) {
    return catchingRawErrors(
        text -> RawBatchDeleteResponse.newBuilder().setError(text).build(),
        () ->
            write(
                new RawWriteRequest<>(
                    request.getForCas() ? "raw_atomic_store" : "raw_batch_delete",
                    request.getContext(),
                    format.resolveCf(request.getCf()),
                    deletes("raw_batch_delete", request.getContext(), request.getKeysList()),
                    RawBatchDeleteResponse.getDefaultInstance(),
                    error -> RawBatchDeleteResponse.newBuilder().setRegionError(error).build(),
                    text -> RawBatchDeleteResponse.newBuilder().setError(text).build()),
                request.getForCas()));
  }

  private List<RawChange> deletes(String command, Context context, List<ByteString> keys) {
    RawException.check(settings.gate().checkRawVersion(command, context.getApiVersion()));
    List<RawChange> changes = new ArrayList<>(keys.size());
    for (ByteString bytes : keys) {
      byte[] key = bytes.toByteArray();
      RawException.check(settings.gate().checkRawKey(command, context.getApiVersion(), key));
      settings.checkSize(key);
      changes.add(new RawChange(key, null, 0));
    }
    return changes;
  }

  public CompletionStage<RawDeleteRangeResponse> deleteRange(RawDeleteRangeRequest request) {
    return catchingRawErrors(
        text -> RawDeleteRangeResponse.newBuilder().setError(text).build(),
        () -> {
          Context context = request.getContext();
          byte[] start = request.getStartKey().toByteArray();
          byte[] end = request.getEndKey().toByteArray();
          Cf cf = format.resolveCf(request.getCf());
          RawException.check(
              settings
                  .gate()
                  .checkRawRange("raw_delete_range", context.getApiVersion(), start, end));
          settings.checkSize(start);
          settings.checkSize(end);
          byte[] from = format.encodeKey(start);
          // In unversioned formats, an empty end means the end of all keys, which only the last
          // region accepts.
          byte[] to = end.length == 0 ? end : format.encodeKey(end);
          RawDeleteRangeResponse success = RawDeleteRangeResponse.getDefaultInstance();
          if (to.length > 0 && Arrays.compareUnsigned(from, to) >= 0) {
            return CompletableFuture.completedFuture(success);
          }
          return propose(
              context,
              WriteBatchData.of(List.of(new Modify.DeleteRange(cf, from, to, false))),
              success,
              error -> RawDeleteRangeResponse.newBuilder().setRegionError(error).build());
        });
  }

  public CompletionStage<RawCASResponse> compareAndSwap(RawCASRequest request) {
    return catchingRawErrors(
        text -> RawCASResponse.newBuilder().setError(text).build(),
        () -> {
          Context context = request.getContext();
          byte[] key = request.getKey().toByteArray();
          settings.checkTtl(request.getTtl());
          RawException.check(
              settings.gate().checkRawKey("raw_compare_and_swap", context.getApiVersion(), key));
          settings.checkSize(key);
          byte[] value = request.getDelete() ? null : request.getValue().toByteArray();
          RawWriteRequest<RawCASResponse> write =
              new RawWriteRequest<>(
                  "raw_compare_and_swap",
                  context,
                  format.resolveCf(request.getCf()),
                  List.of(new RawChange(key, value, request.getTtl())),
                  RawCASResponse.getDefaultInstance(),
                  error -> RawCASResponse.newBuilder().setRegionError(error).build(),
                  text -> RawCASResponse.newBuilder().setError(text).build());
          return schedule(new CompareAndSwap(request, write, settings, timestamps));
        });
  }

  private <R extends Message> CompletionStage<R> write(RawWriteRequest<R> request, boolean atomic) {
    if (request.changes().isEmpty()) {
      return CompletableFuture.completedFuture(request.success());
    }
    if (atomic || format.isVersioned()) {
      return schedule(new RawWork.BlindWrite<>(request, settings, timestamps, atomic));
    }
    return proposePlain(request);
  }

  private <R extends Message> CompletionStage<R> schedule(RawWork<R> work) {
    return format.isVersioned()
        ? timestamps.track(() -> scheduler.schedule(work))
        : scheduler.schedule(work);
  }

  private <R extends Message> CompletionStage<R> proposePlain(RawWriteRequest<R> request) {
    long bytes = request.sizeBytes();
    RegionErrorException busy = scheduler.tryAdmit(request.tag(), request.context(), bytes);
    if (busy != null) {
      return CompletableFuture.completedFuture(request.regionErrors().apply(busy.error()));
    }
    long now = settings.ttlStartSeconds();
    List<Modify> modifies = new ArrayList<>(request.changes().size());
    for (RawChange toChange : request.changes()) {
      modifies.add(RawWork.encode(format, request.cf(), toChange, now, 0));
    }
    WriteBatchData data = WriteBatchData.of(modifies).withRequests(request.requests());
    return propose(request.context(), data, request.success(), request.regionErrors())
        .whenComplete((response, failure) -> scheduler.release(bytes));
  }

  private <R> CompletionStage<R> propose(
      Context context, WriteBatchData data, R success, Function<Error, R> regionErrors) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    Async.whenComplete(
        raftKv.propose(
            RegionContext.withDeadline(context, settings.clock()),
            data.withDiskFull(DiskFull.ALMOST_FULL)),
        (applied, failure) -> {
          if (failure == null) {
            reply.complete(success);
          } else if (Async.unwrap(failure) instanceof RegionErrorException e) {
            reply.complete(regionErrors.apply(e.error()));
          } else {
            reply.completeExceptionally(Async.unwrap(failure));
          }
        });
    return reply;
  }

  /** Turns a {@link RawException} into the request's error response. */
  private static <R> CompletionStage<R> catchingRawErrors(
      Function<String, R> errorResponse, Supplier<CompletionStage<R>> body) {
    try {
      return body.get();
    } catch (RawException e) {
      return CompletableFuture.completedFuture(errorResponse.apply(e.getMessage()));
    } catch (RutileException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
