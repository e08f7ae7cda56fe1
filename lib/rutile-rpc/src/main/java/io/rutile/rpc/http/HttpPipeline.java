package io.rutile.rpc.http;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.timeout.IdleStateHandler;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.tls.TlsIdentity;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Creates the Netty handlers that turn a connection's bytes into routed requests. Shared by all
 * connections of a server.
 */
public final class HttpPipeline {
  private static final int IDLE_SECONDS = 300;

  private final HttpBuffers buffers;
  private final Router router;
  private final Executor executor;
  private final int maxBodyBytes;
  private final @Nullable TlsIdentity tls;
  private final @Nullable AccessControl access;

  /**
   * @param executor the executor for handlers, which may block
   * @param maxBodyBytes the maximum size of a request body; a larger one gets status 413
   * @param tls the server's identity, or null for plaintext
   * @param access the access control, which applies only with TLS
   */
  public HttpPipeline(
      Router router,
      Executor executor,
      int maxBodyBytes,
      @Nullable TlsIdentity tls,
      @Nullable AccessControl access) {
    this.router = router;
    this.executor = executor;
    this.maxBodyBytes = maxBodyBytes;
    this.buffers = HttpBuffers.forHeap(maxBodyBytes);
    this.tls = tls;
    this.access = access;
  }

  /** Creates one connection's handlers, in pipeline order. {@code session} is null without TLS. */
  public List<ChannelHandler> handlers(@Nullable SSLSession session) {
    var requests =
        new HttpConnectionHandler(
            router, HttpGuard.of(tls, session, access), executor, buffers, maxBodyBytes);
    var encoder =
        new HttpResponseEncoder() {
          @Override
          protected boolean isContentAlwaysEmpty(io.netty.handler.codec.http.HttpResponse head) {
            return requests.isServingHeadRequest() || super.isContentAlwaysEmpty(head);
          }
        };
    return List.of(
        new IdleStateHandler(0, 0, IDLE_SECONDS, TimeUnit.SECONDS),
        new HttpRequestDecoder(),
        encoder,
        requests);
  }
}
