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
 * other writes and newer reads, and then rolls back its locks. Finish leaves that state once the
 * old values are restored and committed. Both are idempotent. A caller must prepare all its ranges
 * of a region before it finishes any.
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
    PrepareFlashbackToVersionResponse errorResponse =
        validate(command, request.getStartKey(), request.getEndKey(), request.getVersion());
    if (errorResponse != null) {
      return CompletableFuture.completedFuture(errorResponse);
    }
    try {
      command.validate();
    } catch (TxnException e) {
      return CompletableFuture.completedFuture(command.failure(e));
    }
    CompletableFuture<PrepareFlashbackToVersionResponse> reply = new CompletableFuture<>();
    Async.whenComplete(
        setFlashback(command, request.getStartTs()),
        (changed, failure) -> {
          if (failure == null) {
            forward(runner.run(command), reply);
          } else {
            fail(command, failure, reply);
          }
        });
    return reply;
  }

  CompletionStage<FlashbackToVersionResponse> finish(
      FlashbackToVersionRequest request, Runner runner) {
    FlashbackRewrite command = new FlashbackRewrite(request);
    FlashbackToVersionResponse errorResponse =
        validate(command, request.getStartKey(), request.getEndKey(), request.getVersion());
    if (errorResponse != null) {
      return CompletableFuture.completedFuture(errorResponse);
    }
    return runner
        .run(command)
        .thenCompose(response ->
            isOk(response)
                ? runner
                    .run(new FlashbackEndCheck(request))
                    .thenCompose(remainingLocks -> endFlashbackIfLast(command, remainingLocks))
                : CompletableFuture.completedFuture(response));
  }

  /**
   * Ends the region's flashback state, unless the region has another prepared range. The request
   * for that range ends the state instead.
   */
  private CompletionStage<FlashbackToVersionResponse> endFlashbackIfLast(
      FlashbackRewrite command, ScanLockResponse remainingLocks) {
    CompletableFuture<FlashbackToVersionResponse> reply = new CompletableFuture<>();
    if (remainingLocks.hasRegionError()) {
      reply.complete(command.regionError(remainingLocks.getRegionError()));
    } else if (remainingLocks.hasError()) {
      reply.complete(
          FlashbackToVersionResponse.newBuilder()
              .setError(remainingLocks.getError().getAbort())
              .build());
    } else if (remainingLocks.getLocksCount() > 0) {
      reply.complete(FlashbackToVersionResponse.getDefaultInstance());
    } else {
      Async.whenComplete(
          setFlashback(command, 0),
          (changed, failure) -> {
            if (failure == null) {
              reply.complete(FlashbackToVersionResponse.getDefaultInstance());
            } else {
              fail(command, failure, reply);
            }
          });
    }
    return reply;
  }

  private static boolean isOk(FlashbackToVersionResponse response) {
    return !response.hasRegionError() && response.getError().isEmpty();
  }

  /**
   * Returns an error response if the range is invalid or {@link RetentionGuard} rejects the
   * version, otherwise null. The client must keep the safe point from advancing afterwards.
   */
  private <R extends Message> @Nullable R validate(
      Command<R> command, ByteString start, ByteString end, long version) {
    TxnError error = checks.checkRange(command.tag(), command.context(), start, end);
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

  private CompletionStage<Void> setFlashback(Command<?> command, long startTs) {
    return raftKv.setFlashback(RegionContext.withDeadline(command.context(), clock), startTs);
  }

  private static <R extends Message> void fail(
      Command<R> command, Throwable failure, CompletableFuture<R> reply) {
    switch (Async.unwrap(failure)) {
      case RegionErrorException e -> reply.complete(command.regionError(e.error()));
      case Throwable cause -> reply.completeExceptionally(cause);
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
