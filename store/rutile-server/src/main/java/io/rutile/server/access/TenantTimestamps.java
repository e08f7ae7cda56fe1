package io.rutile.server.access;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.proto.kvrpcpb.BufferBatchGetRequest;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CleanupRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlushRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.txn.command.action.Requests;
import java.util.function.LongSupplier;

/**
 * Denies tenants the drift that a store grants to timestamps. A request raises the max_ts of the
 * whole store, so one from the future would push other tenants' commits out of their own sight.
 *
 * <p>A request that seems to be ahead is only marked here. The transaction layer then asks PD, and
 * answers with a region error, which clients retry. Other requests are not copied.
 */
final class TenantTimestamps {
  /** Covers the error of the estimate; the transaction layer tolerates more. */
  private static final long MARGIN_MILLIS = 1_000;

  private final LongSupplier tsoMillis;

  TenantTimestamps(LongSupplier tsoMillis) {
    this.tsoMillis = tsoMillis;
  }

  Message confine(Message request) {
    if (!isAhead(request)) {
      return request;
    }
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("context");
    Context marked =
        ((Context) request.getField(field))
            .toBuilder().setRequestOriginValue(Requests.TENANT_ORIGIN).build();
    return request.toBuilder().setField(field, marked).build();
  }

  private boolean isAhead(Message request) {
    return switch (request) {
      case GetRequest get -> isAhead(get.getVersion());
      case BatchGetRequest get -> isAhead(get.getVersion());
      case BufferBatchGetRequest get -> isAhead(get.getVersion());
      case ScanRequest scan -> isAhead(scan.getVersion());
      case ScanLockRequest scan -> isAhead(scan.getMaxVersion());
      case PrewriteRequest prewrite -> isAhead(prewrite.getStartVersion());
      case FlushRequest flush -> isAhead(flush.getStartTs());
      case PessimisticLockRequest lock -> isAhead(lock.getForUpdateTs());
      case CleanupRequest cleanup -> isAhead(cleanup.getStartVersion());
      case CheckSecondaryLocksRequest check -> isAhead(check.getStartVersion());
      case CheckTxnStatusRequest check ->
          isAhead(check.getLockTs())
              || isAhead(check.getCurrentTs())
              || isAhead(check.getCallerStartTs());
      default -> false;
    };
  }

  private boolean isAhead(long timestamp) {
    return !TimeStamp.isMax(timestamp)
        && TimeStamp.physicalMillis(timestamp) > tsoMillis.getAsLong() + MARGIN_MILLIS;
  }
}
