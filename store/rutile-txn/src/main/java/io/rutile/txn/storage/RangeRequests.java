package io.rutile.txn.storage;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.Async;
import io.rutile.engine.api.EngineException;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.DeleteRangeRequest;
import io.rutile.proto.kvrpcpb.DeleteRangeResponse;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeRequest;
import io.rutile.proto.kvrpcpb.UnsafeDestroyRangeResponse;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.gc.RangeDestroyer;
import io.rutile.txn.scheduler.RangeDeleter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Serves DeleteRange and UnsafeDestroyRange, which bypass transactions. Thread-safe. */
final class RangeRequests {
  private static final String UNBOUNDED = "the range needs a start key and an end key";

  private final RaftKv raftKv;
  private final RangeDeleter deleter;
  private final RangeDestroyer destroyer;
  private final TxnGate checks;
  private final Clock clock;

  RangeRequests(
      RaftKv raftKv, RangeDeleter deleter, RangeDestroyer destroyer, TxnGate checks, Clock clock) {
    this.raftKv = raftKv;
    this.deleter = deleter;
    this.destroyer = destroyer;
    this.checks = checks;
    this.clock = clock;
  }

  /** Deletes a range from all data CFs through Raft, regardless of locks. */
  CompletionStage<DeleteRangeResponse> deleteRange(DeleteRangeRequest request) {
    Context context = request.getContext();
    TxnError invalid =
        checks.checkRange("delete_range", context, request.getStartKey(), request.getEndKey());
    if (invalid != null) {
      return CompletableFuture.completedFuture(deleteError(invalid.text()));
    }
    if (request.getEndKey().isEmpty()) {
      return CompletableFuture.completedFuture(deleteError("delete range needs an end key"));
    }
    byte[] start = KeyCodec.encode(request.getStartKey().toByteArray());
    byte[] end = KeyCodec.encode(request.getEndKey().toByteArray());
    if (Bytes.compare(start, end) >= 0) {
      return CompletableFuture.completedFuture(DeleteRangeResponse.getDefaultInstance());
    }
    KeyRange range = new KeyRange(start, end);
    CompletionStage<?> deleted =
        request.getNotifyOnly()
            ? raftKv.propose(
                RegionContext.withDeadline(context, clock), RangeDeleter.deletion(range, true))
            : deleter.delete(context, range);
    CompletableFuture<DeleteRangeResponse> reply = new CompletableFuture<>();
    Async.whenComplete(deleted, (_, failure) -> completeDelete(reply, failure));
    return reply;
  }

  private static void completeDelete(
      CompletableFuture<DeleteRangeResponse> reply, @Nullable Throwable failure) {
    switch (failure == null ? null : Async.unwrap(failure)) {
      case null -> reply.complete(DeleteRangeResponse.getDefaultInstance());
      case RegionErrorException e ->
          reply.complete(DeleteRangeResponse.newBuilder().setRegionError(e.error()).build());
      case Throwable cause -> reply.completeExceptionally(cause);
    }
  }

  CompletionStage<UnsafeDestroyRangeResponse> unsafeDestroyRange(
      UnsafeDestroyRangeRequest request) {
    if (request.getStartKey().isEmpty() || request.getEndKey().isEmpty()) {
      return CompletableFuture.completedFuture(
          UnsafeDestroyRangeResponse.newBuilder().setError(UNBOUNDED).build());
    }
    byte[] start = KeyCodec.encode(request.getStartKey().toByteArray());
    byte[] end = KeyCodec.encode(request.getEndKey().toByteArray());
    if (Bytes.compare(start, end) >= 0) {
      return CompletableFuture.completedFuture(UnsafeDestroyRangeResponse.getDefaultInstance());
    }
    CompletableFuture<UnsafeDestroyRangeResponse> reply = new CompletableFuture<>();
    Async.whenComplete(
        destroyer.destroy(start, end), (done, failure) -> completeDestroy(reply, failure));
    return reply;
  }

  private static void completeDestroy(
      CompletableFuture<UnsafeDestroyRangeResponse> reply, @Nullable Throwable failure) {
    switch (failure == null ? null : Async.unwrap(failure)) {
      case null -> reply.complete(UnsafeDestroyRangeResponse.getDefaultInstance());
      case RegionErrorException e ->
          reply.complete(UnsafeDestroyRangeResponse.newBuilder().setRegionError(e.error()).build());
      case EngineException e ->
          reply.complete(
              UnsafeDestroyRangeResponse.newBuilder()
                  .setError(String.valueOf(e.getMessage()))
                  .build());
      case Throwable cause -> reply.completeExceptionally(cause);
    }
  }

  private static DeleteRangeResponse deleteError(String text) {
    return DeleteRangeResponse.newBuilder().setError(text).build();
  }
}
