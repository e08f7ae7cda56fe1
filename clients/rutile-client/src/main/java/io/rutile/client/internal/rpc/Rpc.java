package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BatchGetResponse;
import io.rutile.proto.kvrpcpb.BatchRollbackRequest;
import io.rutile.proto.kvrpcpb.BatchRollbackResponse;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksResponse;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
import io.rutile.proto.kvrpcpb.RawBatchDeleteRequest;
import io.rutile.proto.kvrpcpb.RawBatchDeleteResponse;
import io.rutile.proto.kvrpcpb.RawBatchGetRequest;
import io.rutile.proto.kvrpcpb.RawBatchGetResponse;
import io.rutile.proto.kvrpcpb.RawBatchPutRequest;
import io.rutile.proto.kvrpcpb.RawBatchPutResponse;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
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
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ResolveLockResponse;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.kvrpcpb.ScanResponse;
import io.rutile.proto.kvrpcpb.TxnHeartBeatRequest;
import io.rutile.proto.kvrpcpb.TxnHeartBeatResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An RPC that is addressed to a region.
 *
 * @param regionErrorField returns a response's region error, or the default instance if it has none
 * @param batchCodec the mapping to {@code BatchCommands}; null if this RPC cannot be batched
 * @param maxResponseBytes the response size above which a unary call fails with OUT_OF_RANGE
 */
