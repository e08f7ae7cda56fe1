package io.rutile.server.service;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GCRequest;
import io.rutile.proto.kvrpcpb.GetHealthFeedbackRequest;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.BatchCommandsEmptyRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.OnePortServer;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.txn.request.InlineLoop;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BatchCommandsTest {
  private static final long CLUSTER = 7;

  private final FakeStorage fake = new FakeStorage();
  private final ExecutorService writers = Executors.newSingleThreadExecutor();
  private final ThreadTimers delays = new ThreadTimers("delays");
  private final MemoryQuota memory = new MemoryQuota(4 << 20);
  private final OpenStreams streams = new OpenStreams();
  private TikvService service;
  private Server server;
  private ManagedChannel channel;
  private Stream stream;

  @BeforeEach
  void start() throws Exception {
    Clock clock = Clock.system();
    ServiceContext context =
        new ServiceContext(
            new ClusterGuard(CLUSTER),
            () -> writers,
            clock,
            () -> 42,
            new HealthReporter(3, () -> 1),
            Duration.ofHours(1),
            delays,
            new RpcMetrics(new MetricRegistry(), clock, new SlowLog(clock)),
            memory,
            streams,
            () -> new InlineLoop(writers, _ -> {}));
    service =
        new TikvService(
            fake.storage(),
            request -> new CompletableFuture<>(),
            new SplitRpc(FakeStorage.store(), APIVersion.V1),
            new RaftRpcs(FakeStorage.store(), Runnable::run, Runnable::run, streams),
            context);
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .addService(service)
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst())
            .usePlaintext()
            .directExecutor()
            .build();
    stream = new Stream(TikvGrpc.newStub(channel));
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow();
    server.shutdownNow().awaitTermination();
    writers.shutdownNow();
    delays.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOversizedRequestIsRejectedAndTheStreamStaysOpen(boolean forwarded) {
    fake.methods.put("get", BatchCommandsTest::echoRawGet);
    Store target = Store.newBuilder().setAddress("127.0.0.1:" + server.getPort()).build();
    KnownStores stores =
        new KnownStores(
            Clock.system(), delays, () -> CLUSTER, () -> completedFuture(List.of(target)));
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        OnePortServer proxy =
            OnePortServer.builder()
                .onEventLoop()
                .direct(TikvGrpc.getBatchCommandsMethod())
                .memoryQuota(memory)
                .service(service)
                .interceptor(new ForwardingInterceptor("near:1", stores, channels, 1))
                .start()) {
      Metadata headers = new Metadata();
      if (forwarded) {
        headers.put(
            Metadata.Key.of("tikv-forwarded-host", Metadata.ASCII_STRING_MARSHALLER),
            target.getAddress());
      }
      Stream client =
          new Stream(
              TikvGrpc.newStub(channels.channel("127.0.0.1:" + proxy.port()))
                  .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers)));
      client.send(Map.of(1L, rawGet("a"), 2L, rawPut("k".repeat(9 << 20))), List.of(1L, 2L));
      client.send(Map.of(3L, rawGet("b")), List.of(3L));

      await().atMost(Duration.ofMinutes(1)).until(() -> client.responses.size() == 3);
      assertThat(client.responses.get(1L).getRawGet().getRegionError().hasServerIsBusy()).isTrue();
      var error = client.responses.get(2L).getRawPut().getRegionError();
      assertThat(error.hasRaftEntryTooLarge()).isTrue();
      assertThat(error.getMessage()).startsWith("request is too large");
      assertThat(client.responses.get(3L).getRawGet().getValue().toStringUtf8()).isEqualTo("b");
    }
  }

  @Test
  void aSlowItemDoesNotDelayOthers() {
    CompletableFuture<RawPutResponse> slow = new CompletableFuture<>();
    fake.methods.put("put", request -> slow);
    fake.methods.put("get", BatchCommandsTest::echoRawGet);
    stream.send(Map.of(1L, rawPut("k"), 2L, rawGet("a"), 3L, rawGet("b")), List.of(1L, 2L, 3L));
    await().until(() -> stream.responses.keySet().containsAll(List.of(2L, 3L)));
    assertThat(stream.responses).doesNotContainKey(1L);
    slow.complete(RawPutResponse.getDefaultInstance());
    await().until(() -> stream.responses.containsKey(1L));
    assertThat(stream.responses.get(1L).hasRawPut()).isTrue();
    assertThat(stream.responses.get(2L).getRawGet().getValue().toStringUtf8()).isEqualTo("a");
  }

  @Test
  void concurrentRequestsAreEachAnsweredWithTheirOwnId() {
    List<Runnable> shuffled = new ArrayList<>();
    Random random = new Random(20261124);
    fake.methods.put(
        "get",
        request -> {
          CompletableFuture<Object> result = new CompletableFuture<>();
          RawGetResponse response =
              RawGetResponse.newBuilder().setValue(((RawGetRequest) request).getKey()).build();
          synchronized (shuffled) {
            shuffled.add(random.nextInt(shuffled.size() + 1), () -> result.complete(response));
          }
          return result;
        });
    int frames = 50;
    int perFrame = 100;
    for (int f = 0; f < frames; f++) {
      Map<Long, Request> items = new ConcurrentHashMap<>();
      long base = (long) f * perFrame;
      LongStream.range(base, base + perFrame).forEach(id -> items.put(id, rawGet("key" + id)));
      stream.send(items, List.copyOf(items.keySet()));
    }
    await()
        .until(() -> {
          synchronized (shuffled) {
            return shuffled.size() == frames * perFrame;
          }
        });
    shuffled.forEach(Runnable::run);
    await().until(() -> stream.responses.size() == frames * perFrame);
    stream.responses.forEach((id, response) ->
        assertThat(response.getRawGet().getValue().toStringUtf8()).isEqualTo("key" + id));
    assertThat(stream.largestFrame).isLessThanOrEqualTo(BatchWriter.MAX_FRAME_ITEMS);
    assertThat(stream.duplicates.get()).isZero();
  }

  @Test
  void rawAndTransactionalGetsAreBatchedSeparately() {
    fake.methods.put(
        "get",
        request ->
            request instanceof RawGetRequest
                ? echoRawGet(request)
                : completedFuture(GetResponse.newBuilder().setNotFound(true).build()));
    stream.send(
        Map.of(1L, rawGet("a"), 2L, get("x"), 3L, rawGet("b"), 4L, rawGet("c")),
        List.of(1L, 2L, 3L, 4L));
    await().until(() -> stream.responses.size() == 4);
    assertThat(fake.getBatches).containsExactlyInAnyOrder(3, 1);
    assertThat(stream.responses.get(2L).getGet().getNotFound()).isTrue();
  }

  @Test
  void rawPutsAreBatchedExceptAtomicOnes() {
    List<Boolean> atomic = new CopyOnWriteArrayList<>();
    fake.methods.put(
        "put",
        request -> {
          atomic.add(((RawPutRequest) request).getForCas());
          return completedFuture(RawPutResponse.getDefaultInstance());
        });
    Request forCas =
        Request.newBuilder().setRawPut(RawPutRequest.newBuilder().setForCas(true)).build();
    stream.send(
        Map.of(1L, rawPut("a"), 2L, rawPut("b"), 3L, forCas, 4L, rawPut("c")),
        List.of(1L, 2L, 3L, 4L));
    await().until(() -> stream.responses.size() == 4);
    assertThat(stream.responses.values()).allMatch(Response::hasRawPut);
    assertThat(fake.putBatches).containsExactly(3);
    assertThat(atomic).containsExactlyInAnyOrder(false, false, false, true);
  }

  @Test
  void anItemWithoutACommandGetsAnEmptyResponse() {
    stream.send(Map.of(9L, Request.getDefaultInstance()), List.of(9L));
    await().until(() -> stream.responses.containsKey(9L));
    assertThat(stream.responses.get(9L)).isEqualTo(Response.getDefaultInstance());
  }

  @Test
  void anEmptyCommandIsAnsweredAfterItsDelay() {
    long begin = System.nanoTime();
    Request item =
        Request.newBuilder()
            .setEmpty(BatchCommandsEmptyRequest.newBuilder().setTestId(5).setDelayTime(100))
            .build();
    stream.send(Map.of(1L, item), List.of(1L));
    await().until(() -> stream.responses.containsKey(1L));
    assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMillis(99));
    assertThat(stream.responses.get(1L).getEmpty().getTestId()).isEqualTo(5);
  }

  @Test
  void anotherClustersRequestEndsTheStream() {
    Context context = Context.newBuilder().setClusterId(CLUSTER + 1).build();
    RawGetRequest request = RawGetRequest.newBuilder().setContext(context).build();
    stream.send(Map.of(1L, Request.newBuilder().setRawGet(request).build()), List.of(1L));
    await().until(() -> stream.failure != null);
    assertThat(Status.fromThrowable(stream.failure).getCode())
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
  }

  @Test
  void itemFailuresAreRegionErrorsAndTheStreamStaysOpen() {
    fake.methods.put(
        "put", request -> CompletableFuture.failedFuture(RegionErrors.regionNotFound(5)));
    fake.methods.put("delete", request -> CompletableFuture.failedFuture(new AssertionError("?")));
    fake.methods.put(
        "encodedScan",
        request -> {
          throw new IllegalStateException("broken");
        });
    stream.send(
        Map.of(
            1L,
            rawPut("k"),
            2L,
            Request.newBuilder()
                .setRawDelete(io.rutile.proto.kvrpcpb.RawDeleteRequest.getDefaultInstance())
                .build(),
            3L,
            Request.newBuilder().setRawScan(RawScanRequest.getDefaultInstance()).build(),
            4L,
            Request.newBuilder().setGC(GCRequest.getDefaultInstance()).build()),
        List.of(1L, 2L, 3L, 4L));
    await().until(() -> stream.responses.size() == 4);
    assertThat(
            stream.responses.get(1L).getRawPut().getRegionError().getRegionNotFound().getRegionId())
        .isEqualTo(5);
    assertThat(stream.responses.get(2L).getRawDelete().getRegionError().hasUndeterminedResult())
        .as("a write that failed unexpectedly may have taken effect")
        .isTrue();
    assertThat(stream.responses.get(3L).getRawScan().getRegionError().getMessage())
        .contains("broken");
    assertThat(stream.responses.get(4L).getGC().getError().getAbort()).contains("not supported");
    stream.send(Map.of(5L, Request.getDefaultInstance()), List.of(5L));
    await().until(() -> stream.responses.containsKey(5L));
  }

  @ParameterizedTest
  @CsvSource({"grpc-go/1.54, 0, false", ", 20000, false", ", 0, true"})
  void anUndeterminedWriteIsATransportErrorExceptForTheJavaClient(
      String agent, long limitMillis, boolean javaClient) {
    channel.shutdownNow();
    channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst())
            .usePlaintext()
            .userAgent(agent)
            .build();
    stream = new Stream(TikvGrpc.newStub(channel));
    RegionErrorException undetermined = RegionErrors.undeterminedResult("no quorum");
    fake.methods.put("put", request -> CompletableFuture.failedFuture(undetermined));
    fake.methods.put(
        "commit",
        request ->
            CompletableFuture.completedFuture(
                CommitResponse.newBuilder().setRegionError(undetermined.error()).build()));
    fake.methods.put("get", BatchCommandsTest::echoRawGet);
    Context context = Context.newBuilder().setMaxExecutionDurationMs(limitMillis).build();
    CommitRequest commit = CommitRequest.newBuilder().setContext(context).build();
    Request.Builder put = rawPut("k").toBuilder();
    put.getRawPutBuilder().setContext(context);

    stream.send(
        Map.of(1L, put.build(), 2L, Request.newBuilder().setCommit(commit).build()),
        List.of(1L, 2L));
    await().until(() -> stream.responses.size() == 2);
    if (javaClient) {
      assertThat(stream.responses.get(1L).getRawPut().getRegionError().hasUndeterminedResult())
          .isTrue();
      assertThat(stream.responses.get(2L).getCommit().getRegionError())
          .isEqualTo(undetermined.error());
    } else {
      assertThat(stream.responses.values()).allMatch(item -> item.getSerializedSize() == 0);
    }
    stream.send(Map.of(3L, rawGet("a")), List.of(3L));
    await().until(() -> stream.responses.containsKey(3L));

    assertThatThrownBy(() -> TikvGrpc.newBlockingStub(channel).kvCommit(commit))
        .hasMessage("UNAVAILABLE: result undetermined: no quorum");
  }

  @Test
  void aFrameOverTheQuotaIsRejectedAsBusyAndTheStreamStaysOpen() {
    CompletableFuture<RawPutResponse> slow = new CompletableFuture<>();
    fake.methods.put("put", request -> slow);
    fake.methods.put("get", BatchCommandsTest::echoRawGet);
    String large = "k".repeat(3 << 20);
    stream.send(Map.of(1L, rawPut(large)), List.of(1L));
    stream.send(
        Map.of(2L, rawPut(large), 3L, rawGet("a"), 4L, Request.getDefaultInstance()),
        List.of(2L, 3L, 4L));
    await().until(() -> stream.responses.size() == 3);
    assertThat(stream.responses.get(2L).getRawPut().getRegionError().getServerIsBusy().getReason())
        .contains("server.grpc-memory-pool-quota");
    assertThat(stream.responses.get(3L).getRawGet().getRegionError().hasServerIsBusy()).isTrue();
    assertThat(stream.responses.get(4L)).isEqualTo(Response.getDefaultInstance());
    slow.complete(RawPutResponse.getDefaultInstance());
    await().until(() -> memory.usedBytes() == 0);
    stream.send(Map.of(5L, rawPut(large), 6L, rawGet("a")), List.of(5L, 6L));
    await().until(() -> stream.responses.size() == 6);
    assertThat(stream.responses.get(5L).getRawPut()).isEqualTo(RawPutResponse.getDefaultInstance());
    await().until(() -> memory.usedBytes() == 0);
  }

  @Test
  void streamEndsIfErrorResponsesExceedTheQuota() {
    memory.charge(memory.limitBytes());
    stream.send(Map.of(1L, rawGet("k")), Collections.nCopies(10_000, 1L));

    await().until(() -> stream.failure != null);
    assertThat(stream.failure).hasMessageStartingWith("RESOURCE_EXHAUSTED");
    assertThat(stream.responses).isEmpty();
    await().until(() -> memory.usedBytes() == memory.limitBytes());
  }

  @Test
  void unreadResponsesCountAgainstTheQuota() {
    CompletableFuture<Void> later = new CompletableFuture<>();
    fake.methods.put(
        "get",
        request ->
            completedFuture(
                RawGetResponse.newBuilder()
                    .setValue(ByteString.copyFrom(new byte[3 << 20]))
                    .build()));
    fake.methods.put(
        "put",
        request -> {
          later.complete(null);
          return completedFuture(RawPutResponse.getDefaultInstance());
        });
    Stream stalled = new Stream(TikvGrpc.newStub(channel), 0);
    stalled.send(Map.of(1L, rawGet("k")), List.of(1L));
    stalled.send(Map.of(2L, rawPut("k")), List.of(2L));
    later.join();
    assertThat(memory.usedBytes()).isGreaterThan(3 << 20);
    ((ClientCallStreamObserver<BatchCommandsRequest>) stalled.requests).request(9);
    await().until(() -> stalled.responses.size() == 2 && memory.usedBytes() == 0);
  }

  @Test
  void healthFeedbackIsSentOnRequestWithIncreasingSequenceNumbers() {
    Request request =
        Request.newBuilder()
            .setGetHealthFeedback(GetHealthFeedbackRequest.getDefaultInstance())
            .build();
    for (long id = 1; id <= 3; id++) {
      long next = id;
      stream.send(Map.of(id, request), List.of(id));
      await().until(() -> stream.responses.containsKey(next));
    }
    stream.send(Map.of(4L, Request.getDefaultInstance()), List.of(4L));
    await().until(() -> stream.responses.containsKey(4L));
    assertThat(stream.feedbacks).hasSize(3).isSorted();
    assertThat(stream.responses.get(3L).getGetHealthFeedback().getHealthFeedback().getStoreId())
        .isEqualTo(3);
    assertThat(stream.transportLoad).isEqualTo(42);
  }

  @Test
  void aHalfClosedStreamEndsWhenEverythingIsAnswered() {
    endsWhenEverythingIsAnswered(stream.requests::onCompleted);
  }

  @Test
  void shutdownEndsAnOpenStreamAfterPendingResponses() {
    endsWhenEverythingIsAnswered(streams::end);
  }

  private void endsWhenEverythingIsAnswered(Runnable end) {
    CompletableFuture<RawPutResponse> slow = new CompletableFuture<>();
    CompletableFuture<Void> arrived = new CompletableFuture<>();
    fake.methods.put(
        "put",
        request -> {
          arrived.complete(null);
          return slow;
        });
    stream.send(Map.of(1L, rawPut("k")), List.of(1L));
    arrived.join();
    end.run();
    assertThat(stream.completed).isFalse();
    slow.complete(RawPutResponse.getDefaultInstance());
    await().until(() -> stream.completed);
    assertThat(stream.responses).containsOnlyKeys(1L);
  }

  @Test
  void unaryCallsAreCheckedAndServedByTheSameCommands() {
    fake.methods.put("get", BatchCommandsTest::echoRawGet);
    fake.methods.put(
        "put", request -> CompletableFuture.failedFuture(RegionErrors.regionNotFound(5)));
    TikvGrpc.TikvBlockingStub stub = TikvGrpc.newBlockingStub(channel);
    assertThat(stub.rawGet(rawGet("a").getRawGet()).getValue().toStringUtf8()).isEqualTo("a");
    assertThat(stub.rawPut(rawPut("a").getRawPut()).getRegionError().hasRegionNotFound()).isTrue();
    Context other = Context.newBuilder().setClusterId(CLUSTER + 1).build();
    assertThat(
            org.junit.jupiter.api.Assertions.assertThrows(
                    StatusRuntimeException.class,
                    () -> stub.rawGet(RawGetRequest.newBuilder().setContext(other).build()))
                .getStatus()
                .getCode())
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(
            org.junit.jupiter.api.Assertions.assertThrows(
                    StatusRuntimeException.class, () -> stub.kvGC(GCRequest.getDefaultInstance()))
                .getStatus()
                .getCode())
        .isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  private static CompletableFuture<RawGetResponse> echoRawGet(com.google.protobuf.Message request) {
    return completedFuture(
        RawGetResponse.newBuilder().setValue(((RawGetRequest) request).getKey()).build());
  }

  private static Request rawGet(String key) {
    return Request.newBuilder()
        .setRawGet(RawGetRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  private static Request get(String key) {
    return Request.newBuilder()
        .setGet(GetRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  private static Request rawPut(String key) {
    return Request.newBuilder()
        .setRawPut(RawPutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  /** The client's end of one stream. */
  private static final class Stream
      implements ClientResponseObserver<BatchCommandsRequest, BatchCommandsResponse> {
    final Map<Long, Response> responses = new ConcurrentHashMap<>();
    final List<Long> feedbacks = new ArrayList<>();
    final StreamObserver<BatchCommandsRequest> requests;
    volatile @Nullable Throwable failure;
    volatile boolean completed;
    volatile int largestFrame;
    final AtomicInteger duplicates = new AtomicInteger();
    volatile long transportLoad;

    private final int framesRead;

    Stream(TikvGrpc.TikvStub stub) {
      this(stub, Integer.MAX_VALUE);
    }

    /** Opens a stream that reads only {@code framesRead} frames until more are requested. */
    Stream(TikvGrpc.TikvStub stub, int framesRead) {
      this.framesRead = framesRead;
      this.requests = stub.batchCommands(this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<BatchCommandsRequest> call) {
      call.disableAutoRequestWithInitial(framesRead);
    }

    void send(Map<Long, Request> items, List<Long> order) {
      BatchCommandsRequest.Builder frame = BatchCommandsRequest.newBuilder();
      for (long id : order) {
        frame.addRequests(items.get(id)).addRequestIds(id);
      }
      requests.onNext(frame.build());
    }

    @Override
    public void onNext(BatchCommandsResponse frame) {
      largestFrame = Math.max(largestFrame, frame.getResponsesCount());
      transportLoad = frame.getTransportLayerLoad();
      if (frame.hasHealthFeedback()) {
        feedbacks.add(frame.getHealthFeedback().getFeedbackSeqNo());
      }
      for (int i = 0; i < frame.getResponsesCount(); i++) {
        if (responses.put(frame.getRequestIds(i), frame.getResponses(i)) != null) {
          duplicates.incrementAndGet();
        }
      }
    }

    @Override
    public void onError(Throwable error) {
      failure = error;
    }

    @Override
    public void onCompleted() {
      completed = true;
    }
  }
}
