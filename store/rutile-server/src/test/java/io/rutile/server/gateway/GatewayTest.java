package io.rutile.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetAllStoresResponse;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.PutStoreResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.CallFailures;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.HostPort;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.rpc.server.OnePortServer;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The gateway in front of a fake PD and fake stores, which can hang and die on cue. */
class GatewayTest {
  private static final long CLUSTER = 7;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Map<Long, FakeStore> registeredStores = new ConcurrentHashMap<>();
  private final FakeStore first = new FakeStore(1);
  private final FakeStore second = new FakeStore(2);
  private final OnePortServer pd = OnePortServer.builder().service(new FakePd(true)).start();
  private volatile OnePortServer leader = pd;
  private final MemoryQuota quota = new MemoryQuota(8 << 20);
  private final Gateway gateway =
      Gateway.start(
          new Gateway.Config(new HostPort("127.0.0.1", 0), null, List.of(address(pd)), null),
          quota);
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final String dialed = "localhost:" + gateway.port();
  private final Channel channel = channels.channel(dialed);

  @AfterEach
  void closeAndCheckQuotaIsReleased() {
    try (pd;
        first;
        second;
        gateway) {
      channels.close();
      until(() -> quota.usedBytes() == 0);
    }
  }

  @Test
  void pdAndStoreAddressesAreRewrittenToTheDialedAddress() {
    var stub = PDGrpc.newBlockingStub(channel);
    GetMembersResponse members = stub.getMembers(GetMembersRequest.getDefaultInstance());
    assertThat(members.getMembersList()).containsExactly(members.getLeader());
    assertThat(members.getLeader().getClientUrlsList()).containsExactly("http://" + dialed);
    assertThat(stub.getAllStores(GetAllStoresRequest.getDefaultInstance()).getStoresList())
        .map(Store::getAddress)
        .containsExactly(dialed, dialed);
  }

