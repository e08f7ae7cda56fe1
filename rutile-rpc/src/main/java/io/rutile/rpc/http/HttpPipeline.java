package io.rutile.rpc.http;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.timeout.IdleStateHandler;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** What turns a connection's bytes into routed requests. Shared by all connections of a server. */
public final class HttpPipeline {
  private static final int IDLE_SECONDS = 300;

  private final Router router;
  private final Executor executor;
  private final int maxBodyBytes;

  /**
   * @param executor runs handlers, which may block
   * @param maxBodyBytes a larger request body is answered with status 413
   */
  public HttpPipeline(Router router, Executor executor, int maxBodyBytes) {
    this.router = router;
    this.executor = executor;
    this.maxBodyBytes = maxBodyBytes;
  }

  /**
   * New handlers for one connection, in the order of the pipeline.
   *
   * @param admitted false to answer all but open pages with status 403
   */
  public List<ChannelHandler> handlers(boolean admitted) {
    return List.of(
        new IdleStateHandler(0, 0, IDLE_SECONDS, TimeUnit.SECONDS),
        new HttpServerCodec(),
        new HttpObjectAggregator(maxBodyBytes),
        new HttpConnectionHandler(router, admitted, executor));
  }
}
