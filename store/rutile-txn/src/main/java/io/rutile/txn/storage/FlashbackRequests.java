package io.rutile.txn.storage;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.Async;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.ScanLockResponse;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.command.Command;
import io.rutile.txn.command.FlashbackEndCheck;
import io.rutile.txn.command.FlashbackRewrite;
import io.rutile.txn.command.FlashbackRollbackLocks;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.gc.RetentionGuard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Serves the two flashback requests. Prepare puts the region into the flashback state, which blocks
 * other requests, and then rolls back its locks. Finish leaves that state once the old values are
 * restored and committed. Both are idempotent. A caller must prepare all its ranges of a region
 * before it finishes any.
 *
 * <p>Thread-safe.
 */
final class FlashbackRequests {
  private final RaftKv raftKv;
  private final TxnGate checks;
  private final RetentionGuard retention;
  private final Clock clock;

  FlashbackRequests(RaftKv raftKv, TxnGate checks, RetentionGuard retention, Clock clock) {
    this.raftKv = raftKv;
    this.checks = checks;
    this.retention = retention;
    this.clock = clock;
  }

  /** Runs a command through the scheduler. */
  @FunctionalInterface
  interface Runner {
    <R extends Message> CompletionStage<R> run(Command<R> command);
  }

  CompletionStage<PrepareFlashbackToVersionResponse> prepare(
      PrepareFlashbackToVersionRequest request, Runner runner) {
    FlashbackRollbackLocks command = new FlashbackRollbackLocks(request);
    PrepareFlashbackToVersionResponse refusal =
        refusal(command, request.getStartKey(), request.getEndKey(), request.getVersion());
    if (refusal != null) {
      return CompletableFuture.completedFuture(refusal);
    }
    try {
      command.check();
    } catch (TxnException e) {
      return CompletableFuture.completedFuture(command.failure(e));
    }
    CompletableFuture<PrepareFlashbackToVersionResponse> reply = new CompletableFuture<>();
    Async.whenComplete(
        change(command, request.getStartTs()),
        (changed, failure) -> {
          if (failure == null) {
            forward(runner.run(command), reply);
          } else {
            refuse(command, failure, reply);
          }
        });
    return reply;
  }

  CompletionStage<FlashbackToVersionResponse> finish(
      FlashbackToVersionRequest request, Runner runner) {
    FlashbackRewrite command = new FlashbackRewrite(request);
    FlashbackToVersionResponse refusal =
        refusal(command, request.getStartKey(), request.getEndKey(), request.getVersion());
    if (refusal != null) {
      return CompletableFuture.completedFuture(refusal);
    }
    return runner
        .run(command)
        .thenCompose(response ->
            isOk(response)
                ? runner
                    .run(new FlashbackEndCheck(request))
                    .thenCompose(left -> reopenIfLast(command, left))
                : CompletableFuture.completedFuture(response));
  }

  /**
   * Ends the region's flashback state, unless it has another prepared range, whose request will do
   * so.
   */
  private CompletionStage<FlashbackToVersionResponse> reopenIfLast(
      FlashbackRewrite command, ScanLockResponse left) {
    CompletableFuture<FlashbackToVersionResponse> reply = new CompletableFuture<>();
    if (left.hasRegionError()) {
      reply.complete(command.regionError(left.getRegionError()));
    } else if (left.hasError()) {
      reply.complete(
          FlashbackToVersionResponse.newBuilder().setError(left.getError().getAbort()).build());
    } else if (left.getLocksCount() > 0) {
      reply.complete(FlashbackToVersionResponse.getDefaultInstance());
    } else {
      Async.whenComplete(
          change(command, 0),
          (changed, refused) -> {
            if (refused == null) {
              reply.complete(FlashbackToVersionResponse.getDefaultInstance());
            } else {
              refuse(command, refused, reply);
            }
          });
    }
    return reply;
  }

  private static boolean isOk(FlashbackToVersionResponse response) {
    return !response.hasRegionError() && response.getError().isEmpty();
  }

  /**
   * Returns an error response if the range is invalid or GC has passed the version, otherwise null.
   * The caller must keep holding GC back.
   */
  private <R extends Message> @Nullable R refusal(
      Command<R> command, ByteString start, ByteString end, long version) {
    TxnError error = checks.range(command.tag(), command.context(), start, end);
    if (error != null) {
      return command.failure(error.exception());
    }
    try {
      retention.check(
          version,
          KeyCodec.encodeBound(start.toByteArray()),
          KeyCodec.encodeBound(end.toByteArray()));
      return null;
    } catch (TxnException e) {
      return command.failure(e);
    } catch (RegionErrorException e) {
      return command.regionError(e.error());
    }
  }

  private CompletionStage<Void> change(Command<?> command, long startTs) {
    return raftKv.setFlashback(RegionContext.withDeadline(command.context(), clock), startTs);
  }

  private static <R extends Message> void refuse(
      Command<R> command, Throwable failure, CompletableFuture<R> reply) {
    switch (Async.unwrap(failure)) {
      case RegionErrorException e -> reply.complete(command.regionError(e.error()));
      case Throwable broken -> reply.completeExceptionally(broken);
    }
  }

  private static <R> void forward(CompletionStage<R> stage, CompletableFuture<R> reply) {
    Async.whenComplete(
        stage,
        (response, failure) -> {
          if (failure != null) {
            reply.completeExceptionally(failure);
          } else {
            reply.complete(response);
          }
        });
  }
}
