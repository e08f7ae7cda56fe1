package io.rutile.rpc.server;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import java.util.function.Supplier;

/** How a handler that may wait answers a unary call. Stateless; runs on the handler's thread. */
public final class UnaryReply {
  private UnaryReply() {}

  /**
   * Runs the call and sends its answer and the end, or the status that its failure has on the wire.
   *
   * @param status by the rules of the service's protocol
   */
  public static <R> void send(
      StreamObserver<R> out,
      Supplier<R> call,
      Function<? super RuntimeException, StatusRuntimeException> status) {
    R answer;
    try {
      answer = call.get();
    } catch (RuntimeException e) {
      out.onError(status.apply(e));
      return;
    }
    out.onNext(answer);
    out.onCompleted();
  }
}
