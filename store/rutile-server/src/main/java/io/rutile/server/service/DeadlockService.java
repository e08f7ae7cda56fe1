package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.deadlock.DeadlockGrpc;
import io.rutile.proto.deadlock.DeadlockRequest;
import io.rutile.proto.deadlock.DeadlockResponse;
import io.rutile.proto.deadlock.WaitForEntriesRequest;
import io.rutile.proto.deadlock.WaitForEntriesResponse;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.txn.deadlock.DeadlockDetector;
import io.rutile.txn.lockwait.LockManager;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * What other stores report to the store that leads the first region. A stream that reports to a
 * store which does not is ended, so that the reporter looks for the right one.
 */
final class DeadlockService extends DeadlockGrpc.DeadlockImplBase {
  private final DeadlockDetector detector;
  private final LockManager locks;
  private final OpenStreams streams;

  DeadlockService(DeadlockDetector detector, LockManager locks, OpenStreams streams) {
    this.streams = streams;
    this.detector = detector;
    this.locks = locks;
  }

  @Override
  public void getWaitForEntries(
      WaitForEntriesRequest request, StreamObserver<WaitForEntriesResponse> call) {
    call.onNext(WaitForEntriesResponse.newBuilder().addAllEntries(locks.waits()).build());
    call.onCompleted();
  }

  @Override
  public StreamObserver<DeadlockRequest> detect(StreamObserver<DeadlockResponse> observer) {
    ServerCallStreamObserver<DeadlockResponse> call =
        (ServerCallStreamObserver<DeadlockResponse>) observer;
    AtomicBoolean paused = new AtomicBoolean();
    call.disableAutoRequest();
    call.setOnReadyHandler(() -> {
      if (paused.getAndSet(false)) {
        call.request(1);
      }
    });
    call.request(1);
    return new StreamObserver<>() {
      private volatile boolean ended;
      private final Runnable gone =
          streams.add(() -> end(Status.UNAVAILABLE.withDescription("the store is shutting down")));

      /** Reads no further report while the reporter does not take the answers. */
      private void readOn() {
        if (call.isReady()) {
          call.request(1);
        } else {
          paused.set(true);
        }
      }

      @Override
      public void onNext(DeadlockRequest request) {
        if (ended) {
          return;
        }
        if (detector.isLeader()) {
          detector.handle(request).ifPresent(call::onNext);
          readOn();
        } else {
          end(
              Status.FAILED_PRECONDITION.withDescription(
                  "this store is not the deadlock detector leader"));
        }
      }

      private void end(Status status) {
        ended = true;
        call.onError(status.asRuntimeException());
      }

      @Override
      public void onError(Throwable failure) {
        gone.run();
        ended = true;
      }

      @Override
      public void onCompleted() {
        gone.run();
        if (!ended) {
          ended = true;
          call.onCompleted();
        }
      }
    };
  }
}
