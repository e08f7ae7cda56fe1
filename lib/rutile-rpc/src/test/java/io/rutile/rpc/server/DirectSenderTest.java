package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.testing.Seeds;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.DirectFrames;
import io.rutile.rpc.channel.DirectSender;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.tls.TlsIdentity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a client that uses the fast path whenever it can, against a real gRPC server. */
@Timeout(120)
class DirectSenderTest {
  private static final int MESSAGES = 2000;
  private static final MethodDescriptor<BytesValue, BytesValue> SINK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(BytesValue.getDefaultInstance()),
              ProtoUtils.marshaller(BytesValue.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.CLIENT_STREAMING)
          .setFullMethodName("test.Sink/Sink")
          .build();

  private final Queue<BytesValue> received = new ConcurrentLinkedQueue<>();
  private final AtomicInteger sentDirectly = new AtomicInteger();

  @Test
  void theLibrariesAreTheAuditedOnes() {
    assertThat(DirectFrames.isSupported()).as("see docs/internals/unsafe-code.md").isTrue();
  }

  @Seeds(3)
  void messagesOfAllSizesArriveInOrderThroughASmallWindow(long seed) {
    sendAllSizes(seed, null);
  }

  @Seeds(1)
  void messagesOfAllSizesArriveInOrderWithTls(long seed) throws Exception {
    try (TlsIdentity tls = SelfSigned.identity()) {
      sendAllSizes(seed, tls);
    }
  }

  private void sendAllSizes(long seed, @Nullable TlsIdentity tls) {
    SplittableRandom random = new SplittableRandom(seed);
    try (OnePortServer server = startServer(tls);
        EventLoops loops = EventLoops.create("client", 1);
        ChannelPool channels = new ChannelPool(ChannelOptions.of(tls), loops)) {
      channels.allowDirectSenders();
      ClientCall<BytesValue, BytesValue> call =
          channels.channel("localhost:" + server.port(), "sink").newCall(SINK, CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      List<BytesValue> sent = new ArrayList<>(List.of(message(random, 100_000)));
      call.sendMessage(sent.getFirst());
      DirectSender direct = await().until(() -> channels.directSender(call), Objects::nonNull);

      while (sent.size() < MESSAGES) {
        List<BytesValue> burst =
            Stream.generate(
                    () -> message(random, random.nextInt(random.nextInt(50) == 0 ? 200_000 : 500)))
                .limit(1 + random.nextInt(5))
                .toList();
        sent.addAll(burst);
        CompletableFuture.runAsync(
                () -> burst.forEach(message -> send(call, direct, message)), direct.eventLoop())
            .join();
        if (random.nextInt(20) == 0) {
          awaitReceived(sent.size());
        }
      }

      awaitReceived(sent.size());
      assertThat(List.copyOf(received)).isEqualTo(sent);
      assertThat(sentDirectly).hasValueBetween(MESSAGES / 20, MESSAGES - 1);
    }
  }

  private void awaitReceived(int count) {
    await().pollInterval(Duration.ofMillis(1)).until(() -> received.size() == count);
  }

  private void send(
      ClientCall<BytesValue, BytesValue> call, DirectSender direct, BytesValue message) {
    if (direct.tryReserve(message.getSerializedSize())) {
      direct.send(message.toByteArray());
      sentDirectly.incrementAndGet();
    } else {
      call.sendMessage(message);
      direct.onSentThroughGrpc();
    }
  }

  private static BytesValue message(SplittableRandom random, int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return BytesValue.of(ByteString.copyFrom(bytes));
  }

  private OnePortServer startServer(@Nullable TlsIdentity tls) {
    StreamObserver<BytesValue> sink =
        new StreamObserver<>() {
          @Override
          public void onNext(BytesValue message) {
            received.add(message);
          }

          @Override
          public void onError(Throwable failure) {}

          @Override
          public void onCompleted() {}
        };
    return OnePortServer.builder()
        .tls(tls)
        .config(
            ConfigRecords.with(
                GrpcServerConfig.defaults(),
                Map.of("server.grpc-stream-initial-window-size", 64 << 10)))
        .service(
            ServerServiceDefinition.builder("test.Sink")
                .addMethod(SINK, ServerCalls.asyncClientStreamingCall(_ -> sink))
                .build())
        .start();
  }
}
