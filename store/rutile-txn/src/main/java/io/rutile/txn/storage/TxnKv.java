package io.rutile.txn.storage;

import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusRequest;
import io.rutile.proto.kvrpcpb.BroadcastTxnStatusResponse;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetResponse;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.CleanupResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeResponse;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.FlushResponse;
import io.rutile.proto.kvrpcpb.GetLockWaitInfoRequest;
import io.rutile.proto.kvrpcpb.GetLockWaitInfoResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.MvccGetByKeyRequest;
import io.rutile.proto.kvrpcpb.MvccGetByKeyResponse;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsRequest;
import io.rutile.proto.kvrpcpb.MvccGetByStartTsResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.txn.read.Encoded;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The transactional RPCs. Thread-safe; the package comment describes how errors are reported. */
public interface TxnKv {
  CompletionStage<GetResponse> get(GetRequest request);

  /**
   * Serves a batch of point gets. Leader reads with the same region and read options can share one
   * snapshot and one task. {@code sink} receives exactly one response for each request, in no
   * particular order, possibly from several threads.
   */
  void getAll(List<GetRequest> requests, BatchSink<GetResponse> sink);

  CompletionStage<BatchGetResponse> batchGet(BatchGetRequest request);

  CompletionStage<Encoded<ScanResponse>> encodedScan(ScanRequest request);

  default CompletionStage<ScanResponse> scan(ScanRequest request) {
    return encodedScan(request).thenApply(Encoded::decode);
  }

  CompletionStage<PrewriteResponse> prewrite(PrewriteRequest request);

  CompletionStage<PessimisticLockResponse> pessimisticLock(PessimisticLockRequest request);

  CompletionStage<PessimisticRollbackResponse> pessimisticRollback(
      PessimisticRollbackRequest request);

  CompletionStage<CommitResponse> commit(CommitRequest request);

  CompletionStage<CleanupResponse> cleanup(CleanupRequest request);

  CompletionStage<BatchRollbackResponse> batchRollback(BatchRollbackRequest request);

  CompletionStage<TxnHeartBeatResponse> txnHeartBeat(TxnHeartBeatRequest request);

  CompletionStage<CheckTxnStatusResponse> checkTxnStatus(CheckTxnStatusRequest request);

  CompletionStage<CheckSecondaryLocksResponse> checkSecondaryLocks(
      CheckSecondaryLocksRequest request);

  CompletionStage<ScanLockResponse> scanLock(ScanLockRequest request);

  CompletionStage<ResolveLockResponse> resolveLock(ResolveLockRequest request);

  CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request);

  /** Destroys a key range on this store only, without replication. */
  CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(UnsafeDestroyRangeRequest request);

  /** First phase of a flashback: closes the region to other writes and to newer reads. */
  CompletionStage<PrepareFlashbackToVersionResponse> prepareFlashbackToVersion(
      PrepareFlashbackToVersionRequest request);

  /** Second phase of a flashback: restores the keys of a prepared region and reopens it. */
  CompletionStage<FlashbackToVersionResponse> flashbackToVersion(FlashbackToVersionRequest request);

  CompletionStage<FlushResponse> flush(FlushRequest request);

  CompletionStage<BufferBatchGetResponse> bufferBatchGet(BufferBatchGetRequest request);

  CompletionStage<MvccGetByKeyResponse> mvccGetByKey(MvccGetByKeyRequest request);

  CompletionStage<MvccGetByStartTsResponse> mvccGetByStartTs(MvccGetByStartTsRequest request);

  CompletionStage<GetLockWaitInfoResponse> getLockWaitInfo(GetLockWaitInfoRequest request);

  CompletionStage<BroadcastTxnStatusResponse> broadcastTxnStatus(BroadcastTxnStatusRequest request);
}
