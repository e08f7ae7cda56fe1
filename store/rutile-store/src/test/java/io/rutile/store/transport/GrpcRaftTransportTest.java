package io.rutile.store.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ManualTimers;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.store.pd.PdGateway;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Four store loops share three connections to one store. Each loop sends for one region. */
@Timeout(120)
class GrpcRaftTransportTest {
  private static final int LOOPS = 4;
  private static final int CONNECTIONS = 3;
  private static final int MESSAGES = 500;
  private static final long STORE = 7;

  private final Set<SocketAddress> sockets = ConcurrentHashMap.newKeySet();
  private final Map<Long, StreamObserver<Done>> streamByRegion = new ConcurrentHashMap<>();
  private final Queue<RaftMessage> received = new ConcurrentLinkedQueue<>();
  private final BlockingQueue<Long> unreachable = new LinkedBlockingQueue<>();
  private final ManualTimers timers = new ManualTimers(0);

  @Test
  void preservesPerRegionOrderAndSurvivesABrokenConnection() throws Exception {
    Receiver receiver = new Receiver();
    try (OnePortServer server =
            OnePortServer.builder().interceptor(receiver).service(receiver).start();
        EventLoops loops = EventLoops.create("transport-test", 2);
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT, loops);
        GrpcRaftTransport transport = connect(channels, server.port())) {
      assertDelivered(transport, 0, 1, 2, 3);
      assertThat(sockets).hasSize(CONNECTIONS);
      assertThat(streamByRegion.get(3L)).isSameAs(streamByRegion.get(0L));

      streamByRegion.get(1L).onError(Status.UNAVAILABLE.asException());
      assertThat(unreachable.take()).isEqualTo(STORE);
      assertThat(transport.send(1, STORE, List.of(message(1, 0)))).isZero();
      assertDelivered(transport, 0, 2, 3);

      await()
          .until(() -> {
            timers.advanceNanos(200_000_000L);
            return transport.send(1, STORE, List.of(message(LOOPS, 0))) == 1;
          });
      assertDelivered(transport, 0, 1, 2, 3);
      assertThat(sockets).hasSize(CONNECTIONS);
      assertThat(unreachable).isEmpty();
    }
  }

  private GrpcRaftTransport connect(ChannelPool channels, int port) {
    channels.allowDirectSenders();
    Store store = Store.newBuilder().setAddress("127.0.0.1:" + port).build();
    PdGateway pd = StoreLinkTest.pd(CompletableFuture.completedFuture(store));
    var transport =
        new GrpcRaftTransport(channels, pd, Clock.system(), timers, 0, unreachable::add);
    transport.setConnections(CONNECTIONS);
    return transport;
  }

  private void assertDelivered(GrpcRaftTransport transport, int... loops) {
    received.clear();
    IntStream.of(loops)
        .parallel()
        .forEach(loop -> {
          for (int index = 0; index < MESSAGES; index++) {
            assertThat(transport.send(loop, STORE, List.of(message(loop, index)))).isOne();
          }
        });
    for (int loop : loops) {
      await()
          .pollInterval(Duration.ofMillis(5))
          .forever()
          .until(() -> indexesOf(loop).length >= MESSAGES);
      assertThat(indexesOf(loop)).isEqualTo(LongStream.range(0, MESSAGES).toArray());
    }
  }

  private long[] indexesOf(long region) {
    return received.stream()
        .filter(message -> message.getRegionId() == region)
        .mapToLong(message -> message.getMessage().getIndex())
        .toArray();
  }

  /** Builds a message. Every hundredth one is too large for a direct frame. */
  private static RaftMessage message(long region, int index) {
    ByteString padding = ByteString.copyFrom(new byte[index % 100 == 0 ? 20_000 : 100]);
    return RaftMessage.newBuilder()
        .setRegionId(region)
        .setMessage(Message.newBuilder().setIndex(index).setContext(padding))
        .build();
  }

  private final class Receiver extends TikvGrpc.TikvImplBase implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      sockets.add(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      return next.startCall(call, headers);
    }

    @Override
    public StreamObserver<BatchRaftMessage> batchRaft(StreamObserver<Done> stream) {
      return new StreamObserver<>() {
        @Override
        public void onNext(BatchRaftMessage frame) {
          frame.getMsgsList().forEach(message -> streamByRegion.put(message.getRegionId(), stream));
          received.addAll(frame.getMsgsList());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
