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
 * Compresses outgoing messages: a channel's requests, or a server's responses to clients that
 * accept gzip ({@code server.grpc-compression-type} and {@code
 * server.grpc-min-message-size-to-compress}). Incoming messages are decompressed regardless.
 *
 * @param minMessageBytes the minimum size of a message to compress
 */
public record Gzip(int minMessageBytes) implements ClientInterceptor, ServerInterceptor {
  private static final String NAME = "gzip";

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options.withCompression(NAME))) {
      @Override
      public void sendMessage(Q message) {
        setMessageCompression(shouldCompress(message));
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
            setMessageCompression(shouldCompress(message));
            super.sendMessage(message);
          }
        },
        headers);
  }

  /** A non-protobuf message, such as a batch of responses, is assumed to be large. */
  private boolean shouldCompress(Object message) {
    return !(message instanceof MessageLite proto) || proto.getSerializedSize() >= minMessageBytes;
  }
}
