package io.rutile.backup.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.backup.log.LogBackup;
import io.rutile.base.error.Async;
import io.rutile.base.error.RutileException;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.proto.logbackuppb.FlushNowRequest;
import io.rutile.proto.logbackuppb.FlushNowResponse;
import io.rutile.proto.logbackuppb.FlushResult;
import io.rutile.proto.logbackuppb.GetLastFlushTSOfRegionRequest;
import io.rutile.proto.logbackuppb.GetLastFlushTSOfRegionResponse;
import io.rutile.proto.logbackuppb.LogBackupGrpc;
import io.rutile.proto.logbackuppb.SubscribeFlushEventRequest;
import io.rutile.proto.logbackuppb.SubscribeFlushEventResponse;
import io.rutile.rpc.server.LongLivedCall;
import io.rutile.rpc.server.OpenStreams;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Serves region checkpoints to log backup's checkpoint advancers. With log backup disabled, every
 * call is UNIMPLEMENTED.
 */
public final class LogBackupService extends LogBackupGrpc.LogBackupImplBase {
  private static final int MAX_EVENTS = 1024;

  private final LogBackup log;
  private final OpenStreams streams;
  private final Executor blockingExecutor;

  public LogBackupService(LogBackup log, OpenStreams streams, Executor blockingExecutor) {
    this.blockingExecutor = blockingExecutor;
    this.log = log;
    this.streams = streams;
  }

  private boolean rejectIfDisabled(StreamObserver<?> call) {
    if (log.isEnabled()) {
      return false;
    }
    call.onError(
        Status.UNIMPLEMENTED
            .withDescription("log-backup.enable is false on this store")
            .asRuntimeException());
    return true;
  }

  @Override
  public void getLastFlushTSOfRegion(
      GetLastFlushTSOfRegionRequest request, StreamObserver<GetLastFlushTSOfRegionResponse> call) {
    if (rejectIfDisabled(call)) {
      return;
    }
    blockingExecutor.execute(() -> {
      try {
        call.onNext(
            GetLastFlushTSOfRegionResponse.newBuilder()
                .addAllCheckpoints(log.checkpoints(request.getRegionsList()))
                .build());
        call.onCompleted();
      } catch (RutileException e) {
        call.onError(unavailable(e).asRuntimeException());
      }
    });
  }

  private static Status unavailable(RutileException cause) {
    return Status.UNAVAILABLE.withDescription(cause.getMessage());
  }

  @Override
  public void subscribeFlushEvent(
      SubscribeFlushEventRequest request, StreamObserver<SubscribeFlushEventResponse> observer) {
    if (rejectIfDisabled(observer)) {
      return;
    }
    LongLivedCall<SubscribeFlushEventResponse> call =
        LongLivedCall.open(observer, streams, Status.OK);
    blockingExecutor.execute(() -> {
      try {
        call.whenEnded(log.subscribe(events -> send(call, events)));
      } catch (RutileException e) {
        call.end(unavailable(e));
      }
    });
  }

  /** Sends at least one message, which shows the client that the store is logging. */
  private static void send(
      LongLivedCall<SubscribeFlushEventResponse> call, List<FlushEvent> events) {
    if (!call.isReady()) {
      call.end(
          Status.UNAVAILABLE.withDescription("earlier flush events are unread; subscribe again"));
      return;
    }
    for (int from = 0; from == 0 || from < events.size(); from += MAX_EVENTS) {
      call.send(
          SubscribeFlushEventResponse.newBuilder()
              .addAllEvents(events.subList(from, Math.min(from + MAX_EVENTS, events.size())))
              .build());
    }
  }

  @Override
  public void flushNow(FlushNowRequest request, StreamObserver<FlushNowResponse> call) {
    if (rejectIfDisabled(call)) {
      return;
    }
    Async.thenAccept(
        log.flushNow(),
        error -> {
          FlushNowResponse.Builder response = FlushNowResponse.newBuilder();
          // The response has one result per task.
          if (!error.equals(LogBackup.NO_TASK)) {
            response.addResults(
                FlushResult.newBuilder()
                    .setTaskName(log.taskName())
                    .setSuccess(error.isEmpty())
                    .setErrorMessage(error));
          }
          call.onNext(response.build());
          call.onCompleted();
        });
  }
}
