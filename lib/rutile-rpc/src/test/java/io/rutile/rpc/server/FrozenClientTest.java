package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ClientCalls;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.rutile.base.clock.Clock;
import io.rutile.rpc.buffers.NetworkBuffers;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.rpc.netty.EventLoops;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests clients, and targets of forwarded calls, that keep their connections open but stop using
 * them.
 */
@Timeout(60)
class FrozenClientTest {
  private static final int MB = 1 << 20;
  private static final Duration NEVER = Duration.ofMinutes(10);

  private final NetworkBuffers buffers = new NetworkBuffers(256 * MB, Clock.system());
  private final Semaphore started = new Semaphore(0);
  private final Semaphore cancelled = new Semaphore(0);
  private final long largeBytesBefore = largeBytes();

  @Test
  void anExpiredCallFreesItsResponse() throws Exception {
    try (OnePortServer server = serverBuilder(32 * MB, NEVER).start();
        FrameClient client = new FrameClient(server)) {
      client.timeout = "2S";
      call(client);
      cancelled.acquire();
      Awaitility.await().until(() -> largeBytes() < largeBytesBefore + MB / 2);
    }
  }

  @Test
  void keepaliveClosesAConnectionWhoseSocketIsFull() throws Exception {
    try (OnePortServer server = serverBuilder(32 * MB, Duration.ofSeconds(1)).start();
        FrameClient client = new FrameClient(server)) {
      call(client);
      cancelled.acquire();
      Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> buffers.usedBytes() == 0);
    }
  }

  @Test
  void anIdleCallOutlivesANewerConnectionWithoutCalls() throws Exception {
    try (OnePortServer server = serverBuilder(0, NEVER).maxConnections(2).start();
        FrameClient idle = new FrameClient(server)) {
      call(idle);
      try (FrameClient leaked = new FrameClient(server)) {
        assertThat(leaked.socket.getInputStream().read()).isNotNegative();

        try (FrameClient late = new FrameClient(server)) {
          call(late);
          leaked
              .socket
              .getInputStream()
              .readAllBytes(); // Blocks until the server closes the connection.
          assertThat(cancelled.availablePermits()).isZero();
        }
      }
    }
  }

  @Test
  void leakedStreamsAreEvictedBeforeAnIdleClient() throws Exception {
    try (OnePortServer server = serverBuilder(0, NEVER).maxConnections(3).start();
        FrameClient healthy = new FrameClient(server);
        FrameClient first = new FrameClient(server);
        FrameClient second = new FrameClient(server)) {
      assertThat(healthy.socket.getInputStream().read()).isNotNegative();
      call(first);
      call(second);
      try (FrameClient late = new FrameClient(server)) {
        call(late);
        cancelled.acquire();
        call(healthy);
      }
    }
  }

  @Test
  void aCancelledCallToAFrozenServerFreesItsRequest() throws Exception {
    DirectMemory.markServerProcess();
    var longKeepalive = new ChannelOptions(NEVER.toMillis(), NEVER.toMillis(), MB, MB, null, null);
    try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        EventLoops loops = EventLoops.create("test", 1);
        ChannelPool pool = new ChannelPool(longKeepalive, loops)) {
      var call =
          pool.channel("127.0.0.1:" + frozen.getLocalPort())
              .newCall(EchoService.ECHO, CallOptions.DEFAULT);
      var response = ClientCalls.futureUnaryCall(call, new byte[32 * MB]);
      try (Socket socket = frozen.accept()) {
        // SETTINGS and WINDOW_UPDATE, which open both windows to 64 MB.
        socket
            .getOutputStream()
            .write(
                HexFormat.of()
                    .parseHex("000006040000000000000404000000" + "00000408000000000004000000"));
        socket.getInputStream().skipNBytes(MB);
        Awaitility.await().until(() -> largeBytes() > largeBytesBefore + 16 * MB);
        response.cancel(true);
        Awaitility.await().until(() -> largeBytes() < largeBytesBefore + 4 * MB);
      }
    }
  }

  @Test
  void existingStreamsSurviveAConnectionLeak() throws Exception {
    List<FrameClient> clients = new ArrayList<>();
    try (OnePortServer server = serverBuilder(0, NEVER).maxConnections(400).start()) {
      for (int i = 0; i < 420; i++) {
        clients.add(new FrameClient(server));
        assertThat(clients.getLast().socket.getInputStream().read()).isNotNegative();
        if (i < 20) {
          call(clients.getLast());
        }
      }
      call(clients.getLast());
      assertThat(cancelled.availablePermits()).isZero();
    } finally {
      for (FrameClient client : clients) {
        client.close();
      }
    }
  }

  private void call(FrameClient client) throws Exception {
    client.sendWindowUpdate(client.startMessage(0), 64 * MB);
    started.acquire();
  }

  /** Returns the direct memory used by large buffers, which a server allocates outside the pool. */
  private static long largeBytes() {
    return UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
  }

  private OnePortServer.Builder serverBuilder(int bytes, Duration keepalive) {
    return OnePortServer.builder()
        .config(new GrpcServerConfig(16, MB, 256 * MB, keepalive, keepalive, "none", 0))
        .transportLimits(buffers, 1000)
        .service(
            ServerServiceDefinition.builder("rutile.test.Echo")
                .addMethod(
                    EchoService.ECHO.toBuilder().setType(MethodType.BIDI_STREAMING).build(),
                    (call, _) -> serve(call, bytes))
                .build());
  }

  private ServerCall.Listener<byte[]> serve(ServerCall<byte[], byte[]> call, int bytes) {
    call.request(1);
    call.sendHeaders(new Metadata());
    call.sendMessage(new byte[bytes]);
    started.release();
    return new ServerCall.Listener<>() {
      @Override
      public void onCancel() {
        cancelled.release();
      }
    };
  }
}
