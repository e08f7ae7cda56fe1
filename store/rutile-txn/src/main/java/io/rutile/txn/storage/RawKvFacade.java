package io.rutile.txn.storage;

import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchDeleteResponse;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetResponse;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawBatchScanRequest;
import io.rutile.proto.kvrpcpb.RawBatchScanResponse;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawChecksumRequest;
import io.rutile.proto.kvrpcpb.RawChecksumResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRangeRequest;
import io.rutile.proto.kvrpcpb.RawDeleteRangeResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawDeleteResponse;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLRequest;
import io.rutile.proto.kvrpcpb.RawGetKeyTTLResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.RawScanResponse;
import io.rutile.region.RaftKv;
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.raw.RawPut;
import io.rutile.txn.raw.RawReads;
import io.rutile.txn.raw.RawService;
import io.rutile.txn.read.Encoded;
import io.rutile.txn.read.Read;
import io.rutile.txn.read.ReadExecutor;
import io.rutile.txn.scheduler.SchedulerMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Implements {@link RawKv}: reads go to the row cache or a {@link ReadExecutor}, and writes go to
 * {@link RawService}.
 */
final class RawKvFacade implements RawKv {
  private final RaftKv raftKv;
  private final ReadExecutors executors;
  private final ReadExecutor executor;
  private final RawReads reads;
  private final RawService writes;
  private final SchedulerMetrics metrics;

  RawKvFacade(
      RaftKv raftKv, ReadExecutors executors, RawService service, SchedulerMetrics metrics) {
    this.raftKv = raftKv;
    this.executors = executors;
    this.executor = executors.lookups();
    this.reads = service.reads();
    this.writes = service;
    this.metrics = metrics;
  }

  @Override
  public CompletionStage<RawGetResponse> get(RawGetRequest request) {
    RawGet get = RawGet.of(request);
    RawGetResponse cached = CachedGets.getOne(raftKv, get, get.context(), reads::fromCache);
    if (cached != null) {
      metrics.recordRequest("raw_get");
      return CompletableFuture.completedFuture(cached);
    }
    return read("raw_get", reads.get(get));
  }

  @Override
  public void getAll(List<RawGet> requests, BatchSink<RawGetResponse> sink) {
    metrics.recordRequests("raw_get", requests.size());
    int[] misses =
        new CachedGets<>(raftKv, requests.size(), RawGet::context, reads::fromCache)
            .run(requests, sink);
    if (misses.length == 0) {
      return;
    }
    List<Read<RawGetResponse>> gets = new ArrayList<>(misses.length);
    for (int index : misses) {
      gets.add(reads.get(requests.get(index)));
    }
    GetGroups.run(
        executor,
        gets,
        misses,
        sink,
        failure -> RawGetResponse.newBuilder().setError(String.valueOf(failure)).build());
  }

  @Override
  public CompletionStage<RawBatchGetResponse> batchGet(RawBatchGetRequest request) {
    metrics.recordRequest("raw_batch_get");
    return executors.forBatchGet(request.getKeysCount()).execute(reads.batchGet(request));
  }

  @Override
  public CompletionStage<RawPutResponse> put(RawPutRequest request) {
    metrics.recordRequest("raw_put");
    return writes.put(request);
  }

  @Override
  public void putAll(List<RawPut> requests, BatchSink<RawPutResponse> sink) {
    metrics.recordRequests("raw_put", requests.size());
    writes.putAll(requests, sink::accept);
  }

  @Override
  public CompletionStage<RawBatchPutResponse> batchPut(RawBatchPutRequest request) {
    metrics.recordRequest("raw_batch_put");
    return writes.batchPut(request);
  }

  @Override
  public CompletionStage<RawDeleteResponse> delete(RawDeleteRequest request) {
    metrics.recordRequest("raw_delete");
    return writes.delete(request);
  }

  @Override
  public CompletionStage<RawBatchDeleteResponse> batchDelete(RawBatchDeleteRequest request) {
    metrics.recordRequest("raw_batch_delete");
    return writes.batchDelete(request);
  }

  @Override
  public CompletionStage<RawDeleteRangeResponse> deleteRange(RawDeleteRangeRequest request) {
    metrics.recordRequest("raw_delete_range");
    return writes.deleteRange(request);
  }

  @Override
  public CompletionStage<Encoded<RawScanResponse>> encodedScan(RawScanRequest request) {
    return scan("raw_scan", Integer.toUnsignedLong(request.getLimit()), reads.scan(request));
  }

  @Override
  public CompletionStage<Encoded<RawBatchScanResponse>> encodedBatchScan(
      RawBatchScanRequest request) {
    long maxRows = Integer.toUnsignedLong(request.getEachLimit()) * request.getRangesCount();
    return scan("raw_batch_scan", maxRows, reads.batchScan(request));
  }

  @Override
  public CompletionStage<RawGetKeyTTLResponse> getKeyTtl(RawGetKeyTTLRequest request) {
    return read("raw_get_key_ttl", reads.getKeyTtl(request));
  }

  @Override
  public CompletionStage<RawCASResponse> compareAndSwap(RawCASRequest request) {
    metrics.recordRequest("raw_compare_and_swap");
    return writes.compareAndSwap(request);
  }

  @Override
  public CompletionStage<RawChecksumResponse> checksum(RawChecksumRequest request) {
    return scan("raw_checksum", Long.MAX_VALUE, reads.checksum(request));
  }

  private <R> CompletionStage<R> read(String tag, Read<R> read) {
    metrics.recordRequest(tag);
    return executor.execute(read);
  }

  private <R> CompletionStage<R> scan(String tag, long maxRows, Read<R> read) {
    metrics.recordRequest(tag);
    return executors.forScan(maxRows).execute(read);
  }
}
