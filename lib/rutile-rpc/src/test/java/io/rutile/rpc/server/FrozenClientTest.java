package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients that keep their connections but stop using them. */
@Timeout(60)
class FrozenClientTest {
  private static final int MB = 1 << 20;
  private static final Duration NEVER = Duration.ofMinutes(10);

  private final TransportQuota transport = new TransportQuota(256 * MB, 256 * MB);
  private final Semaphore started = new Semaphore(0);
  private final Semaphore cancelled = new Semaphore(0);
  private final long largeBytesBefore = largeBytes();

  @Test
  void anExpiredCallFreesItsResponse() throws Exception {
    try (OnePortServer server = sending(32 * MB, NEVER).start();
        FrameClient client = new FrameClient(server)) {
      client.timeout = "2S";
      call(client);
      cancelled.acquire();
      Awaitility.await().until(() -> largeBytes() < largeBytesBefore + MB / 2);
    }
  }

  @Test
  void keepaliveClosesAConnectionWhoseSocketIsFull() throws Exception {
    try (OnePortServer server = sending(32 * MB, Duration.ofSeconds(1)).start();
        FrameClient client = new FrameClient(server)) {
      call(client);
      cancelled.acquire();
      Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> transport.bufferedBytes() == 0);
    }
  }

  @Test
  void aQuietCallOutlivesANewerConnectionWithoutCalls() throws Exception {
    try (OnePortServer server = sending(0, NEVER).maxConnections(2).start();
        FrameClient quiet = new FrameClient(server)) {
      call(quiet);
      try (FrameClient leaked = new FrameClient(server)) {
        assertThat(leaked.socket.getInputStream().read()).isNotNegative();
        assertThat(cancelled.tryAcquire(2, TimeUnit.SECONDS)).as("while both are idle").isFalse();
        try (FrameClient late = new FrameClient(server)) {
          call(late);
          leaked.socket.getInputStream().readAllBytes(); // until the server closes it
          assertThat(cancelled.availablePermits()).isZero();
        }
      }
    }
  }

  private void call(FrameClient client) throws Exception {
    client.widenWindow(client.announce(0), 64 * MB);
    started.acquire();
  }

  /** A server allocates its large buffers outside the pool. */
  private static long largeBytes() {
    return UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
  }

  private OnePortServer.Builder sending(int bytes, Duration keepalive) {
    return OnePortServer.builder()
        .config(new GrpcServerConfig(16, MB, 256 * MB, keepalive, keepalive, "none", 0))
        .transportQuota(transport)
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
