package io.rutile.rpc.channel;

import io.netty.handler.ssl.SslContext;
import io.rutile.rpc.tls.TlsIdentity;
import org.jspecify.annotations.Nullable;

/**
 * How channels are made.
 *
 * @param keepAliveMillis interval of HTTP/2 pings on a connection with calls under way
 * @param keepAliveTimeoutMillis how long an unanswered ping is waited for
 * @param windowBytes HTTP/2 flow-control window of a connection and of each stream
 * @param maxMessageBytes largest message that is accepted
 * @param ssl TLS settings, null for plain text
 * @param gzip compression of requests, null for none
 */
public record ChannelOptions(
    long keepAliveMillis,
    long keepAliveTimeoutMillis,
    int windowBytes,
    int maxMessageBytes,
    @Nullable SslContext ssl,
    @Nullable Gzip gzip) {
  /** Plain text with the settings of TiKV's own clients: ping each 10 s, wait 3 s. */
  public static final ChannelOptions DEFAULT =
      new ChannelOptions(10_000, 3_000, 8 << 20, Integer.MAX_VALUE, null, null);

  /** {@link #DEFAULT}, with TLS if there is something to show. */
  public static ChannelOptions of(@Nullable TlsIdentity tls) {
    return tls == null ? DEFAULT : DEFAULT.withTls(tls.clientContext());
  }

  /** The same with TLS. */
  public ChannelOptions withTls(SslContext context) {
    return new ChannelOptions(
        keepAliveMillis, keepAliveTimeoutMillis, windowBytes, maxMessageBytes, context, gzip);
  }

  /** The same with another flow-control window. */
  public ChannelOptions withWindow(int bytes) {
    return new ChannelOptions(
        keepAliveMillis, keepAliveTimeoutMillis, bytes, maxMessageBytes, ssl, gzip);
  }

  /** The same with compressed requests. */
  public ChannelOptions withGzip(Gzip requests) {
    return new ChannelOptions(
        keepAliveMillis, keepAliveTimeoutMillis, windowBytes, maxMessageBytes, ssl, requests);
  }
}
