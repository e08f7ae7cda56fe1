package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.http.ReadBuffers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PartialMessagesTest {
  private static final int MB = 1 << 20;
  private static final String OK = "0";
  private static final String RESOURCE_EXHAUSTED = "8";
  private static final String INTERNAL = "13";
  private static final String UNAVAILABLE = "14";

  private static final int PADDED = 8;

  private final Semaphore sent = new Semaphore(0);
  private final TransportQuota transport = new TransportQuota(256 * MB, 256 * MB);

  /** Leaves 48 MB for partial messages, 36 MB of them for new calls. */
  private static OnePortServer.Builder server() {
    return OnePortServer.builder()
        .memoryQuota(new MemoryQuota(64 * MB))
        .service(EchoService.echo());
  }

  @Test
  void refusesOnlyTheCallThatPassesItsConnectionsShare() throws Exception {
    try (OnePortServer server = server().start();
        FrameClient greedy = new FrameClient(server);
        FrameClient other = new FrameClient(server)) {
      for (int i = 0; i < 4; i++) {
        greedy.announce(4 * MB);
      }
      assertThat(greedy.status(greedy.announce(4 * MB))).isEqualTo(RESOURCE_EXHAUSTED);
      assertThat(greedy.echo(10)).isEqualTo(OK);
      assertThat(other.echo(30_000)).isEqualTo(OK);
      assertThat(server.receivingBytes()).isEqualTo(16 * MB);
    }
  }

  @Test
  void keepsRoomForSmallMessagesAndRecoversWhenClientsLeave() throws Exception {
    try (OnePortServer server = server().start();
        FrameClient late = new FrameClient(server)) {
      try (FrameClient first = new FrameClient(server);
          FrameClient second = new FrameClient(server)) {
        first.announce(18 * MB);
        second.announce(18 * MB);
        await(() -> server.receivingBytes() == 36 * MB);
        assertThat(late.echo(30_000)).isEqualTo(RESOURCE_EXHAUSTED);
        assertThat(late.echo(1_000)).isEqualTo(OK);
      }
      await(() -> server.receivingBytes() == 0);
      assertThat(late.echo(30_000)).isEqualTo(OK);
    }
  }

  @Test
  void neverRefusesPeerStreams() throws Exception {
    try (OnePortServer server = server().peerStream(EchoService.ECHO).start();
        FrameClient peer = new FrameClient(server)) {
      peer.announce(30 * MB);
      peer.announce(30 * MB);
      assertThat(peer.echo(30_000)).isEqualTo(OK);
      assertThat(server.receivingBytes()).isZero();
    }
  }

  @Test
  void endsACallWhoseClientStopsInTheMiddleOfAMessage() throws Exception {
    GrpcServerConfig config =
        ConfigRecords.with(
            GrpcServerConfig.defaults(),
            Map.of(
                "server.grpc-keepalive-time", Duration.ofSeconds(1),
                "server.grpc-keepalive-timeout", Duration.ofMillis(100)));
    try (OnePortServer server = server().config(config).start();
        FrameClient client = new FrameClient(server)) {
      assertThat(client.status(client.announce(MB))).isEqualTo(UNAVAILABLE);
      await(() -> server.receivingBytes() == 0);
    }
  }

  @Test
  void countsTheFramesOfAnIncompleteMessage() throws Exception {
    try (OnePortServer server = server().onEventLoop().transportQuota(transport).start();
        FrameClient client = new FrameClient(server)) {
      int stream = client.announce(901);
      client.repeat(900, 0, stream, new byte[1]);
      awaitBuffered(900_000, 2 * MB);
      client.send(Http2FrameTypes.DATA, 1, stream, new byte[1]);
      assertThat(client.status(stream)).isEqualTo(OK);
      awaitBuffered(0, 0);
    }
  }

  @Test
  void aSingleRequestCountsUntilItsHalfClose() throws Exception {
    try (OnePortServer server = server().start();
        FrameClient client = new FrameClient(server)) {
      int stream = client.announce(10_000);
      client.send(Http2FrameTypes.DATA, 0, stream, new byte[10_000]);
      assertThat(client.echo(10)).isEqualTo(OK);
      assertThat(server.receivingBytes()).isEqualTo(10_000);

      client.send(Http2FrameTypes.DATA, 1, stream, new byte[0]);
      assertThat(client.status(stream)).isEqualTo(OK);
      assertThat(server.receivingBytes()).isZero();
    }
  }

  @Test
  void refusesASecondRequestAtItsFirstByte() throws Exception {
    try (OnePortServer server = server().start();
        FrameClient client = new FrameClient(server)) {
      int stream = client.announce(10);
      client.send(Http2FrameTypes.DATA, 0, stream, new byte[11]);
      assertThat(client.status(stream)).isEqualTo(INTERNAL);
      await(() -> server.receivingBytes() == 0);
    }
  }

  @Test
  void largeHeadersCountAsSeveralCalls() throws Exception {
    TransportQuota fourCalls = new TransportQuota(256 * MB, 128 << 10);
    try (OnePortServer server = server().transportQuota(fourCalls).start();
        FrameClient client = new FrameClient(server)) {
      client.authority = "a".repeat(7_000);
      assertThat(client.echo(10)).isEqualTo(OK);
      assertThat(client.echo(10)).isEqualTo(OK);
      client.announce(10);
      assertThat(client.status(client.announce(10))).isEqualTo(RESOURCE_EXHAUSTED);
    }
  }

  @Test
  void countsAFrameUntilItsLastByte() throws Exception {
    try (OnePortServer server = server().transportQuota(transport).start();
        FrameClient client = new FrameClient(server)) {
      byte[] ping = ByteBuffer.allocate(17).putInt(8 << 8 | Http2FrameTypes.PING).array();
      client.socket.getOutputStream().write(ping, 0, 16);
      awaitBuffered(16, 64 << 10);
      client.socket.getOutputStream().write(ping, 16, 1);
      awaitBuffered(0, 0);
    }
  }

  @Test
  void closesAConnectionWhoseUnfinishedHeadersDoNotFit() throws Exception {
    TransportQuota tiny = new TransportQuota(100_000, 256 * MB);
    try (OnePortServer server = server().transportQuota(tiny).start();
        FrameClient client = new FrameClient(server)) {
      client.socket.setSoTimeout(10_000); // before the keepalive would close it
      client.send(Http2FrameTypes.HEADERS, 0, 1, new byte[100]);
      client.socket.getInputStream().readAllBytes();
      await(() -> tiny.bufferedBytes() == 0);
    }
  }

  @Test
  void closesAConnectionThatSendsTooManyHeaders() throws Exception {
    try (OnePortServer server = server().start();
        FrameClient client = new FrameClient(server)) {
      client.binaryValues = 1_000;
      client.open();
      assertThat(client.socket.getInputStream().readAllBytes())
          .asString(StandardCharsets.ISO_8859_1)
          .contains("at most 128 headers");
    }
  }

  @Test
  void readsThatEndWithinFramesDoNotGrowTheBuffer() {
    ByteBuf rest = Unpooled.buffer().writeInt(0);
    for (int i = 0; i < 20; i++) {
      ByteBuf read = Unpooled.buffer().writeZero(60_000).writeInt(i + 1);
      rest = ReadBuffers.cumulate(UnpooledByteBufAllocator.DEFAULT, rest, read);
      assertThat(rest.readInt()).isEqualTo(i);
      assertThat(rest.skipBytes(60_000).capacity()).isLessThan(128 << 10);
      assertThat(read.refCnt()).isZero();
    }
    assertThat(rest.release()).isTrue();
  }

  @Test
  void headersOnAClosedStreamDoNotEnlargeThoseOfLaterCalls() throws Exception {
    AtomicReference<Metadata> kept = new AtomicReference<>();
    ServerInterceptor keeping =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            kept.set(headers);
            return next.startCall(call, headers);
          }
        };
    try (OnePortServer server = server().interceptor(keeping).start();
        FrameClient client = new FrameClient(server)) {
      assertThat(client.echo(10)).isEqualTo(OK);
      client.lastStream -= 2;
      client.binaryValues = 10_000;
      client.open();
      client.binaryValues = 1;
      assertThat(client.echo(10)).isEqualTo(OK);
      assertThat(kept.get())
          .extracting("namesAndValues", InstanceOfAssertFactories.ARRAY)
          .hasSizeLessThan(32);
    }
  }

  @Test
  void boundsTheHeaderTableAndItsChanges() throws Exception {
    byte[] offer = ByteBuffer.allocate(6).putShort((short) 1).putInt(MB).array();
    try (OnePortServer server = server().start();
        FrameClient client = new FrameClient(server)) {
      client.decoder.maxHeaderTableSize(MB);
      client.send(Http2FrameTypes.SETTINGS, 0, 0, offer);
      assertThat(client.echo(10)).isEqualTo(OK);
      assertThat(client.decoder.maxHeaderTableSize()).isEqualTo(4096);
      for (int i = 0; i < 100; i++) {
        client.send(Http2FrameTypes.SETTINGS, 0, 0, offer);
      }
      assertThat(client.socket.getInputStream().readAllBytes())
          .asString(StandardCharsets.ISO_8859_1)
          .contains("too many changes");
    }
  }

  @Test
  void aFloodDoesNotCloseTheConnectionOfAPeer() throws Exception {
    TransportQuota small = new TransportQuota(3 * MB, 256 * MB);
    var builder = server().transportQuota(small).peerStream(EchoService.ECHO);
    try (OnePortServer server = builder.direct(EchoService.ECHO).start();
        FrameClient peer = new FrameClient(server);
        FrameClient flood = new FrameClient(server)) {
      assertThat(peer.echo(10)).isEqualTo(OK);
      small.addSmall(3 * MB); // leaves room for one header block
      peer.send(Http2FrameTypes.HEADERS, 0, 1, new byte[0]);
      await(() -> small.bufferedBytes() > 3 * MB + 100_000);
      flood.socket.setSoTimeout(5_000);
      flood.send(Http2FrameTypes.PUSH_PROMISE, 0, 1, new byte[100]);
      flood.socket.getInputStream().readAllBytes();
      small.addSmall(-3 * MB);
      peer.send(Http2FrameTypes.CONTINUATION, 4, 1, new byte[0]);
      assertThat(peer.echo(10)).isEqualTo(OK);
    }
  }

  @Test
  void countsRepliesToControlFramesUntilTheyAreRead() throws Exception {
    try (OnePortServer server = sending(MethodType.BIDI_STREAMING, 32 * MB, "none");
        FrameClient client = new FrameClient(server)) {
      client.widenWindow(client.announce(0), 32 * MB);
      awaitBuffered(32 * MB + 30_000, 33 * MB);
      for (int i = 0; i < 8_000; i++) {
        client.send(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
      }
      awaitBuffered(37 * MB, 48 * MB);
      client.socket.getInputStream().skipNBytes(32 * MB);
      awaitBuffered(0, MB);
    }
  }

  @Test
  void capsTheOverheadOfABacklog() throws Exception {
    assertThat(backlogOf(10_000, 0, new byte[5])).isBetween(1_000_000L, 1_300_000L);
  }

  @Test
  void paddingDoesNotHideFrames() throws Exception {
    byte[] frame = new byte[1 + 5 + 100];
    frame[0] = 100;
    assertThat(backlogOf(500, PADDED, frame)).isGreaterThan(500_000);
  }

  @Test
  void dropsEmptyFrames() throws Exception {
    assertThat(backlogOf(500, 0, new byte[0])).isLessThan(10_000);
  }

  @Test
  void freesTheResponseOfACallThatItsServiceNeverCloses() throws Exception {
    var allocated = UnpooledByteBufAllocator.DEFAULT.metric();
    long held;
    try (OnePortServer server = sending(MethodType.UNARY, 1_000_000, "none")) {
      try (FrameClient client = new FrameClient(server)) {
        client.announce(0);
        sent.acquire();
        held = allocated.usedDirectMemory();
      }
      Awaitility.await().until(() -> allocated.usedDirectMemory() < held - MB / 2);
    }
  }

  @Test
  void countsTheBuffersOfCompressedResponses() throws Exception {
    for (int bytes : new int[] {29_000, 530_000}) {
      try (OnePortServer server = sending(MethodType.UNARY, bytes, "gzip");
          FrameClient client = new FrameClient(server)) {
        client.announce(0);
        awaitBuffered(bytes * 19L / 10, bytes * 3L);
      }
    }
  }

  @Test
  void countsTheLastBufferOfALargeResponse() throws Exception {
    // The window takes all but 5 KB, so the stream is ready again.
    try (OnePortServer server = sending(MethodType.BIDI_STREAMING, MB + 5000, "none");
        FrameClient client = new FrameClient(server)) {
      client.widenWindow(client.announce(0), MB - 65_000);
      client.socket.getInputStream().skipNBytes(MB);
      client.send(Http2FrameTypes.PING, 0, 0, new byte[8]); // recounts the socket
      awaitBuffered(30_000, 50_000);
    }
  }

  @Test
  void countsTheQueueOfAFullSocket() throws Exception {
    try (OnePortServer server = sending(MethodType.BIDI_STREAMING, 32 * MB, "none")) {
      try (FrameClient client = new FrameClient(server)) {
        client.widenWindow(client.announce(0), 32 * MB);
        awaitBuffered(32 * MB + 30_000, 33 * MB);
      }
      awaitBuffered(0, 0);
    }
  }

  private long backlogOf(int frames, int flags, byte[] payload) throws Exception {
    try (OnePortServer server = sending(MethodType.BIDI_STREAMING, 0, "none");
        FrameClient client = new FrameClient(server)) {
      client.repeat(frames, flags, client.announce(0), payload);
      client.announce(1);
      await(() -> server.receivingBytes() == 1); // all earlier frames have been read
      return transport.bufferedBytes();
    }
  }

  /** Its calls send one incompressible response, read nothing and never close. */
  private OnePortServer sending(MethodType type, int bytes, String compression) {
    byte[] response = new byte[bytes];
    new Random(1).nextBytes(response);
    Duration ping = Duration.ofMinutes(1);
    return OnePortServer.builder()
        .config(new GrpcServerConfig(16, MB, 64 * MB, ping, ping, compression, 0))
        .transportQuota(transport)
        .service(
            ServerServiceDefinition.builder("rutile.test.Echo")
                .addMethod(
                    EchoService.ECHO.toBuilder().setType(type).build(),
                    (call, _) -> {
                      call.sendHeaders(new Metadata());
                      call.sendMessage(response);
                      sent.release();
                      return new ServerCall.Listener<byte[]>() {};
                    })
                .build())
        .start();
  }

  private void awaitBuffered(long min, long max) {
    Awaitility.await()
        .untilAsserted(() -> assertThat(transport.bufferedBytes()).isBetween(min, max));
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertThat(Thread.currentThread().isInterrupted()).isFalse();
      Thread.yield();
    }
  }
}
