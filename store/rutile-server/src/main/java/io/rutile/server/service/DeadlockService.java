package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.deadlock.DeadlockGrpc;
import io.rutile.proto.deadlock.DeadlockRequest;
import io.rutile.proto.deadlock.DeadlockResponse;
import io.rutile.proto.deadlock.WaitForEntriesRequest;
import io.rutile.proto.deadlock.WaitForEntriesResponse;
import io.rutile.rpc.server.LongLivedCall;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.rpc.server.PacedRequests;
import io.rutile.txn.deadlock.DeadlockDetector;
import io.rutile.txn.lockwait.LockManager;

/**
 * The deadlock detector's gRPC service. Other stores report lock waits to the leader of the first
 * region. On any other store the stream is ended, so that the sender looks up the leader again.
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
    PacedRequests requests = new PacedRequests((ServerCallStreamObserver<?>) observer);
    LongLivedCall<DeadlockResponse> call = LongLivedCall.open(observer, streams);
    return new StreamObserver<>() {
      @Override
      public void onNext(DeadlockRequest request) {
        if (!detector.isLeader()) {
          call.end(
              Status.FAILED_PRECONDITION.withDescription(
                  "this store is not the deadlock detector leader"));
        } else if (call.isOpen()) {
          detector.handle(request).ifPresent(call::send);
          requests.next();
        }
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        call.end(Status.OK);
      }
    };
  }
}
