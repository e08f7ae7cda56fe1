package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LongLivedCallTest {
  private static final byte[] MESSAGE = {1};

  private final OpenStreams streams = new OpenStreams();
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final Semaphore cleanups = new Semaphore(0);
  private OnePortServer server;
  private Future<byte[]> client;
  private LongLivedCall<byte[]> call;

  @BeforeEach
  void open() throws Exception {
    CompletableFuture<LongLivedCall<byte[]>> opened = new CompletableFuture<>();
    server =
        OnePortServer.builder()
            .service(
                EchoService.with((_, out) -> opened.complete(LongLivedCall.open(out, streams))))
            .start();
    client =
        ClientCalls.futureUnaryCall(
            channels
                .channel("127.0.0.1:" + server.port())
                .newCall(EchoService.ECHO, CallOptions.DEFAULT),
            MESSAGE);
    call = opened.get();
    call.whenEnded(cleanups::release);
  }

  @AfterEach
  void close() {
    channels.close();
    server.close();
  }

  @Test
  void aShutdownEndsTheCallAndLaterWritesAreDropped() {
    streams.end();
    call.send(MESSAGE);
    call.finish(MESSAGE);

    assertThatThrownBy(client::get).hasMessageContaining("UNAVAILABLE: the store is shutting down");
    assertThat(cleanups.availablePermits()).isOne();
  }

  @Test
  void onlyTheFirstCompletionTakesEffect() throws Exception {
    call.finish(MESSAGE);
    call.end(Status.INTERNAL);
    streams.end();

    assertThat(client.get()).isEqualTo(MESSAGE);
    assertThat(cleanups.availablePermits()).isOne();
  }

  @Test
  void cleanupsRunWhetherRegisteredBeforeOrAfterCancel() throws Exception {
    client.cancel(true);
    cleanups.acquire();
    assertThat(call.isOpen()).isFalse();

    call.whenEnded(cleanups::release);
    assertThat(cleanups.availablePermits()).isOne();
  }
}