  @Test
  void followsPdsLeader() {
    try (OnePortServer next = OnePortServer.builder().service(new FakePd(false)).start()) {
      leader = next;
      var stub = PDGrpc.newBlockingStub(channel);
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() ->
              stub.getAllStores(GetAllStoresRequest.getDefaultInstance()).getStoresCount() == 2);
    }
  }

  @Test
  void aFrameIsSplitByStore() {
    BatchStream batches = new BatchStream();
    batches.send(put(2), put(1), put(9), put(0), put(2));
    batches.requests.onCompleted();

    assertThat(batches.end.join().isOk()).isTrue();
    assertThat(Stream.of(0, 1, 4).map(id -> batches.put(id).getError()))
        .containsExactly("2", "1", "2");
    assertThat(batches.put(2).getRegionError().getMessage()).endsWith("PD does not list it");
    assertThat(batches.put(3).getRegionError().getMessage()).isEqualTo(StoreCalls.NO_STORE_MESSAGE);
  }

  @Test
  void storeCrashLeavesWritesUndeterminedAndTheStreamOpen() {
    first.responds = false;
    BatchStream batches = new BatchStream();
    batches.send(put(1));
    var unary = TikvGrpc.newFutureStub(channel).rawPut(put(1));
    until(() -> first.received.get() == 2);
    first.close();

    assertThat(batches.response(0)).isEqualTo(Response.getDefaultInstance());
    assertThat(codeOf(unary::get)).isIn(Status.Code.UNAVAILABLE, Status.Code.CANCELLED);
    batches.send(put(1), put(2));
    assertThat(batches.put(1).getRegionError().hasNotLeader()).isTrue();
    assertThat(batches.put(2).getError()).isEqualTo("2");
    assertThat(tikv().rawPut(put(1)).getRegionError().hasNotLeader()).isTrue();
    CommitRequest commit = CommitRequest.newBuilder().setContext(put(1).getContext()).build();
    assertThat(codeOf(() -> tikv().kvCommit(commit))).isEqualTo(Status.Code.UNAVAILABLE);

    try (FakeStore moved = new FakeStore(1)) {
      until(() -> !tikv().rawPut(put(1)).hasRegionError());
      batches.send(put(1));
      assertThat(batches.put(3).getError()).isEqualTo("1");
      assertThat(moved.received).as("no earlier write is sent again").hasValue(2);
    }
  }

  @Test
  void batchedWritesThatAStartingStoreRefusedGetARegionError() {
    first.failureStatus = CallFailures.NOT_READY;
    second.failureStatus = Status.UNAVAILABLE;
    BatchStream batches = new BatchStream();
    batches.send(put(1), put(2));

    assertThat(batches.put(0).getRegionError().hasNotLeader()).isTrue();
    assertThat(batches.response(1)).as("undetermined").isEqualTo(Response.getDefaultInstance());
  }

  @Test
  void aStoreThatDoesNotReadNeitherFillsTheMemoryNorDelaysOthers() {
    first.reads = false;
    BatchStream batches = new BatchStream();
    var large = put(1).toBuilder().setValue(ByteString.copyFrom(new byte[1 << 20])).build();
    for (int i = 0; i < 12; i++) {
      batches.send(large);
    }
    batches.send(large.toBuilder().setContext(put(2).getContext()).build());

    assertThat(batches.put(12).getError()).isEqualTo("2");
    assertThat(batches.responses.values())
        .anyMatch(item -> item.getRawPut().getRegionError().hasServerIsBusy());
    assertThat(quota.usedBytes()).isLessThanOrEqualTo(quota.limitBytes() / 2);
  }

  @Test
  void unaryRequestsForAHungStoreLeaveRoomForOthers() {
    first.responds = false;
    var large = put(1).toBuilder().setValue(ByteString.copyFrom(new byte[3 << 20])).build();
    var _ = TikvGrpc.newFutureStub(channel).rawPut(large);
    until(() -> first.received.get() == 1);

    assertThat(catchThrowable(() -> tikv().rawPut(large)))
        .hasMessageContaining(StoreCalls.QUOTA_EXCEEDED_MESSAGE);
    assertThat(tikv().rawPut(put(2)).getError()).isEqualTo("2");
  }

  @Test
  void anUnreadResponseLeavesRoomForOthers() {
    first.putResponse = RawPutResponse.newBuilder().setError("x".repeat(17 << 20)).build();
    CompletableFuture<Metadata> started = new CompletableFuture<>();
    try (ChannelPool slow = new ChannelPool(ChannelOptions.DEFAULT)) {
      var unread = slow.channel(dialed).newCall(TikvGrpc.getRawPutMethod(), CallOptions.DEFAULT);
      unread.start(
          new ClientCall.Listener<>() {
            @Override
            public void onHeaders(Metadata headers) {
              started.complete(headers); // The headers are flushed together with the response.
            }
          },
          new Metadata());
      unread.sendMessage(put(1));
      unread.halfClose();
      started.join();

      assertThat(tikv().rawPut(put(2)).getError()).isEqualTo("2");
    }
  }

  @Test
  void activeClientsDoNotShareAConnectionToAStore() {
    BatchStream batches = new BatchStream();
    batches.send(put(1));
    assertThat(batches.put(0)).isEqualTo(tikv().rawPut(put(1)));
    assertThat(first.clientAddresses).hasSize(1);

    for (int other = 1; other <= 3; other++) {
      assertThat(TikvGrpc.newBlockingStub(channels.channel(dialed, other)).rawPut(put(1)))
          .isEqualTo(first.putResponse);
    }
    assertThat(first.clientAddresses)
        .as("one after another, the others reuse a second one")
        .hasSize(2);
  }

  @Test
  void anOversizedRequestIsRejectedAndTheStreamStaysOpen() {
    BatchStream batches = new BatchStream();
    batches.send(
        put(1).toBuilder().setValue(ByteString.copyFrom(new byte[9 << 20])).build(), put(2));
    batches.send(put(1));

    assertThat(batches.put(0).getRegionError().hasRaftEntryTooLarge()).isTrue();
    assertThat(batches.put(0).getRegionError().getMessage()).contains("too large for the gateway");
    assertThat(batches.put(1).getRegionError().hasServerIsBusy()).isTrue();
    assertThat(batches.put(2).getError()).isEqualTo("1");
  }

  @Test
  void oversizedResponseErrorSuggestsALargerHeap() {
    first.putResponse = RawPutResponse.newBuilder().setError("x".repeat(32 << 20)).build();
    assertThat(catchThrowable(() -> tikv().rawPut(put(1))))
        .hasMessageContainingAll("OUT_OF_RANGE", "RUTILE_HEAP");
  }

  @Test
  void denialByOneStoreLeavesWritesToOthersUndetermined() {
    first.responds = false;
    second.failureStatus = Status.PERMISSION_DENIED;
    BatchStream batches = new BatchStream();
    batches.send(put(1));
    until(() -> first.received.get() == 1);
    batches.send(put(2));

    assertThat(batches.end.join().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(batches.responses).isEqualTo(Map.of(0L, Response.getDefaultInstance()));
  }

  @Test
  void aStoreThatIsUnhealthyOrRemovedGetsNoRequests() {
    assertThat(tikv().rawPut(put(1))).isEqualTo(first.putResponse);
    first.server.setServing(false);
    registeredStores.remove(2L);
    until(() -> tikv().rawPut(put(1)).getRegionError().hasNotLeader());
    until(() -> tikv().rawPut(put(2)).getRegionError().hasNotLeader());
    first.server.setServing(true);
    until(() -> !tikv().rawPut(put(1)).hasRegionError());
    assertThat(first.clientAddresses)
        .as("a store that is back gets new connections")
        .hasSizeGreaterThan(1);
  }

  @Test
  void unroutableCallsGetATypedError() {
    Map.of(
            TikvGrpc.getRawPutMethod(), Status.Code.INVALID_ARGUMENT,
            ChangeDataGrpc.getEventFeedV2Method(), Status.Code.INVALID_ARGUMENT,
            TikvGrpc.getBatchCommandsMethod(), Status.Code.INTERNAL,
            TikvGrpc.getBatchRaftMethod(), Status.Code.UNIMPLEMENTED,
            DebugGrpc.getGetMethod(), Status.Code.UNIMPLEMENTED,
            PDGrpc.getPutStoreMethod(), Status.Code.UNIMPLEMENTED)
        .forEach((method, code) -> {
          var call = channel.newCall(Messages.opaque(method), CallOptions.DEFAULT);
          assertThat(codeOf(ClientCalls.futureUnaryCall(call, new byte[] {10, 99})::get))
              .as(method.getFullMethodName())
              .isEqualTo(code);
        });
    var foreign =
        TikvGrpc.newBlockingStub(channels.channel(new ServerTarget(CLUSTER + 1, 1, dialed)));
    assertThat(catchThrowable(() -> foreign.rawPut(put(1))))
        .hasMessageContaining("cluster ID mismatch");
    assertThat(first.received).hasValue(0);
  }

  private TikvGrpc.TikvBlockingStub tikv() {
    return TikvGrpc.newBlockingStub(channel);
  }

  private static Status.Code codeOf(Callable<?> call) {
    return Status.fromThrowable(catchThrowable(call::call)).getCode();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(condition);
  }

  private static String address(OnePortServer server) {
    return "127.0.0.1:" + server.port();
  }

  private static RawPutRequest put(long store) {
    return RawPutRequest.newBuilder()
        .setContext(
            Context.newBuilder()
                .setRegionId(3)
                .setPeer(Peer.newBuilder().setId(4).setStoreId(store)))
        .build();
  }

  private static <T> void reply(StreamObserver<T> out, T response) {
    out.onNext(response);
    out.onCompleted();
  }

  private record Receiver<T>(Consumer<T> messages, Consumer<Status> end)
      implements StreamObserver<T> {
    @Override
    public void onNext(T message) {
      messages.accept(message);
    }

    @Override
    public void onError(Throwable failure) {
      end.accept(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      end.accept(Status.OK);
    }
  }

  /** A client's stream, whose requests are numbered from 0. */
  private final class BatchStream {
    final Map<Long, Response> responses = new ConcurrentHashMap<>();
    final CompletableFuture<Status> end = new CompletableFuture<>();
    final StreamObserver<BatchCommandsRequest> requests =
        TikvGrpc.newStub(channel).batchCommands(new Receiver<>(this::receive, end::complete));
    private long nextId;

    void send(RawPutRequest... puts) {
      var frame = BatchCommandsRequest.newBuilder();
      for (RawPutRequest put : puts) {
        frame.addRequestIds(nextId++).addRequests(Request.newBuilder().setRawPut(put));
      }
      requests.onNext(frame.build());
    }

    private void receive(BatchCommandsResponse frame) {
      for (int i = 0; i < frame.getResponsesCount(); i++) {
        responses.put(frame.getRequestIds(i), frame.getResponses(i));
      }
    }

    Response response(long id) {
      until(() -> responses.containsKey(id));
      return responses.get(id);
    }

    RawPutResponse put(long id) {
      return response(id).getRawPut();
    }
  }

  /** A store that identifies itself by putting its ID in the error field of each response. */
  private final class FakeStore extends TikvGrpc.TikvImplBase
      implements ServerInterceptor, AutoCloseable {
    final OnePortServer server = OnePortServer.builder().service(this).interceptor(this).start();
    final Set<SocketAddress> clientAddresses = ConcurrentHashMap.newKeySet();
    final String address = address(server);
    final AtomicInteger received = new AtomicInteger();
    volatile RawPutResponse putResponse;
    volatile boolean reads = true;
    volatile boolean responds = true;
    volatile Status failureStatus = Status.OK;

    FakeStore(long id) {
      putResponse = RawPutResponse.newBuilder().setError(Long.toString(id)).build();
      registeredStores.put(id, this);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (TikvGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
        clientAddresses.add(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      }
      return next.startCall(call, headers);
    }

    @Override
    public void rawPut(RawPutRequest request, StreamObserver<RawPutResponse> out) {
      received.incrementAndGet();
      if (responds) {
        reply(out, putResponse);
      }
    }

    @Override
    public StreamObserver<BatchCommandsRequest> batchCommands(
        StreamObserver<BatchCommandsResponse> out) {
      if (!reads) {
        ((ServerCallStreamObserver<?>) out).disableAutoRequest();
      }
      return new Receiver<>(frame -> serve(frame, out), _ -> {});
    }

    private void serve(BatchCommandsRequest frame, StreamObserver<BatchCommandsResponse> out) {
      received.addAndGet(frame.getRequestsCount());
      if (!failureStatus.isOk()) {
        out.onError(failureStatus.asException());
      } else if (responds) {
        for (long id : frame.getRequestIdsList()) {
          out.onNext(
              BatchCommandsResponse.newBuilder()
                  .addRequestIds(id)
                  .addResponses(Response.newBuilder().setRawPut(putResponse))
                  .build());
        }
      }
    }

    @Override
    public void close() {
      server.close();
    }
  }

  private final class FakePd extends PDGrpc.PDImplBase {
    private final boolean isInitialLeader;

    FakePd(boolean isInitialLeader) {
      this.isInitialLeader = isInitialLeader;
    }

    @Override
    public void getMembers(GetMembersRequest request, StreamObserver<GetMembersResponse> out) {
      Member self = Member.newBuilder().addClientUrls("http://" + address(leader)).build();
      reply(
          out,
          GetMembersResponse.newBuilder()
              .setHeader(ResponseHeader.newBuilder().setClusterId(CLUSTER))
              .addMembers(self)
              .setLeader(self)
              .build());
    }

    @Override
    public void getAllStores(
        GetAllStoresRequest request, StreamObserver<GetAllStoresResponse> out) {
      if (isInitialLeader && !leader.equals(pd)) {
        out.onError(Status.UNAVAILABLE.withDescription("not leader").asException());
        return;
      }
      var response = GetAllStoresResponse.newBuilder();
      registeredStores.forEach(
          (id, store) -> response.addStoresBuilder().setId(id).setAddress(store.address));
      reply(out, response.build());
    }

    @Override
    public void putStore(PutStoreRequest request, StreamObserver<PutStoreResponse> out) {
      reply(out, PutStoreResponse.getDefaultInstance());
    }
  }
}
