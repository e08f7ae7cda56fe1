package io.rutile.rpc.server;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends the result of a unary call whose handler may block. Runs on the handler's thread. */
public final class UnaryReply {
  private UnaryReply() {}

  /**
   * Runs the call, and sends its response or its error status.
   *
   * @param status maps a failure to the gRPC status that the service's protocol requires
   */
  public static <R> void send(
      StreamObserver<R> out,
      Supplier<R> call,
      Function<? super RuntimeException, StatusRuntimeException> status) {
    R response;
    try {
      response = call.get();
    } catch (RuntimeException e) {
      out.onError(status.apply(e));
      return;
    }
    out.onNext(response);
    out.onCompleted();
  }
}
