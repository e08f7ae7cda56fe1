package io.rutile.pd.service;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A client-streaming call that handles each request, and responds once, at the half-close. */
final class SinkCall<Q, R> implements StreamObserver<Q> {
  private final StreamObserver<R> out;
  private final Consumer<Q> call;
  private final Supplier<R> response;
  private boolean ended;

  SinkCall(StreamObserver<R> out, Consumer<Q> call, Supplier<R> response) {
    this.out = out;
    this.call = call;
    this.response = response;
  }

  @Override
  public void onNext(Q request) {
    if (ended) {
      return;
    }
    try {
      call.accept(request);
    } catch (RuntimeException e) {
      ended = true;
      out.onError(Gate.status(e));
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
      out.onNext(response.get());
      out.onCompleted();
    }
  }
}
