package io.rutile.rpc.server;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.netty.channel.ChannelHandler;
import io.netty.util.AsciiString;
import io.rutile.rpc.http.ConnectionBuffers;
import io.rutile.rpc.http.ConnectionLimit;
import io.rutile.rpc.http.HttpPipeline;
import io.rutile.rpc.tls.TlsIdentity;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Gives every connection a {@link ProtocolSniffer}. It implements an interface that gRPC calls
 * internal: the version of gRPC is pinned, and {@code OnePortServerTest} fails when it changes.
 */
final class OnePortNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
  private final HttpPipeline http;
  private final @Nullable TlsIdentity tls;
  private final ConnectionLimit limit;
  private final ConnectionBuffers buffers;
  private final BiFunction<
          GrpcHttp2ConnectionHandler, ConnectionBuffers.Account, List<ChannelHandler>>
      grpcHandlers;

  /**
   * @param grpcHandlers what a gRPC connection gets in front of gRPC's own handler
   */
  OnePortNegotiator(
      HttpPipeline http,
      @Nullable TlsIdentity tls,
      ConnectionLimit limit,
      ConnectionBuffers buffers,
      BiFunction<GrpcHttp2ConnectionHandler, ConnectionBuffers.Account, List<ChannelHandler>>
          grpcHandlers) {
    this.grpcHandlers = grpcHandlers;
    this.http = http;
    this.tls = tls;
    this.limit = limit;
    this.buffers = buffers;
  }

  @Override
  public AsciiString scheme() {
    return AsciiString.of(tls == null ? "http" : "https");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    ConnectionBuffers.Account account = buffers.newAccount();
    return new ProtocolSniffer(grpc, grpcHandlers.apply(grpc, account), http, tls, limit, account);
  }

  @Override
  public void close() {}
}
