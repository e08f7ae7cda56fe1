package io.rutile.backup.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.backup.log.LogBackup;
import io.rutile.proto.errorpb.EpochNotMatch;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.proto.logbackuppb.FlushNowRequest;
import io.rutile.proto.logbackuppb.FlushNowResponse;
import io.rutile.proto.logbackuppb.FlushResult;
import io.rutile.proto.logbackuppb.GetLastFlushTSOfRegionRequest;
import io.rutile.proto.logbackuppb.GetLastFlushTSOfRegionResponse;
import io.rutile.proto.logbackuppb.LogBackupGrpc;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.logbackuppb.SubscribeFlushEventRequest;
import io.rutile.proto.logbackuppb.SubscribeFlushEventResponse;
import io.rutile.rpc.server.OpenStreams;
import java.util.List;

/** How far logs of changes are, as TiDB asks. A store that logs none does not know these calls. */
public final class LogBackupService extends LogBackupGrpc.LogBackupImplBase {
  private static final int EVENTS_MAX = 1024;

  private final LogBackup log;
  private final OpenStreams streams;

  public LogBackupService(LogBackup log, OpenStreams streams) {
    this.log = log;
    this.streams = streams;
  }

  private boolean isRefused(StreamObserver<?> call) {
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
    if (isRefused(call)) {
      return;
    }
    GetLastFlushTSOfRegionResponse.Builder response = GetLastFlushTSOfRegionResponse.newBuilder();
    for (RegionIdentity asked : request.getRegionsList()) {
      response.addCheckpoints(checkpoint(asked));
    }
    call.onNext(response.build());
    call.onCompleted();
  }

  private RegionCheckpoint checkpoint(RegionIdentity asked) {
    RegionCheckpoint.Builder answer = RegionCheckpoint.newBuilder().setRegion(asked);
    LogBackup.Reached reached = log.reached(asked.getId());
    if (reached == null) {
      return answer
          .setErr(
              Error.newBuilder()
                  .setMessage("this store does not log the region")
                  .setNotLeader(NotLeader.newBuilder().setRegionId(asked.getId())))
          .build();
    }
    if (reached.region().getRegionEpoch().getVersion() != asked.getEpochVersion()) {
      return answer
          .setErr(
              Error.newBuilder()
                  .setMessage("the region has another epoch")
                  .setEpochNotMatch(EpochNotMatch.newBuilder().addCurrentRegions(reached.region())))
          .build();
    }
    return answer.setCheckpoint(reached.checkpoint()).build();
  }

  @Override
  public void subscribeFlushEvent(
      SubscribeFlushEventRequest request, StreamObserver<SubscribeFlushEventResponse> observer) {
    if (isRefused(observer)) {
      return;
    }
    ServerCallStreamObserver<SubscribeFlushEventResponse> call =
        (ServerCallStreamObserver<SubscribeFlushEventResponse>) observer;
    Runnable unsubscribe = log.subscribe(events -> send(call, events));
    Runnable ended =
        streams.add(() -> {
          unsubscribe.run();
          if (!call.isCancelled()) {
            call.onCompleted();
          }
        });
    call.setOnCancelHandler(() -> {
      unsubscribe.run();
      ended.run();
    });
  }

  /** One message at least, so that the client knows that the store logs. */
  private static synchronized void send(
      ServerCallStreamObserver<SubscribeFlushEventResponse> call, List<FlushEvent> events) {
    for (int from = 0; from == 0 || from < events.size(); from += EVENTS_MAX) {
      if (!call.isCancelled()) {
        call.onNext(
            SubscribeFlushEventResponse.newBuilder()
                .addAllEvents(events.subList(from, Math.min(from + EVENTS_MAX, events.size())))
                .build());
      }
    }
  }

  @Override
  public void flushNow(FlushNowRequest request, StreamObserver<FlushNowResponse> call) {
    if (isRefused(call)) {
      return;
    }
    String task = log.taskName();
    log.flushNow()
        .thenAccept(error -> {
          call.onNext(
              FlushNowResponse.newBuilder()
                  .addResults(
                      FlushResult.newBuilder()
                          .setTaskName(task)
                          .setSuccess(error.isEmpty())
                          .setErrorMessage(error))
                  .build());
          call.onCompleted();
        });
  }
}
