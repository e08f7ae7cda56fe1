package io.rutile.rpc.server;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rutile.base.tls.AllowedNames;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.tls.PeerNames;
import javax.net.ssl.SSLSession;

/** Refuses calls from peers whose certificate has none of the allowed names. */
final class PeerNameInterceptor implements ServerInterceptor {
  private final AllowedNames allowedNames;

  PeerNameInterceptor(AllowedNames allowedNames) {
    this.allowedNames = allowedNames;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    String behindGateway = headers.get(CallerChain.GATEWAY_CALLER);
    if (session == null
        || !PeerNames.isAllowed(session, allowedNames)
        || (behindGateway != null
            && !PeerNames.isAllowed(CallerChain.parse(behindGateway), allowedNames))) {
      call.close(
          Status.PERMISSION_DENIED.withDescription(
              "the name in the client certificate is not allowed by this server"),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return next.startCall(call, headers);
  }
}
