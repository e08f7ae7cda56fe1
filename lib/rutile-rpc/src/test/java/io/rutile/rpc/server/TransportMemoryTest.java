package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCalls;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.rpc.buffers.NetworkBuffers;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests slow, stalled, oversized and too many requests, with limits of 12 MB of buffers and 32
 * calls.
 */
@Timeout(60)
class TransportMemoryTest {
  private static final int MB = 1 << 20;
  private static final Duration STALL_TIMEOUT = Duration.ofMillis(600);
  private static final MethodDescriptor<byte[], byte[]> STREAM =
      EchoService.ECHO.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();

  private final ManualClock clock = new ManualClock(0);
  private final NetworkBuffers buffers = new NetworkBuffers(16 * MB, clock);
  private final Semaphore cancelled = new Semaphore(0);
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final OnePortServer server = serverBuilder((call, _) -> serve(call)).start();

  private OnePortServer.Builder serverBuilder(ServerCallHandler<byte[], byte[]> handler) {
    Duration longKeepalive = Duration.ofMinutes(10);
    return OnePortServer.builder()
        .config(
            new GrpcServerConfig(1024, 2 * MB, 64 * MB, longKeepalive, longKeepalive, "none", 0))
        .transportLimits(buffers, 32)
        .onEventLoop()
        .service(
            ServerServiceDefinition.builder("rutile.test.Echo").addMethod(STREAM, handler).build());
  }

  /**
   * Responds to the first request with one megabyte per request byte, and reads no further
   * requests.
   */
  private ServerCall.Listener<byte[]> serve(ServerCall<byte[], byte[]> call) {
    call.request(1);
    call.sendHeaders(new Metadata());
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        call.sendMessage(new byte[request.length * MB]);
      }

