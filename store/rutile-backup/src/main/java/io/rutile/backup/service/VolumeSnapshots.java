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
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Prepares a store for a volume snapshot backup. While the client holds a lease, region changes
 * such as splits are suspended, and the client waits for leaders to apply in-flight commands. A
 * broken stream does not end its lease, so that the snapshot stays valid. Thread-safe.
 */
public final class VolumeSnapshots {
  private static final Duration MAX_LEASE = Duration.ofHours(6);

  private final Store store;
  private final OpenStreams streams;
  private final AtomicReference<@Nullable Preparation> latest = new AtomicReference<>();

  public VolumeSnapshots(Store store, OpenStreams streams) {
    this.store = store;
    this.streams = streams;
  }

  /** Starts a stream and cancels the previous one, as two clients would end each other's lease. */
  StreamObserver<PrepareSnapshotBackupRequest> prepare(
      StreamObserver<PrepareSnapshotBackupResponse> call) {
    Preparation preparation = new Preparation(call);
    Preparation previous = latest.getAndSet(preparation);
    if (previous != null) {
      previous.end(
          Status.CANCELLED.withDescription(
              "another stream is already preparing a snapshot backup"));
    }
    return preparation;
  }

  /** One client's stream. Its own state is guarded by its monitor. */
  private final class Preparation implements StreamObserver<PrepareSnapshotBackupRequest> {
    private final ServerCallStreamObserver<PrepareSnapshotBackupResponse> call;
    private final Runnable unregister;
    private boolean closed;

    Preparation(StreamObserver<PrepareSnapshotBackupResponse> call) {
      this.call = (ServerCallStreamObserver<PrepareSnapshotBackupResponse>) call;
      this.unregister =
          streams.add(() -> end(Status.UNAVAILABLE.withDescription("the server is shutting down")));
      this.call.setOnCancelHandler(() -> end(null));
    }

    @Override
    public void onNext(PrepareSnapshotBackupRequest request) {
      switch (request.getTy()) {
        case UpdateLease -> updateLease(request.getLeaseInSeconds());
        case WaitApply -> request.getRegionsList().forEach(this::waitApply);
        case Finish -> {
          send(result(store.regionChangeGate().resume()));
          end(Status.OK);
        }
        case UNRECOGNIZED -> end(Status.INVALID_ARGUMENT.withDescription("unknown request type"));
      }
    }

    private void updateLease(long seconds) {
      if (Long.compareUnsigned(seconds, MAX_LEASE.toSeconds()) > 0) {
        end(Status.INVALID_ARGUMENT.withDescription("the lease must not exceed six hours"));
      } else {
        send(result(store.regionChangeGate().suspend(Duration.ofSeconds(seconds))));
      }
    }

    private static PrepareSnapshotBackupResponse result(boolean wasValid) {
      return PrepareSnapshotBackupResponse.newBuilder()
          .setTy(PrepareSnapshotBackupEventType.UpdateLeaseResult)
          .setLastLeaseIsValid(wasValid)
          .build();
    }

    private void waitApply(Region region) {
      if (!store.regionChangeGate().isSuspended()) {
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
              response.setError(toRegionError(failure).error());
            }
            send(response.build());
          });
    }

    private synchronized void send(PrepareSnapshotBackupResponse response) {
      if (!closed) {
        call.onNext(response);
      }
    }

    /** Closes the stream with the status, which is null if the client has disconnected. */
    private synchronized void end(@Nullable Status status) {
      if (closed) {
        return;
      }
      closed = true;
      unregister.run();
      latest.compareAndSet(this, null);
      if (status != null && status.isOk()) {
        call.onCompleted();
      } else if (status != null) {
        call.onError(status.asRuntimeException());
      }
    }

    @Override
    public void onError(Throwable error) {
      end(null);
    }

    /** Drops the responses that are still pending. */
    @Override
    public void onCompleted() {
      end(Status.OK);
    }
  }

  private static RegionErrorException toRegionError(Throwable failure) {
    Throwable cause = Async.unwrap(failure);
    return cause instanceof RegionErrorException regionError
        ? regionError
        : RegionErrors.serverIsBusy(String.valueOf(cause.getMessage()));
  }

  /** Reports, for each region that this store leads, whether it has a pending admin command. */
  void reportPendingAdmin(StreamObserver<CheckAdminResponse> observer) {
    ServerCallStreamObserver<CheckAdminResponse> call =
        (ServerCallStreamObserver<CheckAdminResponse>) observer;
    List<CompletableFuture<CheckAdminResponse>> responses = new ArrayList<>();
    for (RegionStatus region : store.regions()) {
      if (region.isLeader()) {
        responses.add(
            store
                .isEpochChanging(region.region().getId())
                .handle((changing, failure) -> toResponse(region.region(), changing, failure))
                .toCompletableFuture());
      }
    }
    Async.thenRun(
        CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new)),
        () -> {
          for (CompletableFuture<CheckAdminResponse> response : responses) {
            if (call.isCancelled()) {
              return;
            }
            call.onNext(response.join());
          }
          call.onCompleted();
        });
  }

  private static CheckAdminResponse toResponse(
      Region region, @Nullable Boolean changing, @Nullable Throwable failure) {
    CheckAdminResponse.Builder response = CheckAdminResponse.newBuilder().setRegion(region);
    if (failure != null) {
      RegionErrorException regionError = toRegionError(failure);
      response.setError(
          Error.newBuilder()
              .setMsg(String.valueOf(regionError.getMessage()))
              .setRegionError(regionError.error()));
    }
    return response.setHasPendingAdmin(Boolean.TRUE.equals(changing)).build();
  }
}
