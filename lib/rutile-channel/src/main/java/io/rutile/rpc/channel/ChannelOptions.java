package io.rutile.rpc.channel;

import io.netty.handler.ssl.SslContext;
import io.rutile.rpc.tls.TlsIdentity;
import org.jspecify.annotations.Nullable;

/**
 * Options for gRPC channels.
 *
 * @param keepAliveMillis the interval between HTTP/2 pings on a connection with calls in flight
 * @param keepAliveTimeoutMillis how long to wait for a ping's acknowledgement
 * @param windowBytes the HTTP/2 flow-control window of a connection and of each stream
 * @param maxMessageBytes the maximum size of an inbound message
 * @param ssl the TLS settings, or null for plaintext
 * @param gzip request compression, or null for none
 */
public record ChannelOptions(
    long keepAliveMillis,
    long keepAliveTimeoutMillis,
    int windowBytes,
    int maxMessageBytes,
    @Nullable SslContext ssl,
    @Nullable Gzip gzip) {
  /** Plaintext, with the keepalive of TiKV's own clients: a ping every 10 s, with a 3 s timeout. */
  public static final ChannelOptions DEFAULT =
      new ChannelOptions(10_000, 3_000, 8 << 20, Integer.MAX_VALUE, null, null);

  /** {@link #DEFAULT}, with TLS if an identity is given. */
  public static ChannelOptions of(@Nullable TlsIdentity tls) {
    return tls == null ? DEFAULT : DEFAULT.withTls(tls.clientContext());
  }

  public ChannelOptions withTls(SslContext context) {
    return new ChannelOptions(
        keepAliveMillis, keepAliveTimeoutMillis, windowBytes, maxMessageBytes, context, gzip);
  }

  public ChannelOptions withWindow(int bytes) {
    return new ChannelOptions(
        keepAliveMillis, keepAliveTimeoutMillis, bytes, maxMessageBytes, ssl, gzip);
  }

  public ChannelOptions withGzip(Gzip requestCompression) {
    return new ChannelOptions(
        keepAliveMillis,
        keepAliveTimeoutMillis,
        windowBytes,
        maxMessageBytes,
        ssl,
        requestCompression);
  }
}
