package io.rutile.rpc.server;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/**
 * A bidirectional stream in which each request gets one response, in order. A failed request ends
 * the stream. gRPC calls the methods one at a time.
 */
public final class RequestResponseStream<Q, R> implements StreamObserver<Q> {
  private final StreamObserver<R> out;
  private final Function<Q, R> handler;
  private final Function<RuntimeException, StatusRuntimeException> toStatus;
  private final PacedRequests requests;
  private boolean ended;

  public RequestResponseStream(
      StreamObserver<R> out,
      Function<Q, R> handler,
      Function<RuntimeException, StatusRuntimeException> toStatus) {
    this.out = out;
    this.handler = handler;
    this.toStatus = toStatus;
    this.requests = new PacedRequests((ServerCallStreamObserver<R>) out);
  }

  @Override
  public void onNext(Q request) {
    if (ended) {
      return;
    }
    try {
      out.onNext(handler.apply(request));
      requests.next();
    } catch (RuntimeException e) {
      ended = true;
      out.onError(toStatus.apply(e));
    }
  }

  @Override
  public void onError(Throwable cause) {
    ended = true;
  }

  @Override
  public void onCompleted() {
    if (!ended) {
      ended = true;
      out.onCompleted();
    }
  }
}
