package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.base.config.ConfigRecords;
import io.rutile.base.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests an echo service that uses the fast path whenever it can, against a real gRPC client. */
@Timeout(120)
class DirectStreamTest {
  private static final int WINDOW_BYTES = 64 << 10;

  // These use real RPC names, because a method's name determines the right that it requires.
  static final MethodDescriptor<BytesValue, BytesValue> CLIENT_METHOD = method("BatchCommands");
  static final MethodDescriptor<BytesValue, BytesValue> PEER_METHOD = method("BatchRaft");
  static final MethodDescriptor<BytesValue, BytesValue> FILTERED_METHOD = method("KvGet");

  final AtomicInteger receivedDirectly = new AtomicInteger();
  final AtomicInteger sentDirectly = new AtomicInteger();
  volatile Runnable beforeResponse = () -> {};
  ManagedChannel channel;
  private OnePortServer server;

  private static MethodDescriptor<BytesValue, BytesValue> method(String name) {
    var bytes = ProtoUtils.marshaller(BytesValue.getDefaultInstance());
    return MethodDescriptor.newBuilder(bytes, bytes)
        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
        .setFullMethodName("tikvpb.Tikv/" + name)
        .build();
  }

  OnePortServer.Builder server() {
    return OnePortServer.builder()
        .config(
            ConfigRecords.with(
                GrpcServerConfig.defaults(),
                Map.of("server.grpc-stream-initial-window-size", WINDOW_BYTES)))
        .onEventLoop();
  }

  @BeforeEach
  void start() {
    OnePortServer.Builder builder = server();
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder("tikvpb.Tikv");
    for (var method : List.of(CLIENT_METHOD, PEER_METHOD, FILTERED_METHOD)) {
      builder.direct(method);
      service.addMethod(method, ServerCalls.asyncBidiStreamingCall(Echo::new));
    }
    server = builder.service(service.build()).start();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  private final class Echo implements StreamObserver<BytesValue> {
    private final StreamObserver<BytesValue> call;
    private final DirectStream direct = Objects.requireNonNull(DirectStream.ofCurrentCall());

    Echo(StreamObserver<BytesValue> call) {
      this.call = call;
      direct.setReceiver(this::receive);
    }

    private boolean receive(byte[] message) {
      try {
        BytesValue parsed = BytesValue.parseFrom(message);
        receivedDirectly.incrementAndGet();
        respond(parsed);
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
      return true;
    }

    @Override
    public void onNext(BytesValue message) {
      respond(message);
      direct.onDelivered();
    }

    private void respond(BytesValue message) {
      beforeResponse.run();
      if (direct.trySend(message.getSerializedSize(), message::toByteArray)) {
        sentDirectly.incrementAndGet();
      } else {
        call.onNext(message);
      }
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {
      call.onCompleted();
    }
  }

  NettyChannelBuilder client() {
    return NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext();
  }

  @Test
  void smallMessagesTakeTheFastPathAndTheWindowsAreRefilled() throws Exception {
    channel = client().flowControlWindow(WINDOW_BYTES).build();

    int messages = 1000;
    echo(CallOptions.DEFAULT, new SplittableRandom(1), messages, 1, 2000);

    assertThat(receivedDirectly).hasValueGreaterThan(messages / 2);
    assertThat(sentDirectly).hasValueGreaterThan(messages / 2);
  }

  /** A client that auto-tunes its window pings after every message that it receives. */
  @Test
  void aClientThatTunesItsWindowIsNotDisconnectedForItsPings() throws Exception {
    channel = client().initialFlowControlWindow(WINDOW_BYTES).build();

    echo(CallOptions.DEFAULT, new SplittableRandom(2), 1000, 1, 2000);

    assertThat(channel.getState(false)).isEqualTo(ConnectivityState.READY);
  }

  @Test
  void compressedMessagesGoThroughGrpc() throws Exception {
    channel = client().build();

    echo(CallOptions.DEFAULT.withCompression("gzip"), new SplittableRandom(3), 100, 1, 2000);

    assertThat(receivedDirectly).hasValueLessThan(5); // gRPC leaves empty messages uncompressed
  }

  @Seeds(4)
  void streamsOfMixedSizesShareAConnectionInOrder(long seed) throws Exception {
    runConcurrentStreams(seed, 40);
  }

  void runConcurrentStreams(long seed, int bursts) throws Exception {
    channel = client().flowControlWindow(WINDOW_BYTES).build();
    SplittableRandom seeds = new SplittableRandom(seed);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> streams = new ArrayList<>();
      for (int maxBytes : new int[] {100, 3000, 20_000, 200_000}) {
        SplittableRandom random = seeds.split();
        streams.add(
            threads.submit(() -> {
              for (int call = 0; call < 3; call++) {
                echo(CallOptions.DEFAULT, random, bursts, 4, maxBytes);
              }
              return null;
            }));
      }
      for (Future<?> stream : streams) {
        stream.get();
      }
    }
  }

  /**
   * Sends bursts of messages on one call, and expects each burst to be echoed in order before it
   * sends the next.
   */
  private void echo(
      CallOptions options, SplittableRandom random, int bursts, int maxBurst, int maxBytes)
      throws Exception {
    BlockingClientCall<BytesValue, BytesValue> call =
        ClientCalls.blockingBidiStreamingCall(channel, CLIENT_METHOD, options);
    for (int burst = 0; burst < bursts; burst++) {
      List<BytesValue> sent = new ArrayList<>();
      for (int i = random.nextInt(maxBurst); i >= 0; i--) {
        byte[] bytes = new byte[random.nextInt(1 + random.nextInt(maxBytes))];
        random.nextBytes(bytes);
        sent.add(BytesValue.of(ByteString.copyFrom(bytes)));
        assertThat(call.write(sent.getLast())).isTrue();
      }
      for (BytesValue message : sent) {
        assertThat(call.read()).isEqualTo(message);
      }
    }
    call.halfClose();
    assertThat(call.read()).isNull();
  }
}
