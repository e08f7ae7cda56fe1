package io.rutile.rpc.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import io.rutile.base.memory.MemoryQuota;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HttpBuffersTest {
  private static final String LARGE = "x".repeat(400_000);
  private static final String POST =
      "POST /small HTTP/1.1\r\nContent-Length: 400001\r\n\r\n" + LARGE;

  private final HttpBuffers buffers =
      new HttpBuffers(new MemoryQuota(1_000_000), new MemoryQuota(1_000_000));
  private final Router router =
      new Router(new BodyQuota(8 << 20))
          .post("/small", _ -> HttpResponse.empty(200))
          .get("/large", _ -> HttpResponse.text(200, LARGE))
          .get("/stream", _ -> HttpResponse.streamedJson(json -> json.writeString(LARGE)));

  @Test
  void unfinishedBodiesHoldTheQuotaUntilTheirClientsTimeOut() {
    var stalled = List.of(send(POST, true), send(POST, true));
    assertThat(status(POST + "x")).isEqualTo(503);
    assertThat(status("POST /small HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}")).isEqualTo(200);
    stalled.forEach(HttpBuffersTest::timeOut);
    assertThat(status(POST + "x")).isEqualTo(200);
    assertThat(buffers.requests().usedBytes()).isZero();
  }

  @Test
  void aClientThatDoesNotReadHoldsOneResponse() {
    String get = "GET /large HTTP/1.1\r\n\r\n";
    EmbeddedChannel first = send(get.repeat(10), false);
    assertThat(buffers.responses().usedBytes()).isEqualTo(LARGE.length());
    EmbeddedChannel second = send(get, false);
    assertThat(status(get)).isEqualTo(503);
    assertThat(status("GET /stream HTTP/1.1\r\n\r\n")).isEqualTo(503);
    List.of(first, second).forEach(HttpBuffersTest::timeOut);
    assertThat(status("GET /stream HTTP/1.1\r\n\r\n")).isEqualTo(200);
    assertThat(buffers.responses().usedBytes()).isZero();
    assertThat(buffers.requests().usedBytes()).isZero();
  }

  @Test
  void expectContinueIsRejectedIfContentLengthIsTooLarge() {
    String head = "POST /small HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: ";
    assertThat(status(head + "10\r\n\r\n")).isEqualTo(100);
    assertThat(status(head + "10000000\r\n\r\n")).isEqualTo(413);
  }

  @Test
  void bodyOfTinyJsonObjectsIsChargedAtParsedSize() {
    assertThat(status(POST.replace("xxxx", "{}, ") + "x")).isEqualTo(413);
  }

  @Test
  void onlyTheResponseToHeadHasNoBody() {
    var pipeline = new HttpPipeline(router, Runnable::run, 1 << 20, null, null);
    var channel = new EmbeddedChannel(pipeline.handlers(null).toArray(ChannelHandler[]::new));
    assertThat(reply(channel, "HEAD /stream HTTP/1.1\r\n\r\n"))
        .endsWith("\r\n\r\n")
        .doesNotContain("xxx");
    assertThat(reply(channel, "GET /stream HTTP/1.1\r\n\r\n")).contains("xxx");
    assertThat(reply(channel, "GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(3000))).contains(" 400 ");
  }

  private static String reply(EmbeddedChannel channel, String request) {
    channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
    channel.runPendingTasks();
    StringBuilder reply = new StringBuilder();
    for (ByteBuf sent = channel.readOutbound(); sent != null; sent = channel.readOutbound()) {
      reply.append(sent.toString(StandardCharsets.US_ASCII));
      sent.release();
    }
    return reply.toString();
  }

  private static void timeOut(EmbeddedChannel channel) {
    channel.advanceTimeBy(61, TimeUnit.SECONDS);
    channel.runPendingTasks();
    channel.runPendingTasks();
    assertThat(channel.isActive()).isFalse();
  }

  private int status(String request) {
    EmbeddedChannel channel = send(request, true);
    String code = channel.<ByteBuf>readOutbound().toString(9, 3, StandardCharsets.US_ASCII);
    channel.finishAndReleaseAll();
    return Integer.parseInt(code);
  }

  private EmbeddedChannel send(String request, boolean clientReads) {
    var socket =
        new ChannelOutboundHandlerAdapter() {
          @Override
          public void flush(ChannelHandlerContext ctx) {
            if (clientReads) {
              ctx.flush();
            }
          }
        };
    var channel =
        new EmbeddedChannel(
            socket,
            new HttpServerCodec(),
            new HttpConnectionHandler(
                router, HttpGuard.of(null, null, null), Runnable::run, buffers, 1 << 20));
    channel.writeInbound(Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII));
    channel.runPendingTasks();
    return channel;
  }
}
