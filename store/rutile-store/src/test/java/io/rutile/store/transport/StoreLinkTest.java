package io.rutile.store.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.store.pd.PdGateway;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class StoreLinkTest {
  private static final int MEBIBYTE = 1 << 20;

  private final MemoryQuota quota = new MemoryQuota(128 * MEBIBYTE);
  private final RaftMessage large =
      RaftMessage.newBuilder()
          .setMessage(
              Message.newBuilder()
                  .addEntries(Entry.newBuilder().setData(ByteString.copyFrom(new byte[MEBIBYTE]))))
          .build();

  @Test
  void stalledLinksShareOneQuotaAndLeaveRoomForOthers() {
    PdGateway unresponsivePd = pd(new CompletableFuture<>());
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      var dialer = new StoreStream.Dialer(channels, unresponsivePd, new ManualTimers(0));
      List<StoreLink> links = new ArrayList<>();
      List<Integer> queued = new ArrayList<>();
      for (int store = 1; store <= 9; store++) {
        links.add(new StoreLink(store, 0, dialer, quota, () -> 256, id -> {}));
        queued.add(links.getLast().send(Collections.nCopies(100, large)));
      }
      assertThat(queued).containsExactly(64, 32, 16, 8, 4, 2, 1, 1, 1);
      links.forEach(StoreLink::close);
      assertThat(quota.usedBytes()).isZero();
    }
  }

  @Test
  @Timeout(60)
  void messagesToAStalledStoreAreLimitedToOneWindow() throws Exception {
    SlowReader reader = new SlowReader();
    try (OnePortServer server = OnePortServer.builder().service(reader).start();
        ThreadTimers timers = new ThreadTimers("link-test");
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Store store = Store.newBuilder().setAddress("127.0.0.1:" + server.port()).build();
      StoreLink link =
          new StoreLink(
              1,
              0,
              new StoreStream.Dialer(
                  channels, pd(CompletableFuture.completedFuture(store)), timers),
              quota,
              () -> 256,
              id -> {});
      int accepted = link.send(List.of(large));
      ServerCallStreamObserver<Done> stream = reader.stream.take();
      for (int i = 0; i < 10; i++) {
        accepted += link.send(Collections.nCopies(100, large));
      }
      assertThat(accepted).as("queued and in flight").isBetween(32, 80);
      for (int read = 0; read < accepted; read += reader.frames.take()) {
        stream.request(1);
      }
      assertThat(reader.frames).isEmpty();
      assertThat(quota.usedBytes()).isZero();
      link.close();
    }
  }

  @Test
  void deadStoreIsReportedOnceAndRetriedWithBackoff() {
    ManualTimers timers = new ManualTimers(0);
    List<Long> reported = new ArrayList<>();
    PdGateway failing = pd(CompletableFuture.failedFuture(new IllegalStateException("no store")));
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      StoreLink link =
          new StoreLink(
              1,
              0,
              new StoreStream.Dialer(channels, failing, timers),
              quota,
              () -> 256,
              reported::add);
      List<Integer> backoffs = new ArrayList<>();
      for (int attempt = 0; attempt < 7; attempt++) {
        backoffs.add(millisUntilAttempt(link, timers));
      }
      assertThat(backoffs).containsExactly(0, 200, 400, 800, 1_000, 1_000, 1_000);
      link.onStoreAlive();
      assertThat(millisUntilAttempt(link, timers)).isEqualTo(200);
      assertThat(reported).containsExactly(1L);
    }
  }

  @Test
  void anExceptionWhileOpeningIsAFailedAttempt() {
    List<Long> reported = new ArrayList<>();
    PdGateway broken = pd(CompletableFuture.completedFuture(null));
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      var dialer = new StoreStream.Dialer(channels, broken, new ManualTimers(0));
      new StoreLink(1, 0, dialer, quota, () -> 256, reported::add).send(List.of(large));
      assertThat(reported).containsExactly(1L);
    }
  }

  private int millisUntilAttempt(StoreLink link, ManualTimers timers) {
    int millis = 0;
    for (; link.send(List.of(large)) == 0; millis += 100) {
      timers.advanceNanos(100_000_000L);
    }
    return millis;
  }

  @Test
  @Timeout(60)
  void aStoreWithoutTheLivenessServiceIsReportedAsSuch() throws Exception {
    CompletableFuture<Long> unsupported = new CompletableFuture<>();
    try (OnePortServer server = OnePortServer.builder().service(new SlowReader()).start();
        ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Store store = Store.newBuilder().setAddress("127.0.0.1:" + server.port()).build();
      PdGateway pd = pd(CompletableFuture.completedFuture(store));
      HeartbeatLink link =
          new HeartbeatLink(
              7, new StoreStream.Dialer(channels, pd, new ManualTimers(0)), unsupported::complete);
      link.send(Heartbeat.getDefaultInstance());
      assertThat(unsupported.get()).isEqualTo(7);
      link.close();
    }
  }

  static PdGateway pd(CompletableFuture<?> response) {
    return (PdGateway)
        Proxy.newProxyInstance(
            PdGateway.class.getClassLoader(),
            new Class<?>[] {PdGateway.class},
            (self, method, args) -> method.getName().equals("clusterId") ? (Object) 1L : response);
  }

  /** A store that reads a frame only when the test requests one. */
  private static final class SlowReader extends TikvGrpc.TikvImplBase {
    final BlockingQueue<ServerCallStreamObserver<Done>> stream = new LinkedBlockingQueue<>();

    /** The number of messages in each frame. */
    final BlockingQueue<Integer> frames = new LinkedBlockingQueue<>();

    @Override
    public StreamObserver<BatchRaftMessage> batchRaft(StreamObserver<Done> response) {
      ServerCallStreamObserver<Done> call = (ServerCallStreamObserver<Done>) response;
      call.disableAutoRequest();
      stream.add(call);
      return new StreamObserver<>() {
        @Override
        public void onNext(BatchRaftMessage frame) {
          frames.add(frame.getMsgsCount());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
