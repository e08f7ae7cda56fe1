package io.rutile.backup.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.proto.backup.CheckAdminResponse;
import io.rutile.proto.backup.Error;
import io.rutile.proto.backup.PrepareSnapshotBackupEventType;
import io.rutile.proto.backup.PrepareSnapshotBackupRequest;
import io.rutile.proto.backup.PrepareSnapshotBackupResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a store for a volume snapshot. The store's regions do not change while the client holds
 * a lease, during which the client waits for leaders to apply in-flight commands. A broken stream
 * does not end its lease, so that the snapshot stays valid. Thread-safe.
 */
public final class VolumeSnapshots {
  private static final Duration LEASE_MAX = Duration.ofHours(6);

  private final Store store;
  private final OpenStreams streams;
  private final AtomicReference<@Nullable Preparation> latest = new AtomicReference<>();

  public VolumeSnapshots(Store store, OpenStreams streams) {
    this.store = store;
    this.streams = streams;
  }

  /**
   * Starts a preparation stream and cancels the previous one, because two clients would end each
   * other's lease.
   */
  StreamObserver<PrepareSnapshotBackupRequest> prepare(
      StreamObserver<PrepareSnapshotBackupResponse> call) {
    Preparation preparation = new Preparation(call);
    Preparation before = latest.getAndSet(preparation);
    if (before != null) {
      before.end(
          Status.CANCELLED.withDescription(
              "another stream is already preparing a snapshot backup"));
    }
    return preparation;
  }

  /** One client's stream. Its own state is guarded by its monitor. */
  private final class Preparation implements StreamObserver<PrepareSnapshotBackupRequest> {
    private final ServerCallStreamObserver<PrepareSnapshotBackupResponse> call;
    private final Runnable ended;
    private boolean over;

    Preparation(StreamObserver<PrepareSnapshotBackupResponse> call) {
      this.call = (ServerCallStreamObserver<PrepareSnapshotBackupResponse>) call;
      this.ended =
          streams.add(() -> end(Status.UNAVAILABLE.withDescription("the server is shutting down")));
      this.call.setOnCancelHandler(() -> end(null));
    }

    @Override
    public void onNext(PrepareSnapshotBackupRequest request) {
      switch (request.getTy()) {
        case UpdateLease -> hold(request.getLeaseInSeconds());
        case WaitApply -> request.getRegionsList().forEach(this::await);
        case Finish -> {
          send(result(store.standstill().end()));
          end(Status.OK);
        }
        case UNRECOGNIZED -> end(Status.INVALID_ARGUMENT.withDescription("unknown request type"));
      }
    }

    private void hold(long seconds) {
      if (Long.compareUnsigned(seconds, LEASE_MAX.toSeconds()) > 0) {
        end(Status.INVALID_ARGUMENT.withDescription("the lease must not exceed six hours"));
      } else {
        send(result(store.standstill().hold(Duration.ofSeconds(seconds))));
      }
    }

    private static PrepareSnapshotBackupResponse result(boolean wasValid) {
      return PrepareSnapshotBackupResponse.newBuilder()
          .setTy(PrepareSnapshotBackupEventType.UpdateLeaseResult)
          .setLastLeaseIsValid(wasValid)
          .build();
    }

    private void await(Region region) {
      if (!store.standstill().holds()) {
        end(
            Status.FAILED_PRECONDITION.withDescription(
                "the lease has expired: regions may have changed while waiting for apply"));
        return;
      }
      Async.whenComplete(
          store.awaitApplied(region),
          (done, failure) -> {
            PrepareSnapshotBackupResponse.Builder response =
                PrepareSnapshotBackupResponse.newBuilder()
                    .setTy(PrepareSnapshotBackupEventType.WaitApplyDone)
                    .setRegion(region);
            if (failure != null) {
              response.setError(refusal(failure).error());
            }
            send(response.build());
          });
    }

    private synchronized void send(PrepareSnapshotBackupResponse response) {
      if (!over) {
        call.onNext(response);
      }
    }

    /**
     * @param status the status to close the stream with, or null if the client has disconnected
     */
    private synchronized void end(@Nullable Status status) {
      if (over) {
        return;
      }
      over = true;
      ended.run();
      latest.compareAndSet(this, null);
      if (status != null && status.isOk()) {
        call.onCompleted();
      } else if (status != null) {
        call.onError(status.asRuntimeException());
      }
    }

    @Override
    public void onError(Throwable cancelled) {
      end(null);
    }

    /** Drops the responses that are still pending. */
    @Override
    public void onCompleted() {
      end(Status.OK);
    }
  }

  private static RegionErrorException refusal(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof RegionErrorException refused
        ? refused
        : RegionErrors.serverIsBusy(String.valueOf(cause.getMessage()));
  }

  /** Reports, for each region that this store leads, whether it has a pending admin command. */
  void reportPendingAdmin(StreamObserver<CheckAdminResponse> observer) {
    ServerCallStreamObserver<CheckAdminResponse> call =
        (ServerCallStreamObserver<CheckAdminResponse>) observer;
    List<CompletableFuture<CheckAdminResponse>> answers = new ArrayList<>();
    for (RegionStatus region : store.regions()) {
      if (region.isLeader()) {
        answers.add(
            store
                .isChanging(region.region().getId())
                .handle((changing, failure) -> answer(region.region(), changing, failure))
                .toCompletableFuture());
      }
    }
    Async.thenRun(
        CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new)),
        () -> {
          for (CompletableFuture<CheckAdminResponse> answer : answers) {
            if (call.isCancelled()) {
              return;
            }
            call.onNext(answer.join());
          }
          call.onCompleted();
        });
  }

  private static CheckAdminResponse answer(
      Region region, @Nullable Boolean changing, @Nullable Throwable failure) {
    CheckAdminResponse.Builder answer = CheckAdminResponse.newBuilder().setRegion(region);
    if (failure != null) {
      RegionErrorException refused = refusal(failure);
      answer.setError(
          Error.newBuilder()
              .setMsg(String.valueOf(refused.getMessage()))
              .setRegionError(refused.error()));
    }
    return answer.setHasPendingAdmin(Boolean.TRUE.equals(changing)).build();
  }
}
