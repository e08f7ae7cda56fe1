package io.rutile.rpc.channel;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Compresses what one side sends: the requests of a channel, or the answers of a server to those
 * who take them ({@code server.grpc-compression-type} and {@code
 * server.grpc-min-message-size-to-compress}). What comes in is understood either way.
 *
 * @param fromBytes smaller messages go as they are
 */
public record Gzip(int fromBytes) implements ClientInterceptor, ServerInterceptor {
  private static final String NAME = "gzip";

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options.withCompression(NAME))) {
      @Override
      public void sendMessage(Q message) {
        setMessageCompression(pays(message));
        super.sendMessage(message);
      }
    };
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    call.setCompression(NAME);
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            setMessageCompression(pays(message));
            super.sendMessage(message);
          }
        },
        headers);
  }

  /** Frames of many answers, which are no protobuf objects here, count as large. */
  private boolean pays(Object message) {
    return !(message instanceof MessageLite known) || known.getSerializedSize() >= fromBytes;
  }
}