      @Override
      public void onCancel() {
        cancelled.release();
      }
    };
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    server.close();
    await().until(() -> buffers.usedBytes() == 0);
  }

  @Test
  void rejectsAResponseBeyondTheLimit() throws Exception {
    ManagedChannel greedy = connect();
    Call unread = new Call(greedy, 4);
    awaitMegabytes(4);
    assertThat(new Call(greedy, 9).status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    cancelled.acquire();

    Call other = new Call(connect(), 4);
    awaitMegabytes(8);
    unread.grpc.request(1);
    other.grpc.cancel("done", null);
    await().until(() -> buffers.usedBytes() == 0);
    assertThat(unread.status).isNotDone();
  }

  @Test
  void aLargeResponseDoesNotEndOtherCallsOfItsConnection() {
    ManagedChannel shared = connect();
    new Call(shared, 7);
    awaitMegabytes(7);
    Call other = new Call(shared, 1);
    awaitMegabytes(8);
    other.grpc.sendMessage(new byte[MB]);
    awaitMegabytes(9);
    assertThat(other.status).isNotDone();
  }

  @Test
  void stalledCallIsEvictedAndItsConnectionStaysUsable() throws Exception {
    ManagedChannel frozen = connect();
    Call stalled = stall(frozen, 5);

    Call healthy = new Call(connect(), 8);
    healthy.grpc.request(1);
    assertThat(healthy.responseBytes.take()).isEqualTo(8 * MB);
    stalled.grpc.request(1);
    assertThat(stalled.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    Call retry = new Call(frozen, 1);
    retry.grpc.request(1);
    assertThat(retry.responseBytes.take()).isEqualTo(MB);
  }

  @Test
  void callStalledMidMessageIsEvicted() throws Exception {
    try (FrameClient client = new FrameClient(server)) {
      int stream = client.startMessage(2 * MB);
      client.sendDataFrames(80, 0, stream, new byte[16 << 10]);
      client.ping();
      clock.advanceMillis(1000);

      Call healthy = new Call(connect(), 11);
      healthy.grpc.request(1);
      assertThat(healthy.responseBytes.take()).isEqualTo(11 * MB);
      assertThat(client.status(stream)).isEqualTo("8"); // RESOURCE_EXHAUSTED
    }
  }

  @Test
  void stalledReaderIsEvictedBeforeSlowReader() throws Exception {
    try (FrameClient slow = new FrameClient(server)) {
      int stream = slow.startMessage(5);
      slow.send(Http2FrameTypes.DATA, 0, stream, new byte[5]);
      awaitMegabytes(5);
      clock.advanceMillis(1000);
      Call stalled = stall(connect(), 4);
      slow.sendWindowUpdate(stream, 100); // This is too little to free a buffer.
      slow.ping();

      Call healthy = new Call(connect(), 4);
      healthy.grpc.request(1);
      assertThat(healthy.responseBytes.take()).isEqualTo(4 * MB);
      stalled.grpc.request(1);
      assertThat(stalled.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      awaitMegabytes(5);
    }
  }

  @Test
  void clientThatSendsButDoesNotReadIsCancelledAndFreesQuota() {
    MemoryQuota requests = new MemoryQuota(32 * MB);
    ServerCallHandler<byte[], byte[]> handler =
        (call, _) -> {
          UnsentResponses.ofCurrentCall(requests).charge(16 * MB);
          return echo(call);
        };
    try (OnePortServer echo =
        serverBuilder(handler).memoryQuota(requests).stallTimeout(STALL_TIMEOUT).start()) {
      Call unread = new Call(connect(echo), MB);
      await()
          .until(() -> {
            unread.grpc.sendMessage(new byte[1]);
            return cancelled.tryAcquire();
          });
      assertThat(requests.usedBytes()).isZero();
    }
  }

  @Test
  void stallTimeoutFreesBuffersOfUnreadCall() throws Exception {
    try (OnePortServer shortTimeoutServer =
        serverBuilder((call, _) -> serve(call)).stallTimeout(STALL_TIMEOUT).start()) {
      new Call(connect(shortTimeoutServer), 11);
      await().until(cancelled::tryAcquire);
      awaitMegabytes(0);

      Call healthy = new Call(connect(), 8);
      healthy.grpc.request(1);
      assertThat(healthy.responseBytes.take()).isEqualTo(8 * MB);
    }
  }

  @Test
  void theOldestOfTooManyUploadsFinishes() throws Exception {
    try (OnePortServer echo = serverBuilder((call, _) -> echo(call)).start()) {
      ManagedChannel busy = connect(echo);
      Call multiplexed = new Call(busy, 1);
      multiplexed.grpc.request(2);
      multiplexed.accepted.get(); // While the channel connects, calls can overtake each other.
      List<Call> uploads = Stream.generate(() -> new Call(busy, 3 * MB)).limit(12).toList();
      uploads.getFirst().grpc.request(1);
      assertThat(uploads.getFirst().responseBytes.take()).isEqualTo(3 * MB);
      // At most four of the other responses fit. Which ones depends on when each upload arrives.
      int evicted = 7;
      cancelled.acquire(evicted);
      uploads.forEach(upload -> upload.grpc.request(1));
      await()
          .untilAsserted(() ->
              assertThat(uploads)
                  .filteredOn(upload -> upload.status.isDone())
                  .hasSizeGreaterThanOrEqualTo(evicted)
                  .extracting(upload -> upload.status.join())
                  .containsOnly(Status.Code.RESOURCE_EXHAUSTED));

      multiplexed.grpc.sendMessage(new byte[2]);
      assertThat(List.of(multiplexed.responseBytes.take(), multiplexed.responseBytes.take()))
          .containsExactly(1, 2);
    }
  }

  @Test
  void aPeerIsServedWhenAllLimitsAreReached() throws Exception {
    MemoryQuota requests = new MemoryQuota(32 * MB);
    requests.charge(32 * MB);
    var builder =
        serverBuilder((call, _) -> echo(call)).transportLimits(buffers, 0).memoryQuota(requests);
    try (OnePortServer raft = builder.peerStream(STREAM).start()) {
      Call client = new Call(connect(), 11);
      awaitMegabytes(11);
      ManagedChannel peer = connect(raft);
      for (int i = 0; i <= ConnectionCalls.UNCOUNTED_CALLS; i++) {
        Call stream = new Call(peer, i == 0 ? 15 * MB : 1);
        stream.grpc.request(1);
        assertThat(stream.responseBytes.take()).isEqualTo(i == 0 ? 15 * MB : 1);
      }
      client.grpc.request(1);
      assertThat(client.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }
  }

  @Test
  void pausedStreamsAndResponsesShareTheLimit() throws Exception {
    ManagedChannel shared = connect();
    new Call(shared, 11);
    awaitMegabytes(11);
    Call paused = new Call(shared, 0);
    paused.grpc.request(1);
    for (int i = 0; i < 200; i++) {
      paused.grpc.sendMessage(new byte[10_000]);
    }
    assertThat(paused.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    awaitMegabytes(11);
  }

  @Test
  void smallQueuedRequestsCountAfterGrpcHasMergedThem() throws Exception {
    try (FrameClient client = new FrameClient(server)) {
      client.send(Http2FrameTypes.SETTINGS, 1, 0, new byte[0]); // Acknowledge the server's window.
      int stream = client.startMessage(0);
      client.sendDataFrames(2_000, 0, stream, new byte[500]);
      // This frame makes gRPC merge the earlier ones.
      client.send(Http2FrameTypes.DATA, 0, stream, new byte[5000]);
      await().untilAsserted(() -> assertThat(buffers.usedBytes()).isEqualTo(1_005_000));
    }
  }

  @Test
  void closesAConnectionThatSendsTooManyHeaders() throws Exception {
    try (FrameClient client = new FrameClient(server)) {
      client.binaryValues = 1_000;
      client.openStream();
      assertThat(client.socket.getInputStream().readAllBytes())
          .asString(StandardCharsets.ISO_8859_1)
          .contains("at most 128 headers");
    }
  }

  @Test
  void countsAFrameUntilItsLastByte() throws Exception {
    try (FrameClient client = new FrameClient(server)) {
      byte[] ping = ByteBuffer.allocate(17).putInt(8 << 8 | Http2FrameTypes.PING).array();
      client.socket.getOutputStream().write(ping, 0, 16);
      await().until(() -> buffers.usedBytes() > 0);
      client.socket.getOutputStream().write(ping, 16, 1);
      await().until(() -> buffers.usedBytes() == 0);
    }
  }

  @Test
  void freesTheResponseOfACallThatItsServiceNeverCloses() throws Exception {
    var service = EchoService.with((_, response) -> response.onNext(new byte[MB]));
    try (OnePortServer unary =
        OnePortServer.builder().transportLimits(buffers, 32).service(service).start()) {
      try (FrameClient client = new FrameClient(unary)) {
        client.send(Http2FrameTypes.DATA, 1, client.startMessage(0), new byte[0]);
        awaitMegabytes(1);
      }
      await().until(() -> buffers.usedBytes() == 0);
    }
  }

  @Test
  void oneConnectionMayUseOnlyHalfOfTheCallLimit() throws Exception {
    ManagedChannel greedy = connect();
    List<Call> open = new ArrayList<>();
    for (int i = 0; i < ConnectionCalls.UNCOUNTED_CALLS + 16; i++) {
      open.add(new Call(greedy, 0));
      open.getLast().accepted.get();
    }
    assertThat(new Call(greedy, 0).status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    new Call(connect(), 0).accepted.get();

    open.getLast().grpc.cancel("done", null);
    cancelled.acquire();
    new Call(greedy, 0).accepted.get();
  }

  @Test
  void aProxyCountsTheBuffersOfItsOutgoingCalls() throws Exception {
    NetworkBuffers proxied = new NetworkBuffers(16 * MB, clock);
    ManagedChannel target = connect();
    try (OnePortServer proxy =
        serverBuilder((call, headers) -> CallProxy.start(call, headers, target, MB))
            .transportLimits(proxied, 32)
            .start()) {
      Call unread = new Call(connect(proxy), 2);
      await()
          .until(
              () -> proxied.usedBytes() / MB == 3); // The proxy holds the response plus one window.
      unread.grpc.request(1);
      await().until(() -> proxied.usedBytes() == 0);

      unread.grpc.sendMessage(new byte[7 * MB]); // The target has stopped reading.
      await().until(() -> buffers.usedBytes() > MB && proxied.usedBytes() == 7 * MB);
      clock.advanceMillis(1000);
      Call other = new Call(connect(proxy), 6);
      other.grpc.request(1);
      assertThat(other.responseBytes.take()).isEqualTo(6 * MB);
      assertThat(unread.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      await().until(() -> proxied.usedBytes() == 0);
    }
  }

  @Test
  void aSmallForwardedRequestCountsUntilItsTargetTakesIt() throws Exception {
    try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ManagedChannel target =
          NettyChannelBuilder.forAddress("127.0.0.1", frozen.getLocalPort()).usePlaintext().build();
      channels.add(target);
      try (OnePortServer proxy =
          serverBuilder((call, headers) -> CallProxy.start(call, headers, target, MB / 4))
              .start()) {
        new Call(connect(proxy), 3000);
        try (Socket socket = frozen.accept()) {
          // SETTINGS with a window of zero.
          socket.getOutputStream().write(HexFormat.of().parseHex("000006040000000000000400000000"));
          await().until(() -> buffers.usedBytes() == 3000);
        }
      }
    }
  }

  @Test
  void aSenderCanStopWaitingForItsClient() throws Exception {
    CompletableFuture<ReadyStream<byte[]>> opened = new CompletableFuture<>();
    ServerServiceDefinition service =
        ServerServiceDefinition.builder("rutile.test.Echo")
            .addMethod(
                STREAM.toBuilder().setType(MethodDescriptor.MethodType.SERVER_STREAMING).build(),
                ServerCalls.asyncServerStreamingCall(
                    (_, responses) -> opened.complete(new ReadyStream<>(responses))))
            .build();
    try (OnePortServer sender = OnePortServer.builder().service(service).start()) {
      Call unread = new Call(connect(sender), 0);
      unread.grpc.halfClose();
      ReadyStream<byte[]> stream = opened.get();
      assertThat(stream.send(new byte[MB])).isTrue();
      assertThat(stream.awaitReady(Duration.ofMillis(1))).isFalse();

      unread.grpc.request(1);
      assertThat(stream.awaitReady(Duration.ofMinutes(1))).isTrue();
    }
  }

  @Test
  void unreadSmallResponsesShareTheLimit() {
    try (OnePortServer echo = serverBuilder((call, _) -> echo(call)).start()) {
      Call unread = new Call(connect(echo), 0);
      for (int i = 0; i < 500; i++) {
        unread.grpc.sendMessage(new byte[30_000]);
      }
      await().until(cancelled::tryAcquire);
      await().until(() -> buffers.usedBytes() == 0);
    }
  }

  @Test
  void tinyResponsesCountWithTheirOverheadUntilTheyAreRead() {
    try (OnePortServer echo = serverBuilder((call, _) -> echo(call)).start()) {
      Call slow = new Call(connect(echo), 70_000); // The first response fills the window.
      for (int i = 0; i < 1000; i++) {
        slow.grpc.sendMessage(new byte[1]);
      }
      await().until(() -> buffers.usedBytes() > MB);
      slow.grpc.request(Integer.MAX_VALUE);
      await().until(() -> buffers.usedBytes() == 0);
      assertThat(slow.status).isNotDone();
    }
  }

  /** Starts a call and leaves its response unread for a second. */
  private Call stall(ManagedChannel channel, int megabytes) throws Exception {
    long expectedMegabytes = buffers.usedBytes() / MB + megabytes;
    Call unread = new Call(channel, megabytes);
    // On a channel that is still connecting, later calls can overtake this one's request.
    await().until(() -> buffers.usedBytes() / MB >= expectedMegabytes);
    for (int i = 0; i < 2; i++) {
      new Call(channel, 0).accepted.get(); // A round trip lets the server send all that it can.
    }
    clock.advanceMillis(1000);
    return unread;
  }

  private void awaitMegabytes(int expectedMegabytes) {
    await().untilAsserted(() -> assertThat(buffers.usedBytes() / MB).isEqualTo(expectedMegabytes));
  }

  private ServerCall.Listener<byte[]> echo(ServerCall<byte[], byte[]> call) {
    call.request(Integer.MAX_VALUE);
    call.sendHeaders(new Metadata());
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        call.sendMessage(request);
      }

      @Override
      public void onCancel() {
        cancelled.release();
      }
    };
  }

  private ManagedChannel connect() {
    return connect(server);
  }

  private ManagedChannel connect(OnePortServer target) {
    channels.add(
        NettyChannelBuilder.forAddress("127.0.0.1", target.port())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .maxInboundMessageSize(16 * MB)
            .build());
    return channels.getLast();
  }

  private static final class Call extends ClientCall.Listener<byte[]> {
    final CompletableFuture<Metadata> accepted = new CompletableFuture<>();
    final CompletableFuture<Status.Code> status = new CompletableFuture<>();
    final BlockingQueue<Integer> responseBytes = new LinkedBlockingQueue<>();
    final ClientCall<byte[], byte[]> grpc;

    Call(ManagedChannel channel, int requestBytes) {
      grpc = channel.newCall(STREAM, CallOptions.DEFAULT);
      grpc.start(this, new Metadata());
      grpc.sendMessage(new byte[requestBytes]);
    }

    @Override
    public void onHeaders(Metadata headers) {
      accepted.complete(headers);
    }

    @Override
    public void onMessage(byte[] response) {
      responseBytes.add(response.length);
    }

    @Override
    public void onClose(Status closeStatus, Metadata trailers) {
      status.complete(closeStatus.getCode());
    }
  }
}
