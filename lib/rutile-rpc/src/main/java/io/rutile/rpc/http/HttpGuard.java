package io.rutile.rpc.http;

import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.access.AccessDeniedException;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.tls.PeerNames;
import io.rutile.rpc.tls.TlsIdentity;
import java.util.Map;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Decides which requests of one connection reach the router.
 *
 * @param certificateAllowed whether the client's certificate passes {@code cert-allowed-cn}
 * @param name the name in that certificate; null without TLS
 * @param access null if the server has no access control
 */
record HttpGuard(
    boolean certificateAllowed, @Nullable String name, @Nullable AccessControl access) {
  private static final HttpResponse CERTIFICATE_NOT_ALLOWED =
      HttpResponse.text(403, "the client certificate is not allowed by this server");

  static HttpGuard of(
      @Nullable TlsIdentity tls, @Nullable SSLSession session, @Nullable AccessControl access) {
    if (tls == null) {
      return new HttpGuard(true, null, null);
    }
    boolean certificateAllowed =
        session != null && PeerNames.isAllowed(session, tls.files().allowedNames());
    return new HttpGuard(certificateAllowed, PeerNames.name(session), access);
  }

  /** Appends this client to the {@link CallerChain}. Without TLS there is no chain. */
  void appendToCallerChain(Map<String, String> headers) {
    String forwarded = headers.remove(CallerChain.HEADER);
    if (name != null) {
      headers.put(CallerChain.HEADER, CallerChain.append(forwarded, name));
    }
  }

  /** Returns the error response for a request that may not be served, or else null. */
  @Nullable HttpResponse check(Router router, HttpRequest request) {
    if (!certificateAllowed && !router.allowsAnyCertificate(request)) {
      return CERTIFICATE_NOT_ALLOWED;
    }
    String chain = request.header(CallerChain.HEADER);
    if (access == null || chain == null) {
      return null;
    }
    try {
      access
          .caller(CallerChain.parse(chain))
          .require(router.rightOf(request), request.method() + " " + request.path());
      return null;
    } catch (AccessDeniedException e) {
      return HttpResponse.text(e.httpStatus(), String.valueOf(e.getMessage()));
    }
  }
}
