package io.rutile.server.service;

import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import io.rutile.proto.kvrpcpb.Context;

/**
 * Recognizes batched requests from Rutile's Java client. All its versions understand {@code
 * undetermined_result}, but 0.3.0 does not retry the empty item that is sent to client-go instead.
 *
 * <p>The user agent alone is not enough, because an older store that forwards client-go's stream
 * also uses grpc-java. client-go sets an execution limit on every request, and the Java client
 * never does.
 *
 * @param grpcJava whether grpc-java opened the stream
 */
record JavaClients(boolean grpcJava) {
  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);
  private static final io.grpc.Context.Key<JavaClients> CURRENT =
      io.grpc.Context.keyWithDefault("java-clients", new JavaClients(false));

  /** Makes {@link #ofCurrentCall} available to the handler. */
  static <Q, R> ServerCallHandler<Q, R> detect(ServerCallHandler<Q, R> handler) {
    return (call, headers) -> {
      String agent = headers.get(USER_AGENT);
      JavaClients detected = new JavaClients(agent != null && agent.startsWith("grpc-java-"));
      return Contexts.interceptCall(
          io.grpc.Context.current().withValue(CURRENT, detected), call, headers, handler);
    };
  }

  static JavaClients ofCurrentCall() {
    return CURRENT.get();
  }

  boolean isSenderOf(Context request) {
    return grpcJava && request.getMaxExecutionDurationMs() == 0;
  }
}
