package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.coprocessor.KeyRange;
import io.rutile.proto.coprocessor.Request;
import io.rutile.proto.coprocessor.Response;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.server.OpenStreams;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class CancelledCallTest {
  private static final int PLAN_BYTES = 100_000;

  private final MemoryQuota memory = new MemoryQuota(4 << 20);
  private final CompletableFuture<Response> query = new CompletableFuture<>();
  private final CountDownLatch queued = new CountDownLatch(1);
  private final CountDownLatch cancelled = new CountDownLatch(1);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cancelledQueryHoldsItsQuotaUntilItFinishes(boolean streaming) throws Exception {
    try (ThreadTimers delays = new ThreadTimers("delays");
        OnePortServer server =
            OnePortServer.builder()
                .memoryQuota(memory)
                .onEventLoop()
                .service(service(delays))
                .start()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
      try {
        ClientCall<Request, Response> call =
            channel.newCall(
                streaming ? TikvGrpc.getCoprocessorStreamMethod() : TikvGrpc.getCoprocessorMethod(),
                CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.sendMessage(
            Request.newBuilder()
                .setData(ByteString.copyFrom(new byte[PLAN_BYTES]))
                .addRanges(KeyRange.getDefaultInstance())
                .build());
        call.halfClose();
        queued.await();
        call.cancel("timed out", null);
        cancelled.await();
        assertThat(memory.usedBytes()).isGreaterThan(PLAN_BYTES);

        query.completeExceptionally(new IllegalStateException("cancelled"));
        await().until(() -> memory.usedBytes() == 0);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private TikvService service(ThreadTimers delays) {
    Clock clock = Clock.system();
    OpenStreams streams = new OpenStreams();
    return new TikvService(
        new FakeStorage().storage(),
        _ -> {
          io.grpc.Context.current().addListener(_ -> cancelled.countDown(), Runnable::run);
          queued.countDown();
          return query;
        },
        new SplitRpc(FakeStorage.store(), APIVersion.V1),
        new RaftRpcs(FakeStorage.store(), Runnable::run, Runnable::run, streams),
        new ServiceContext(
            new ClusterGuard(7),
            () -> Runnable::run,
            clock,
            () -> 0,
            new HealthReporter(3, () -> 1),
            Duration.ofHours(1),
            delays,
            new RpcMetrics(new MetricRegistry(), clock, new SlowLog(clock)),
            memory,
            streams,
            () -> null));
  }
}
