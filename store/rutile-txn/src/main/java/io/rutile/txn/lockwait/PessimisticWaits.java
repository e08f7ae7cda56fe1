package io.rutile.txn.lockwait;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.Async;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticLockResponse;
import io.rutile.proto.kvrpcpb.TimeDetailV2;
import io.rutile.region.RegionErrorException;
import io.rutile.txn.command.AcquirePessimisticLock;
import io.rutile.txn.command.WriteResult.LockWait;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.scheduler.CommandWork.LockWaits;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The lock waits of one pessimistic lock request, which may wait several times under one timeout.
 * Owned by the request.
 */
public final class PessimisticWaits implements LockWaits<PessimisticLockResponse> {
  private final AcquirePessimisticLock command;
  private final LockManager manager;
  private final Clock clock;
  private final long deadlineNanos;

  /**
   * The action to run if a resumed request ends without the lock; null unless the request has been
   * resumed after a release.
   */
  private volatile @Nullable Runnable notLockedAction;

  /** When the current wait began, and the total length of earlier waits. */
  private long waitStartNanos;

  private long waitedNanos;

  public PessimisticWaits(AcquirePessimisticLock command, LockManager manager, Clock clock) {
    this.command = command;
    this.manager = manager;
    this.clock = clock;
    this.deadlineNanos =
        clock.monotonicNanos()
            + manager.timeoutNanos(Math.max(0, command.request().getWaitTimeout()));
  }

  @Override
  public void waitForLock(
      LockWait wait, CompletableFuture<PessimisticLockResponse> reply, Runnable retry) {
    notLockedAction = null;
    long remainingNanos = deadlineNanos - clock.monotonicNanos();
    if (!wait.mayWait() || command.request().getWaitTimeout() < 0 || remainingNanos <= 0) {
      reply.complete(command.lockFailure(new TxnError.KeyIsLocked(wait.lock()).exception()));
      return;
    }
    waitStartNanos = clock.monotonicNanos();
    manager.await(request(wait, new ReplyCallback(reply, retry)), wait.lock(), remainingNanos);
  }

  public PessimisticLockResponse withWaitTime(PessimisticLockResponse response) {
    if (waitedNanos == 0) {
      return response;
    }
    PessimisticLockResponse.Builder builder =
        (response.getErrorsCount() > 0 ? command.withFailedResult(response) : response).toBuilder();
    builder
        .getExecDetailsV2Builder()
        .getWriteDetailBuilder()
        .setPessimisticLockWaitNanos(waitedNanos);
    TimeDetailV2.Builder time = builder.getExecDetailsV2Builder().getTimeDetailV2Builder();
    time.setTotalRpcWallTimeNs(time.getTotalRpcWallTimeNs() + waitedNanos);
    return builder.build();
  }

  private void recordWaitTime() {
    waitedNanos += clock.monotonicNanos() - waitStartNanos;
  }

  private WaitRequest request(LockWait wait, WaitRequest.Callback callback) {
    PessimisticLockRequest request = command.request();
    boolean shared =
        request.getMutationsList().stream()
            .anyMatch(mutation ->
                mutation.getKey().equals(wait.lock().getKey())
                    && mutation.getOp() == Op.SharedPessimisticLock);
    return new WaitRequest(
        request.getContext().getRegionId(),
        wait.encodedKey(),
        wait.lock().getKey().toByteArray(),
        request.getStartVersion(),
        request.getForUpdateTs(),
        request.getPrimaryLock().toByteArray(),
        request.getIsFirstLock(),
        shared,
        command.isForceLock(),
        request.getContext().getResourceGroupTag(),
        callback);
  }

  private final class ReplyCallback implements WaitRequest.Callback {
    private final CompletableFuture<PessimisticLockResponse> reply;
    private final Runnable retry;

    ReplyCallback(CompletableFuture<PessimisticLockResponse> reply, Runnable retry) {
      this.reply = reply;
      this.retry = retry;
    }

    @Override
    public void fail(TxnError error) {
      recordWaitTime();
      reply.complete(command.lockFailure(error.exception()));
    }

    @Override
    public void fail(RegionErrorException error) {
      recordWaitTime();
      reply.complete(command.regionError(error.error()));
    }

    @Override
    public void resume(Runnable onNotLocked) {
      recordWaitTime();
      notLockedAction = onNotLocked;
      Async.whenComplete(reply, (response, failure) -> onFinished(response, failure));
      retry.run();
    }

    private void onFinished(
        @Nullable PessimisticLockResponse response, @Nullable Throwable failure) {
      Runnable action = notLockedAction;
      notLockedAction = null;
      if (action != null && (failure != null || response == null || !holdsLock(response))) {
        action.run();
      }
    }

    /** A request without an error holds the lock, unless lock_only_if_exists skipped its key. */
    private boolean holdsLock(PessimisticLockResponse response) {
      return !response.hasRegionError()
          && response.getErrorsCount() == 0
          && (!command.request().getLockOnlyIfExists()
              || (response.getResultsCount() > 0 && response.getResults(0).getExistence()));
    }
  }
}
