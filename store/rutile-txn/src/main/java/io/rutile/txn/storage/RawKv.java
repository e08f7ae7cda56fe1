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
import io.rutile.txn.raw.RawGet;
import io.rutile.txn.raw.RawPut;
import io.rutile.txn.read.Encoded;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The raw RPCs. Thread-safe; the package comment describes how errors are reported. */
public interface RawKv {
  CompletionStage<RawGetResponse> get(RawGetRequest request);

  /**
   * Serves a batch of point gets. Leader reads with the same region and read options can share one
   * snapshot and one task. {@code sink} receives exactly one response for each request, in no
   * particular order, possibly from several threads.
   */
  void getAll(List<RawGet> requests, BatchSink<RawGetResponse> sink);

  CompletionStage<RawBatchGetResponse> batchGet(RawBatchGetRequest request);

  CompletionStage<RawPutResponse> put(RawPutRequest request);

  /**
   * Serves puts, batching those for the same region. {@code sink} is called as in {@link #getAll}.
   */
  void putAll(List<RawPut> requests, BatchSink<RawPutResponse> sink);

  CompletionStage<RawBatchPutResponse> batchPut(RawBatchPutRequest request);

  CompletionStage<RawDeleteResponse> delete(RawDeleteRequest request);

  CompletionStage<RawBatchDeleteResponse> batchDelete(RawBatchDeleteRequest request);

  CompletionStage<RawDeleteRangeResponse> deleteRange(RawDeleteRangeRequest request);

  CompletionStage<Encoded<RawScanResponse>> encodedScan(RawScanRequest request);

  default CompletionStage<RawScanResponse> scan(RawScanRequest request) {
    return encodedScan(request).thenApply(Encoded::decode);
  }

  CompletionStage<Encoded<RawBatchScanResponse>> encodedBatchScan(RawBatchScanRequest request);

  default CompletionStage<RawBatchScanResponse> batchScan(RawBatchScanRequest request) {
    return encodedBatchScan(request).thenApply(Encoded::decode);
  }

  CompletionStage<RawGetKeyTTLResponse> getKeyTtl(RawGetKeyTTLRequest request);

  /** Linearizable with every other write of the key that is marked {@code for_cas}. */
  CompletionStage<RawCASResponse> compareAndSwap(RawCASRequest request);

  CompletionStage<RawChecksumResponse> checksum(RawChecksumRequest request);
}