public record Rpc<Q extends MessageLite, R>(
    MethodDescriptor<Q, R> method,
    Function<R, Error> regionErrorField,
    @Nullable BatchCodec<Q, R> batchCodec,
    Resend resend,
    int maxResponseBytes) {
  /** The error text with which gRPC, and therefore a gateway, rejects an oversized message. */
  public static final String MESSAGE_TOO_LARGE = "gRPC message exceeds maximum size";

  public Rpc(
      MethodDescriptor<Q, R> method,
      Function<R, Error> regionErrorField,
      @Nullable BatchCodec<Q, R> batchCodec,
      Resend resend) {
    this(method, regionErrorField, batchCodec, resend, Integer.MAX_VALUE);
  }

  /** What to do about a request that was sent but not answered. */
  public enum Resend {
    /** Send it again. The caller does not care whether the first one took effect. */
    SAFE,
    /** Send it again, but report an undetermined result if no attempt succeeds. */
    IN_DOUBT,
    /** Do not resend it, because it must not take effect twice. Report an undetermined result. */
    NEVER
  }

  /** Wraps a request in a {@code BatchCommands} item, and unwraps its response. */
  public record BatchCodec<Q, R>(
      BiFunction<Request.Builder, Q, Request.Builder> request, Function<Response, R> response) {}

  public static final Rpc<RawGetRequest, RawGetResponse> RAW_GET =
      new Rpc<>(
          TikvGrpc.getRawGetMethod(),
          RawGetResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawGet, Response::getRawGet),
          Resend.SAFE);
  public static final Rpc<RawBatchGetRequest, RawBatchGetResponse> RAW_BATCH_GET =
      new Rpc<>(
          TikvGrpc.getRawBatchGetMethod(),
          RawBatchGetResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawBatchGet, Response::getRawBatchGet),
          Resend.SAFE);
  public static final Rpc<RawScanRequest, RawScanResponse> RAW_SCAN =
      new Rpc<>(
          TikvGrpc.getRawScanMethod(),
          RawScanResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawScan, Response::getRawScan),
          Resend.SAFE);
  public static final Rpc<RawGetKeyTTLRequest, RawGetKeyTTLResponse> RAW_GET_TTL =
      new Rpc<>(
          TikvGrpc.getRawGetKeyTTLMethod(),
          RawGetKeyTTLResponse::getRegionError,
          null,
          Resend.SAFE);
  public static final Rpc<RawPutRequest, RawPutResponse> RAW_PUT =
      new Rpc<>(
          TikvGrpc.getRawPutMethod(),
          RawPutResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawPut, Response::getRawPut),
          Resend.IN_DOUBT);
  public static final Rpc<RawBatchPutRequest, RawBatchPutResponse> RAW_BATCH_PUT =
      new Rpc<>(
          TikvGrpc.getRawBatchPutMethod(),
          RawBatchPutResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawBatchPut, Response::getRawBatchPut),
          Resend.IN_DOUBT);
  public static final Rpc<RawDeleteRequest, RawDeleteResponse> RAW_DELETE =
      new Rpc<>(
          TikvGrpc.getRawDeleteMethod(),
          RawDeleteResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawDelete, Response::getRawDelete),
          Resend.IN_DOUBT);
  public static final Rpc<RawBatchDeleteRequest, RawBatchDeleteResponse> RAW_BATCH_DELETE =
      new Rpc<>(
          TikvGrpc.getRawBatchDeleteMethod(),
          RawBatchDeleteResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawBatchDelete, Response::getRawBatchDelete),
          Resend.IN_DOUBT);
  public static final Rpc<RawDeleteRangeRequest, RawDeleteRangeResponse> RAW_DELETE_RANGE =
      new Rpc<>(
          TikvGrpc.getRawDeleteRangeMethod(),
          RawDeleteRangeResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setRawDeleteRange, Response::getRawDeleteRange),
          Resend.IN_DOUBT);
  public static final Rpc<RawCASRequest, RawCASResponse> RAW_CAS =
      new Rpc<>(
          TikvGrpc.getRawCompareAndSwapMethod(),
          RawCASResponse::getRegionError,
          null,
          Resend.NEVER);
  public static final Rpc<GetRequest, GetResponse> GET =
      new Rpc<>(
          TikvGrpc.getKvGetMethod(),
          GetResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setGet, Response::getGet),
          Resend.SAFE);
  public static final Rpc<BatchGetRequest, BatchGetResponse> BATCH_GET =
      new Rpc<>(
          TikvGrpc.getKvBatchGetMethod(),
          BatchGetResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setBatchGet, Response::getBatchGet),
          Resend.SAFE);
  public static final Rpc<ScanRequest, ScanResponse> SCAN =
      new Rpc<>(
          TikvGrpc.getKvScanMethod(),
          ScanResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setScan, Response::getScan),
          Resend.SAFE);
  public static final Rpc<PrewriteRequest, PrewriteResponse> PREWRITE =
      new Rpc<>(
          TikvGrpc.getKvPrewriteMethod(),
          PrewriteResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setPrewrite, Response::getPrewrite),
          Resend.IN_DOUBT);
  public static final Rpc<CommitRequest, CommitResponse> COMMIT =
      new Rpc<>(
          TikvGrpc.getKvCommitMethod(),
          CommitResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setCommit, Response::getCommit),
          Resend.IN_DOUBT);
  public static final Rpc<BatchRollbackRequest, BatchRollbackResponse> BATCH_ROLLBACK =
      new Rpc<>(
          TikvGrpc.getKvBatchRollbackMethod(),
          BatchRollbackResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setBatchRollback, Response::getBatchRollback),
          Resend.SAFE);
  public static final Rpc<PessimisticLockRequest, PessimisticLockResponse> PESSIMISTIC_LOCK =
      new Rpc<>(
          TikvGrpc.getKvPessimisticLockMethod(),
          PessimisticLockResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setPessimisticLock, Response::getPessimisticLock),
          Resend.IN_DOUBT);
  public static final Rpc<PessimisticRollbackRequest, PessimisticRollbackResponse>
      PESSIMISTIC_ROLLBACK =
          new Rpc<>(
              TikvGrpc.getKVPessimisticRollbackMethod(),
              PessimisticRollbackResponse::getRegionError,
              new BatchCodec<>(
                  Request.Builder::setPessimisticRollback, Response::getPessimisticRollback),
              Resend.SAFE);
  public static final Rpc<TxnHeartBeatRequest, TxnHeartBeatResponse> TXN_HEART_BEAT =
      new Rpc<>(
          TikvGrpc.getKvTxnHeartBeatMethod(),
          TxnHeartBeatResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setTxnHeartBeat, Response::getTxnHeartBeat),
          Resend.SAFE);
  public static final Rpc<CheckTxnStatusRequest, CheckTxnStatusResponse> CHECK_TXN_STATUS =
      new Rpc<>(
          TikvGrpc.getKvCheckTxnStatusMethod(),
          CheckTxnStatusResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setCheckTxnStatus, Response::getCheckTxnStatus),
          Resend.SAFE);
  public static final Rpc<CheckSecondaryLocksRequest, CheckSecondaryLocksResponse>
      CHECK_SECONDARY_LOCKS =
          new Rpc<>(
              TikvGrpc.getKvCheckSecondaryLocksMethod(),
              CheckSecondaryLocksResponse::getRegionError,
              new BatchCodec<>(
                  Request.Builder::setCheckSecondaryLocks, Response::getCheckSecondaryLocks),
              Resend.SAFE);
  public static final Rpc<ScanLockRequest, ScanLockResponse> SCAN_LOCK =
      new Rpc<>(
          TikvGrpc.getKvScanLockMethod(),
          ScanLockResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setScanLock, Response::getScanLock),
          Resend.SAFE);
  public static final Rpc<ResolveLockRequest, ResolveLockResponse> RESOLVE_LOCK =
      new Rpc<>(
          TikvGrpc.getKvResolveLockMethod(),
          ResolveLockResponse::getRegionError,
          new BatchCodec<>(Request.Builder::setResolveLock, Response::getResolveLock),
          Resend.SAFE);

  public Rpc<Q, R> atMostOnce() {
    return new Rpc<>(method, regionErrorField, batchCodec, Resend.NEVER, maxResponseBytes);
  }

  public Rpc<Q, R> unary(int limitBytes) {
    return new Rpc<>(method, regionErrorField, null, resend, limitBytes);
  }

  public @Nullable Error regionError(R response) {
    Error error = regionErrorField.apply(response);
    return error == Error.getDefaultInstance() ? null : error;
  }
}
