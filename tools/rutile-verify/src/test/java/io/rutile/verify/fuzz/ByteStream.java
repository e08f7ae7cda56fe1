package io.rutile.verify.fuzz;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.verify.server.ByteCalls;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** Makes gRPC calls with arbitrary bytes as the request. */
final class ByteStream {
  private static final int TIMEOUT_SECONDS = 20;

  /**
   * Channel options under which only the deadline detects a hung server. Jazzer instruments classes
   * as they load, which can block an event loop for longer than the default keepalive timeout.
   */
  static final ChannelOptions CHANNEL_OPTIONS =
      new ChannelOptions(
          ChannelOptions.DEFAULT.keepAliveMillis(),
          TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS),
          ChannelOptions.DEFAULT.windowBytes(),
          ChannelOptions.DEFAULT.maxMessageBytes(),
          null,
          null);

  /** A call's final status, and the responses before it. */
  record CallResult(Status status, List<byte[]> responses) {}

  private ByteStream() {}

  /**
   * Sends the request, half-closes, and waits for the server to end the call.
   *
   * @param name {@code package.Service/Method}
   */
  static CallResult call(Channel channel, String name, MethodType type, byte[] request) {
    MethodDescriptor<byte[], byte[]> method = ByteCalls.method(name, type);
    CompletableFuture<Status> end = new CompletableFuture<>();
    ConcurrentLinkedQueue<byte[]> responses = new ConcurrentLinkedQueue<>();
    StreamObserver<byte[]> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(byte[] response) {
            responses.add(response);
          }

          @Override
          public void onError(Throwable failure) {
            end.complete(Status.fromThrowable(failure));
          }

          @Override
          public void onCompleted() {
            end.complete(Status.OK);
          }
        };
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    var call = channel.newCall(method, options);
    if (type == MethodType.UNARY) {
      ClientCalls.asyncUnaryCall(call, request, observer);
    } else {
      StreamObserver<byte[]> requests = ClientCalls.asyncBidiStreamingCall(call, observer);
      requests.onNext(request);
      requests.onCompleted();
    }
    return new CallResult(end.join(), List.copyOf(responses));
  }

  /**
   * Sends the requests, and cancels the call at the first response. For streams that outlive a
   * half-close.
   */
  static Status awaitFirstResponse(Channel channel, String name, byte[]... requests) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    ClientCall<byte[], byte[]> call =
        channel.newCall(ByteCalls.method(name, MethodType.BIDI_STREAMING), options);
    CompletableFuture<Status> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] response) {
            outcome.complete(Status.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    for (byte[] request : requests) {
      call.sendMessage(request);
    }
    Status status = outcome.join();
    call.cancel("answered", null);
    return status;
  }
}
