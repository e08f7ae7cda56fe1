package io.rutile.rpc.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.timeout.IdleStateEvent;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of one connection sequentially, in arrival order. Reading pauses while a
 * request is being handled or the client is slow to read a response.
 *
 * <p>Owned by the connection's event loop. Access checks, the router, compression and streamed
 * bodies run elsewhere.
 */
final class HttpConnectionHandler extends SimpleChannelInboundHandler<HttpObject> {
  /** The time allowed to receive a request, and to send each megabyte of a response. */
  private static final long TRANSFER_TIMEOUT_SECONDS = 60;

  private static final int MAX_PIPELINED_REQUESTS = 128;

  /** The bytes charged to the quota for the parsed headers of a pipelined request. */
  private static final long PIPELINED_BYTES = 32 << 10;

  private final HttpBuffers buffers;
  private final int maxBodyBytes;

  private final Router router;
  private final HttpGuard guard;
  private final Executor executor;
  private final ArrayDeque<Exchange> waiting = new ArrayDeque<>();
  private boolean busy;
  private boolean isHeadRequest;

  /**
   * The request that is being received. Null between requests, and while the body of a rejected one
   * is discarded.
   */
  private @Nullable Exchange receiving;

  HttpConnectionHandler(
      Router router, HttpGuard guard, Executor executor, HttpBuffers buffers, int maxBodyBytes) {
    this.buffers = buffers;
    this.maxBodyBytes = maxBodyBytes;
    this.router = router;
    this.guard = guard;
    this.executor = executor;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, HttpObject message) {
    if (!ctx.channel().isActive()) {
      return;
    }
    if (message instanceof io.netty.handler.codec.http.HttpRequest head) {
      begin(ctx, head);
    }
    Exchange exchange = receiving;
    if (exchange == null) {
      return;
    }
    if (!message.decoderResult().isSuccess()) {
      exchange.keepAlive = false;
      reject(ctx, exchange, 400, "not a valid HTTP request");
    } else if (message instanceof HttpContent content) {
      append(ctx, exchange, content);
    } else if (HttpUtil.getContentLength(exchange.head, 0L) > maxBodyBytes) {
      exchange.keepAlive &= !HttpUtil.is100ContinueExpected(exchange.head);
      rejectOversized(ctx, exchange);
    } else if (HttpUtil.is100ContinueExpected(exchange.head)) {
      ctx.writeAndFlush(
          new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
  }

  boolean isServingHeadRequest() {
    return isHeadRequest;
  }

  private void begin(ChannelHandlerContext ctx, io.netty.handler.codec.http.HttpRequest head) {
    RequestBody body = new RequestBody(buffers.requests());
    if (busy && (waiting.size() >= MAX_PIPELINED_REQUESTS || !body.tryCharge(PIPELINED_BYTES))) {
      ctx.close();
    } else {
      receiving = new Exchange(head, body, closeAfter(ctx, TRANSFER_TIMEOUT_SECONDS));
    }
  }

  private void append(ChannelHandlerContext ctx, Exchange exchange, HttpContent chunk) {
    if (exchange.body.size() + chunk.content().readableBytes() > maxBodyBytes) {
      rejectOversized(ctx, exchange);
    } else if (!exchange.body.tryAppend(chunk.content())) {
      reject(ctx, exchange, 503, "too many large requests in flight; retry later");
    } else if (chunk instanceof LastHttpContent) {
      enqueue(ctx, exchange);
    }
  }

  private void rejectOversized(ChannelHandlerContext ctx, Exchange exchange) {
    reject(ctx, exchange, 413, "request body exceeds the limit of " + maxBodyBytes + " bytes");
  }

  private void reject(ChannelHandlerContext ctx, Exchange exchange, int status, String reason) {
    exchange.errorResponse = HttpResponse.text(status, reason);
    enqueue(ctx, exchange);
  }

  private void enqueue(ChannelHandlerContext ctx, Exchange exchange) {
    receiving = null;
    exchange.deadline.cancel(false);
    waiting.add(exchange);
    ctx.channel().config().setAutoRead(false);
    serveNext(ctx);
  }

  private static Future<?> closeAfter(ChannelHandlerContext ctx, long seconds) {
    Runnable close = ctx::close;
    return ctx.executor().schedule(close, seconds, TimeUnit.SECONDS);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (receiving != null) {
      receiving.deadline.cancel(false);
      receiving.body.release();
      receiving = null;
    }
    waiting.forEach(exchange -> exchange.body.release());
    waiting.clear();
    ctx.fireChannelInactive();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event instanceof IdleStateEvent && !busy) {
      ctx.close();
      return;
    }
    super.userEventTriggered(ctx, event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ctx.close();
  }

  private void serveNext(ChannelHandlerContext ctx) {
    if (busy) {
      return;
    }
    Exchange exchange = waiting.poll();
    if (exchange == null) {
      ctx.channel().config().setAutoRead(true);
      return;
    }
    busy = true;
    isHeadRequest = exchange.head.method().equals(HttpMethod.HEAD);
    executor.execute(() -> {
      HttpResponse response =
          exchange.errorResponse == null ? handleOrStream(ctx, exchange) : exchange.errorResponse;
      long bytes = response == null ? 0 : buffers.chargeFor(response);
      if (bytes == 0 || buffers.responses().tryAcquire(bytes)) {
        ctx.executor().execute(() -> finish(ctx, exchange, response, bytes));
      } else {
        ctx.executor().execute(() -> finish(ctx, exchange, HttpBuffers.RESPONSE_QUOTA_EXCEEDED, 0));
      }
    });
  }

  /** Sends the response. The next request waits until it has been written to the socket. */
  private void finish(
      ChannelHandlerContext ctx,
      Exchange exchange,
      @Nullable HttpResponse response,
      long chargedBytes) {
    exchange.body.release();
    boolean keepAlive = exchange.keepAlive;
    ChannelFuture written =
        response == null
            ? ctx.newSucceededFuture()
            : respond(ctx, response, keepAlive, isHeadRequest);
    Future<?> deadline = closeAfter(ctx, TRANSFER_TIMEOUT_SECONDS * (1 + (chargedBytes >> 20)));
    written.addListener(_ -> {
      deadline.cancel(false);
      buffers.responses().release(chargedBytes);
      if (keepAlive && written.isSuccess()) {
        busy = false;
        serveNext(ctx);
      } else {
        ctx.close();
      }
    });
  }

  /** The response to send, or null if it has been streamed. */
  private @Nullable HttpResponse handleOrStream(ChannelHandlerContext ctx, Exchange exchange) {
    HttpRequest request;
    try {
      request = toRequest(exchange.head, exchange.body.take());
    } catch (IllegalArgumentException e) {
      exchange.keepAlive = false;
      return HttpResponse.text(400, "not a valid URL: " + exchange.head.uri());
    }
    HttpResponse response = dispatch(request);
    HttpResponse.BodyWriter writer = response.writer();
    boolean chunked = exchange.head.protocolVersion().equals(HttpVersion.HTTP_1_1);
    return writer == null
        ? response
        : new StreamedBody(ctx, response, chunked, buffers.responses())
            .send(writer, request.path());
  }

  private HttpResponse dispatch(HttpRequest request) {
    HttpResponse errorResponse = guard.check(router, request);
    return errorResponse == null
        ? GzipResponses.encode(request, router.handle(request))
        : errorResponse;
  }

  private static ChannelFuture respond(
      ChannelHandlerContext ctx, HttpResponse response, boolean keepAlive, boolean head) {
    FullHttpResponse message =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(response.status()),
            head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(response.body()));
    response.headers().forEach((name, value) -> message.headers().set(name, value));
    message.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, response.body().length);
    HttpUtil.setKeepAlive(message, keepAlive);
    return ctx.writeAndFlush(message);
  }

  private HttpRequest toRequest(io.netty.handler.codec.http.HttpRequest message, byte[] body) {
    String target = PercentEncoding.normalize(message.uri());
    QueryStringDecoder url = new QueryStringDecoder(target);
    Map<String, String> headers = new HashMap<>();
    message
        .headers()
        .forEach(entry -> headers.put(entry.getKey().toLowerCase(Locale.ROOT), entry.getValue()));
    headers.put(HttpRequest.TARGET, target);
    guard.appendToCallerChain(headers);
    return new HttpRequest(
        message.method().name(), url.path(), Map.of(), url.parameters(), headers, body);
  }

  /** One request. The handler's thread owns it while it runs. */
  private static final class Exchange {
    final io.netty.handler.codec.http.HttpRequest head;
    final RequestBody body;
    final Future<?> deadline;
    boolean keepAlive;
    @Nullable HttpResponse errorResponse;

    Exchange(io.netty.handler.codec.http.HttpRequest head, RequestBody body, Future<?> deadline) {
      this.head = head;
      this.body = body;
      this.deadline = deadline;
      this.keepAlive = HttpUtil.isKeepAlive(head);
    }
  }
}
