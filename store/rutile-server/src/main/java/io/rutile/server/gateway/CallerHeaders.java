package io.rutile.server.gateway;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.tls.PeerNames;
import java.util.List;
import javax.net.ssl.SSLSession;

/**
 * Drops the headers that would let a caller impersonate another caller or choose a further hop.
 * Adds the names in the caller's certificate, so that each server applies its own rules to that
 * caller. Stateless.
 */
final class CallerHeaders implements ServerInterceptor {
  private static final List<Metadata.Key<String>> DROPPED =
      List.of(
          CallerChain.KEY,
          CallerChain.GATEWAY_CALLER,
          Metadata.Key.of("tikv-forwarded-host", Metadata.ASCII_STRING_MARSHALLER),
          Metadata.Key.of("pd-forwarded-host", Metadata.ASCII_STRING_MARSHALLER));

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    DROPPED.forEach(headers::discardAll);
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session != null) {
      String names = null;
      for (String name : PeerNames.allNames(session)) {
        names = CallerChain.append(names, name);
      }
      headers.put(CallerChain.GATEWAY_CALLER, names == null ? PeerNames.ANONYMOUS : names);
    }
    return next.startCall(call, headers);
  }
}
