package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.DirectMemory;
import io.rutile.rpc.netty.EventLoops;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Measures the memory that an unread forwarded stream really holds, rather than what its quota
 * reports.
 */
@Timeout(60)
class CallProxyTest {
  private static final int MB = 1 << 20;
  private static final int WINDOW_BYTES = 32 * MB;
  private static final MethodDescriptor<byte[], byte[]> STREAM =
      EchoService.ECHO.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();

  private final BlockingQueue<ServerCall<byte[], byte[]>> calls = new LinkedBlockingQueue<>();
  private final Semaphore received = new Semaphore(0);
  private final EventLoops loops = EventLoops.create("test", 1);
  private final ChannelPool pool =
      ChannelPool.forForwarding(ChannelOptions.DEFAULT.withWindow(WINDOW_BYTES), loops);
  private final OnePortServer target =
      serve((call, _) -> {
        call.sendHeaders(new Metadata());
        calls.add(call);
        return new ServerCall.Listener<>() {};
      });
  private final OnePortServer proxy =
      serve((call, headers) -> CallProxy.start(call, headers, outgoing(), WINDOW_BYTES));

  @AfterEach
  void stop() {
    proxy.close();
    pool.close();
    target.close();
    loops.close();
  }

  @Test
  void smallFramesDoNotPinTheReadBuffersOfOtherCalls() throws Exception {
    long before = allocatedBytes();
    try (FrameClient unread = new FrameClient(proxy)) {
      sendUnreadResponses(unread, 1_000);
      assertThat(allocatedBytes() - before).isLessThan(8 * MB);
    }
  }

  @Test
  void framesAreFreedAfterTheTargetDisconnects() throws Exception {
    long before = allocatedBytes();
    try (FrameClient unread = new FrameClient(proxy)) {
      sendUnreadResponses(unread, 40_000);
      assertThat(allocatedBytes() - before).isGreaterThan(12 * MB);
      ManagedChannel outgoing = outgoing();
      target.close();
      await().until(() -> outgoing.getState(false) != ConnectivityState.READY);
    }
    await().until(() -> allocatedBytes() - before < 8 * MB);
  }

  /**
   * Sends 500 responses to the client that does not read. They are interleaved with large responses
   * to another call on the proxy's outgoing connection.
   */
  private void sendUnreadResponses(FrameClient unread, int responseBytes) throws Exception {
    unread.openStream();
    ServerCall<byte[], byte[]> paused = calls.take();
    ClientCall<byte[], byte[]> other = outgoing().newCall(STREAM, CallOptions.DEFAULT);
    other.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] message) {
            received.release();
          }
        },
        new Metadata());
    other.request(Integer.MAX_VALUE);
    ServerCall<byte[], byte[]> busy = calls.take();
    for (int i = 0; i < 500; i++) {
      paused.sendMessage(new byte[responseBytes]);
      busy.sendMessage(new byte[200_000]);
      received.acquire();
    }
  }

  private ManagedChannel outgoing() {
    DirectMemory.markServerProcess();
    return pool.channel("127.0.0.1:" + target.port());
  }

  private static long allocatedBytes() {
    return ((PooledByteBufAllocator) DirectMemory.serverAllocator()).pinnedDirectMemory()
        + UnpooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
  }

  private static OnePortServer serve(ServerCallHandler<byte[], byte[]> handler) {
    return OnePortServer.builder()
        .service(
            ServerServiceDefinition.builder("rutile.test.Echo").addMethod(STREAM, handler).build())
        .start();
  }
}
