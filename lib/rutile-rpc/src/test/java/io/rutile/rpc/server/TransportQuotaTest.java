package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCalls;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TransportQuotaTest {
  private static final int MB = 1 << 20;
  private static final MethodDescriptor<byte[], byte[]> STREAM =
      EchoService.ECHO.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();

  /** 12 MB of buffers and 32 calls. */
  private final TransportQuota quota = new TransportQuota(16 * MB, MB);

  private final Semaphore cancelled = new Semaphore(0);
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final OnePortServer server =
      OnePortServer.builder()
          .transportQuota(quota)
          .onEventLoop()
          .service(
              ServerServiceDefinition.builder("rutile.test.Echo")
                  .addMethod(STREAM, (call, _) -> serve(call))
                  .build())
          .start();

  /** Answers the first request with as many megabytes as it has bytes, and reads no more. */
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
  }

  @Test
  void refusesAResponseBeyondTheLimit() throws Exception {
    ManagedChannel greedy = connect();
    Call unread = new Call(greedy, 4);
    await().until(() -> quota.bufferedBytes() == 4 * MB);
    assertThat(new Call(greedy, 9).status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    cancelled.acquire();

    Call other = new Call(connect(), 4);
    await().until(() -> quota.bufferedBytes() == 8 * MB);
    unread.grpc.request(1);
    other.grpc.cancel("done", null);
    await().until(() -> quota.bufferedBytes() == 0);
    assertThat(unread.status).isNotDone();
  }

  @Test
  void aLargeResponseDoesNotEndOtherCallsOfItsConnection() {
    ManagedChannel shared = connect();
    new Call(shared, 7);
    await().until(() -> quota.bufferedBytes() == 7 * MB);
    Call other = new Call(shared, 1);
    await().until(() -> other.status.isDone() || quota.bufferedBytes() == 8 * MB);
    other.grpc.sendMessage(new byte[MB]);
    await().until(() -> other.status.isDone() || quota.bufferedBytes() >= 9 * MB);
    assertThat(other.status).isNotDone();
  }

  @Test
  void pausedStreamsAndResponsesShareTheLimit() throws Exception {
    new Call(connect(), 11);
    await().until(() -> quota.bufferedBytes() == 11 * MB);
    Call paused = new Call(connect(), 0);
    paused.grpc.request(1);
    for (int i = 0; i < 200; i++) {
      paused.grpc.sendMessage(new byte[10_000]);
    }
    assertThat(paused.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    await().until(() -> quota.bufferedBytes() == 11 * MB);
  }

  @Test
  void aSmallBacklogCountsAndHasALimitedMargin() throws Exception {
    Call paused = new Call(connect(), 0);
    paused.grpc.request(1);
    quota.newBufferAccount().add(12 * MB);
    paused.grpc.sendMessage(new byte[10_000]);
    paused.grpc.sendMessage(new byte[10_000]);
    await().until(() -> quota.bufferedBytes() >= 12 * MB + 20_000);
    assertThat(paused.status).isNotDone();

    quota.newBufferAccount().add(MB);
    paused.grpc.sendMessage(new byte[10_000]);
    assertThat(paused.status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void tinyQueuedRequestsCountWithTheirOverhead() throws Exception {
    Call paused = new Call(connect(), 0);
    paused.accepted.get();
    await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          paused.grpc.sendMessage(new byte[1]);
          return quota.bufferedBytes() > 20_000;
        });
    paused.grpc.cancel("done", null);
    await().until(() -> quota.bufferedBytes() == 0);
  }

  @Test
  void aConnectionGetsHalfOfTheCalls() throws Exception {
    ManagedChannel greedy = connect();
    List<Call> open = new ArrayList<>();
    for (int i = 0; i < TransportQuota.FREE_CALLS + 16; i++) {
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
  void aProxyCountsWhatItsOnwardCallsHold() throws Exception {
    TransportQuota proxied = new TransportQuota(16 * MB, MB);
    ManagedChannel target = connect();
    try (OnePortServer proxy =
        OnePortServer.builder()
            .transportQuota(proxied)
            .onEventLoop()
            .service(
                ServerServiceDefinition.builder("rutile.test.Echo")
                    .addMethod(
                        STREAM, (call, headers) -> CallProxy.start(call, headers, target, MB / 4))
                    .build())
            .start()) {
      Call unread = new Call(connect(proxy), 2);
      await()
          .until(() -> proxied.bufferedBytes() == 2 * MB + MB / 2 + CallProxy.FRAME_OBJECTS_BYTES);
      unread.grpc.request(1);
      await().until(() -> proxied.bufferedBytes() == 0);

      unread.grpc.sendMessage(new byte[7 * MB]); // the target reads no more
      await().until(() -> quota.bufferedBytes() > MB && proxied.bufferedBytes() == 8 * MB);
      assertThat(new Call(connect(proxy), 6).status.get())
          .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      unread.grpc.cancel("done", null);
      await().until(() -> proxied.bufferedBytes() == 0);
    }
  }

  @Test
  void aSmallForwardedRequestCountsUntilItsTargetTakesIt() throws Exception {
    try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ManagedChannel target =
          NettyChannelBuilder.forAddress("127.0.0.1", frozen.getLocalPort()).usePlaintext().build();
      channels.add(target);
      var service =
          ServerServiceDefinition.builder("rutile.test.Echo")
              .addMethod(STREAM, (call, headers) -> CallProxy.start(call, headers, target, MB / 4));
      try (OnePortServer proxy =
          OnePortServer.builder().transportQuota(quota).service(service.build()).start()) {
        new Call(connect(proxy), 3000);
        try (Socket socket = frozen.accept()) {
          // SETTINGS with a window of zero.
          socket.getOutputStream().write(HexFormat.of().parseHex("000006040000000000000400000000"));
          await().until(() -> quota.bufferedBytes() == 2 * 3000);
        }
      }
    }
  }

  @Test
  void aStreamBeyondTheLimitIsRefusedUntilAnotherEnds() throws Exception {
    try (OnePortServer limited = throttled().interceptor(new ResponseStreamLimit(1)).start()) {
      ManagedChannel channel = connect(limited);
      Call first = new Call(channel, 0);
      first.accepted.get();
      assertThat(new Call(channel, 0).status.get()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(first.status).isNotDone();

      first.grpc.cancel("done", null);
      new Call(channel, 0).accepted.get();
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
    try (OnePortServer echo = echoing()) {
      ManagedChannel stalled = connect(echo);
      new Call(connect(), 11);
      await().until(() -> quota.bufferedBytes() == 11 * MB);
      Call unread = new Call(stalled, 0);
      for (int i = 0; i < 100; i++) {
        unread.grpc.sendMessage(new byte[30_000]);
      }
      await().until(cancelled::tryAcquire);
      await().until(() -> quota.bufferedBytes() == 11 * MB);
    }
  }

  @Test
  void tinyResponsesCountWithTheirOverheadUntilTheyAreRead() {
    try (OnePortServer echo = echoing()) {
      Call slow = new Call(connect(echo), 70_000); // fills the window
      for (int i = 0; i < 1000; i++) {
        slow.grpc.sendMessage(new byte[1]);
      }
      await().until(() -> quota.bufferedBytes() > MB);
      slow.grpc.request(Integer.MAX_VALUE);
      await().until(() -> quota.bufferedBytes() == 0);
      assertThat(slow.status).isNotDone();
    }
  }

  @Test
  void clientsThatKeepUpAreRefusedLast() {
    quota.newBufferAccount().add(14 * MB);
    assertThat(quota.admitsSmall(1000, true)).isTrue();
    quota.addSmall(MB / 2);
    assertThat(quota.admitsSmall(1, true)).isFalse();
    assertThat(quota.admitsSmall(1000, false)).isTrue();
    quota.addSmall(MB / 2);
    assertThat(quota.admitsSmall(1000, false)).isFalse();
    assertThat(quota.admitsSmall(1, false)).isTrue();
  }

  @Test
  void throttlingNeedsBothUnsentResponsesAndAHalfFullQuota() {
    try (OnePortServer feeds = throttled().start()) {
      Call unread = new Call(connect(feeds), 2);
      new Call(connect(), 2);
      await().until(() -> quota.bufferedBytes() == 4 * MB);
      assertThat(quota.isThrottling()).isFalse();
      new Call(connect(), 5);
      await().until(quota::isThrottling);

      unread.grpc.request(1);
      await().until(() -> !quota.isThrottling());
    }
  }

  @Test
  void aThrottledStreamOutlastsTheStalledOneThatItWaitsFor() throws Exception {
    Duration ping = Duration.ofMillis(500);
    var config = new GrpcServerConfig(16, MB, 32 * MB, ping, ping, "none", 0);
    try (OnePortServer feeds = throttled().config(config).start()) {
      ManagedChannel channel = connect(feeds);
      Call stalled = new Call(channel, 7);
      await().until(() -> quota.bufferedBytes() == 7 * MB);
      Call waiting = new Call(channel, 10); // does not fit beside it
      await().until(() -> quota.bufferedBytes() == 10 * MB);
      waiting.grpc.cancel("done", null);
      stalled.grpc.request(1);
      assertThat(stalled.status.get()).isEqualTo(Status.Code.CANCELLED);
    }
  }

  private OnePortServer echoing() {
    return OnePortServer.builder()
        .transportQuota(quota)
        .onEventLoop()
        .service(
            ServerServiceDefinition.builder("rutile.test.Echo")
                .addMethod(STREAM, (call, _) -> echo(call))
                .build())
        .start();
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

  private OnePortServer.Builder throttled() {
    return OnePortServer.builder()
        .transportQuota(quota)
        .onEventLoop()
        .service(
            ServerServiceDefinition.builder("rutile.test.Echo")
                .addMethod(STREAM, (call, _) -> serveThrottled(call))
                .build());
  }

  private ServerCall.Listener<byte[]> serveThrottled(ServerCall<byte[], byte[]> call) {
    SendThrottle throttle = SendThrottle.ofCurrentCall();
    ServerCall.Listener<byte[]> service = serve(call);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        if (!throttle.defer(() -> onMessage(request))) {
          service.onMessage(request);
        }
      }
    };
  }

  private ManagedChannel connect() {
    return connect(server);
  }

  private ManagedChannel connect(OnePortServer to) {
    channels.add(
        NettyChannelBuilder.forAddress("127.0.0.1", to.port())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .maxInboundMessageSize(16 * MB)
            .build());
    return channels.getLast();
  }

  private static final class Call extends ClientCall.Listener<byte[]> {
    final CompletableFuture<Metadata> accepted = new CompletableFuture<>();
    final CompletableFuture<Status.Code> status = new CompletableFuture<>();
    final ClientCall<byte[], byte[]> grpc;

    Call(ManagedChannel channel, int responseMb) {
      grpc = channel.newCall(STREAM, CallOptions.DEFAULT);
      grpc.start(this, new Metadata());
      grpc.sendMessage(new byte[responseMb]);
    }

    @Override
    public void onHeaders(Metadata headers) {
      accepted.complete(headers);
    }

    @Override
    public void onClose(Status closed, Metadata trailers) {
      status.complete(closed.getCode());
    }
  }
}
