package io.rutile.rpc.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rutile.base.memory.MemoryQuota;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

class ConnectionBuffersTest {
  private final MemoryQuota pool = new MemoryQuota(1_200_000);
  private final ConnectionBuffers buffers = new ConnectionBuffers(pool);
  private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);

  @Test
  void aPartialTlsRecordKeepsOnlyItsOwnBytes() throws Exception {
    receive(tls(), "\26\3\3\20\0abc");
    assertThat(allocator.metric().usedHeapMemory()).isEqualTo(8);
    assertThat(pool.usedBytes()).isEqualTo(8);
  }

  @Test
  void countsAnUnfinishedHandshake() throws Exception {
    // One whole record of 16 KB, with the start of a longer ClientHello.
    receive(tls(), "\26\3\3\100\0\1\0\170\0" + "x".repeat(16_380));
    assertThat(pool.usedBytes()).isGreaterThan(64 << 10);
  }

  @Test
  void aPartialLineKeepsOnlyItsOwnBytes() {
    receive(http(), "GET / HTTP/1.1\r\nHos");
    assertThat(allocator.metric().usedHeapMemory()).isEqualTo(3);
    assertThat(pool.usedBytes()).isEqualTo(3);
  }

  @Test
  void countsAndLimitsParsedHeaders() {
    EmbeddedChannel channel = http();
    receive(channel, "GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(128));
    assertThat(pool.usedBytes()).isGreaterThan(40_000);
    assertThat(receive(channel, "a:b\r\n")).contains(" 400 ");
    assertThat(pool.usedBytes()).isZero();
  }

  @Test
  void onlyTheResponseToHeadHasNoBody() {
    EmbeddedChannel channel = http();
    assertThat(receive(channel, "HEAD / HTTP/1.1\r\n\r\n"))
        .endsWith("\r\n\r\n")
        .doesNotContain("xxx");
    assertThat(receive(channel, "GET / HTTP/1.1\r\n\r\n")).contains("xxx");
  }

  @Test
  void closesTheStalestClientFirstAndTheOldestPeerLast() {
    EmbeddedChannel peer = holding(true);
    EmbeddedChannel stalest = holding(false);
    for (int i = 0; i < 5; i++) {
      assertThat(stalest.isOpen()).isTrue();
      assertThat(holding(false).isOpen()).isTrue();
    }
    assertThat(stalest.isOpen()).isFalse();
    for (int i = 0; i < 10; i++) {
      assertThat(holding(true).isOpen()).isEqualTo(i < 5);
    }
    assertThat(peer.isOpen()).isTrue();
    assertThat(pool.usedBytes()).isEqualTo(600_000);
  }

  private EmbeddedChannel holding(boolean peer) {
    return connect(account -> {
      if (peer) {
        account.markPeer();
      }
      account.include(() -> 100_000);
      account.recount();
      return List.of();
    });
  }

  private EmbeddedChannel tls() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(false);
    return connect(account -> List.of(new CountedTlsHandler(engine, account)));
  }

  private EmbeddedChannel http() {
    Router router =
        new Router()
            .get(
                "/", _ -> HttpResponse.streamedJson(json -> json.writeString("x".repeat(400_000))));
    HttpPipeline pipeline = new HttpPipeline(router, Runnable::run, 1 << 20, null, null);
    return connect(account -> pipeline.handlers(null, account));
  }

  private EmbeddedChannel connect(
      Function<ConnectionBuffers.Account, List<ChannelHandler>> handlers) {
    EmbeddedChannel channel = new EmbeddedChannel();
    ConnectionBuffers.Account account = buffers.newAccount();
    account.attach(channel);
    handlers.apply(account).forEach(channel.pipeline()::addLast);
    return channel;
  }

  /** Delivers the text in a full-size read buffer, and returns the reply. */
  private String receive(EmbeddedChannel channel, String text) {
    channel.writeInbound(
        allocator.buffer(64 << 10).writeBytes(text.getBytes(StandardCharsets.US_ASCII)));
    channel.runPendingTasks();
    StringBuilder reply = new StringBuilder();
    for (ByteBuf sent = channel.readOutbound(); sent != null; sent = channel.readOutbound()) {
      reply.append(sent.toString(StandardCharsets.US_ASCII));
      sent.release();
    }
    return reply.toString();
  }
}
