package io.rutile.server.service;

import com.google.protobuf.ByteString;
import io.rutile.backup.log.UnloggedWrites;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.gap.LogGap;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeResponse;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.storage.TxnKv;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs range deletions and records each as a {@link LogGap}, a change that bypasses CDC and log
 * backup. Range deletions leave no commit record, so backups and watches have to be notified;
 * otherwise a restore would bring the deleted keys back. Thread-safe.
 */
public record RangeDeletions(TxnKv txn, UnloggedWrites unloggedWrites) {
  public CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
    // A notify-only request passes the same checks and deletes nothing. Sending it first ensures
    // that no gap is recorded for a request that is invalid or has a stale region epoch or leader.
    return txn.deleteRange(request.toBuilder().setNotifyOnly(true).build())
        .thenCompose(checked ->
            request.getNotifyOnly() || checked.hasRegionError() || !checked.getError().isEmpty()
                ? CompletableFuture.completedFuture(checked)
                : deleteRecorded(request));
  }

  private CompletionStage<DeleteRangeResponse> deleteRecorded(DeleteRangeRequest request) {
    return runAndRecordGap(
        LogGap.Kind.DELETE_RANGE,
        request.getStartKey(),
        request.getEndKey(),
        () -> txn.deleteRange(request),
        regionError ->
            DeleteRangeResponse.newBuilder().setRegionError(regionError.error()).build());
  }

  /**
   * Destroys a range. TiDB's GC destroys only tables and indexes that no schema refers to any more.
   * A restore that brings them back wastes space but is correct, so the gap of such a range must
   * not block the restore.
   */
  public CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(
      UnsafeDestroyRangeRequest request) {
    if (request.getStartKey().isEmpty()) {
      return txn.unsafeDestroyRange(request); // The transaction layer rejects this request.
    }
    boolean isTableRange =
        LogGap.isTableKey(request.getStartKey().toByteArray())
            && LogGap.isTableKey(request.getEndKey().toByteArray());
    return runAndRecordGap(
        isTableRange ? LogGap.Kind.DROPPED_TABLE : LogGap.Kind.DELETE_RANGE,
        request.getStartKey(),
        request.getEndKey(),
        () -> txn.unsafeDestroyRange(request),
        regionError ->
            // TiDB's GC retries only if the error text is set.
            UnsafeDestroyRangeResponse.newBuilder()
                .setRegionError(regionError.error())
                .setError(regionError.error().getMessage())
                .build());
  }

  private <T> CompletionStage<T> runAndRecordGap(
      LogGap.Kind kind,
      ByteString start,
      ByteString end,
      Supplier<CompletionStage<T>> deletion,
      Function<RegionErrorException, T> errorResponse) {
    KeyRange range =
        new KeyRange(KeyCodec.encode(start.toByteArray()), KeyCodec.encode(end.toByteArray()));
    if (Bytes.compare(range.start(), range.end()) >= 0) {
      return deletion.get(); // The range is empty or invalid, so nothing is deleted.
    }
    return unloggedWrites
        .run(kind, range, deletion)
        .exceptionallyCompose(failure ->
            failure.getCause() instanceof RegionErrorException regionError
                ? CompletableFuture.completedFuture(errorResponse.apply(regionError))
                : CompletableFuture.failedFuture(failure));
  }
}
