package io.rutile.rpc.server;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * Ends a call below gRPC, which can neither refuse a message before it is complete, nor close a
 * call while its service may be sending. Runs on the connection's event loop.
 */
final class CallRefusal {
  private CallRefusal() {}

  static void send(
      GrpcHttp2ConnectionHandler grpc,
      ChannelHandlerContext ctx,
      Http2Stream stream,
      Status.Code code,
      String why)
      throws Http2Exception {
    // Tells the service.
    grpc.decoder().frameListener().onRstStreamRead(ctx, stream.id(), Http2Error.CANCEL.code());
    // Trailers cannot overtake queued responses. Clients read this reset as RESOURCE_EXHAUSTED.
    Http2Error reset = Http2Error.ENHANCE_YOUR_CALM;
    if (!grpc.connection().remote().flowController().hasFlowControlled(stream)
        && stream.state().localSideOpen()) {
      Http2Headers trailers = new DefaultHttp2Headers();
      if (!stream.isHeadersSent()) {
        trailers.status("200").set("content-type", "application/grpc");
      }
      trailers.setInt("grpc-status", code.value()).set("grpc-message", why);
      var _ = grpc.encoder().writeHeaders(ctx, stream.id(), trailers, 0, true, ctx.newPromise());
      reset = Http2Error.NO_ERROR;
    }
    var _ = grpc.resetStream(ctx, stream.id(), reset.code(), ctx.newPromise());
    stream.close();
    grpc.flush(ctx);
  }
}
