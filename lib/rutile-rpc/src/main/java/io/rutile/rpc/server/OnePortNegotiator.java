package io.rutile.rpc.server;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.netty.channel.ChannelHandler;
import io.netty.util.AsciiString;
import io.rutile.rpc.buffers.NetworkBuffers;
import io.rutile.rpc.http.ConnectionLimit;
import io.rutile.rpc.http.HttpPipeline;
import io.rutile.rpc.http.TlsHandshakes;
import io.rutile.rpc.tls.TlsIdentity;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives every connection a {@link ProtocolSniffer}. It implements an internal interface of gRPC, so
 * gRPC's version is pinned, and {@code DirectSenderTest} fails when it changes.
 *
 * @param beforeGrpc the handlers to install in front of gRPC's own, nearest first
 */
record OnePortNegotiator(
    HttpPipeline http,
    @Nullable TlsIdentity tls,
    TlsHandshakes handshakes,
    ConnectionLimit limit,
    NetworkBuffers buffers,
    ConnectionCalls.Limits calls,
    Function<GrpcHttp2ConnectionHandler, List<ChannelHandler>> beforeGrpc)
    implements InternalProtocolNegotiator.ProtocolNegotiator {
  @Override
  public AsciiString scheme() {
    return AsciiString.of(tls == null ? "http" : "https");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ProtocolSniffer(grpc, this);
  }

  @Override
  public void close() {}
}
