package io.rutile.server.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.clock.ThreadTimers;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.debugpb.GetStoreInfoRequest;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawGetResponse;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.server.OnePortServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ForwardingInterceptorTest {
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final ThreadTimers timers = new ThreadTimers("test-timer");
  private final KnownStores stores =
      new KnownStores(
          Clock.system(),
          timers,
          () -> 7,
          () -> CompletableFuture.supplyAsync(() -> List.copyOf(this.members)));
  private final List<Store> members = new CopyOnWriteArrayList<>();
  private final AtomicInteger farConnections = new AtomicInteger();
  private OnePortServer near;
  private Server far;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    far =
        listener()
            .addTransportFilter(new ConnectionCounter())
            .addService(new NamedService("far"))
            .intercept(new IdentityCheck(() -> 7, () -> 2))
            .build()
            .start();
    near =
        OnePortServer.builder()
            .onEventLoop()
            .service(new NamedService("near"))
            .service(new DebugGrpc.DebugImplBase() {})
            .interceptor(new ForwardingInterceptor("near:1", stores, channels, 2))
            .start();
    members.add(Store.newBuilder().setAddress(address(far)).build());
    channel = NettyChannelBuilder.forTarget(address(near)).usePlaintext().build();
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow();
    channels.close();
    timers.close();
    near.close();
    far.shutdownNow().awaitTermination();
  }

  @Test
  void aCallWithoutTargetIsServedHere() {
    assertThat(
            TikvGrpc.newBlockingStub(channel).rawGet(RawGetRequest.getDefaultInstance()).getError())
        .isEqualTo("near");
  }

  @Test
  void aCallForAnotherStoreIsAnsweredByThatStore() {
    assertThat(stubForwardedTo(address(far)).rawGet(RawGetRequest.getDefaultInstance()).getError())
        .isEqualTo("far");
  }

  @Test
  void aServerIsNotContactedUntilItJoinsTheCluster() {
    Store joining = members.removeFirst();
    assertThatThrownBy(
            () -> stubForwardedTo(address(far)).rawGet(RawGetRequest.getDefaultInstance()))
        .hasMessageContainingAll("INVALID_ARGUMENT", "not a store of this cluster");
    assertThat(farConnections).hasValue(0);
    members.add(joining);
    for (int i = 0; i < 10; i++) {
      assertThat(
              stubForwardedTo(address(far)).rawGet(RawGetRequest.getDefaultInstance()).getError())
          .isEqualTo("far");
    }
    assertThat(farConnections).hasValue(2);
  }

  @Test
  void otherServicesAndCallsBetweenStoresAreNotForwarded() {
    var debug =
        DebugGrpc.newBlockingStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(header(address(far))));
    assertThatThrownBy(() -> debug.getStoreInfo(GetStoreInfoRequest.getDefaultInstance()))
        .hasMessageContaining("UNIMPLEMENTED");
    assertThatThrownBy(() ->
            stubForwardedTo(address(far)).checkLeader(CheckLeaderRequest.getDefaultInstance()))
        .hasMessageContaining("UNIMPLEMENTED");
    assertThat(farConnections).hasValue(0);
  }

  @Test
  void aCallForwardedToTheSameStoreEndsThere() {
    members.add(Store.newBuilder().setAddress(address(near)).build());
    for (String target : List.of("", "near:1", address(near))) {
      assertThat(stubForwardedTo(target).rawGet(RawGetRequest.getDefaultInstance()).getError())
          .isEqualTo("near");
    }
  }

  @Test
  void anotherStoreAtTheTargetAddressRejectsTheCall() {
    members.set(0, members.getFirst().toBuilder().setId(3).build());
    assertThatThrownBy(
            () -> stubForwardedTo(address(far)).rawGet(RawGetRequest.getDefaultInstance()))
        .hasMessage("UNAVAILABLE: store ID mismatch: expected 3, reached 2");
  }

  @Test
  void anUnreachableTargetIsUnavailable() {
    String target = address(far);
    far.shutdownNow();
    StatusRuntimeException failure =
        Assertions.assertThrows(
            StatusRuntimeException.class,
            () -> stubForwardedTo(target).rawGet(RawGetRequest.getDefaultInstance()));
    assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void aStreamIsProxiedInBothDirectionsUntilItsEnd() {
    List<Long> ids = new CopyOnWriteArrayList<>();
    List<String> ends = new CopyOnWriteArrayList<>();
    StreamObserver<BatchCommandsRequest> requests =
        TikvGrpc.newStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(header(address(far))))
            .batchCommands(
                new StreamObserver<>() {
                  @Override
                  public void onNext(BatchCommandsResponse response) {
                    ids.add(response.getRequestIds(0));
                  }

                  @Override
                  public void onError(Throwable failure) {
                    ends.add(failure.toString());
                  }

                  @Override
                  public void onCompleted() {
                    ends.add("completed");
                  }
                });
    for (long id = 0; id < 1000; id++) {
      requests.onNext(BatchCommandsRequest.newBuilder().addRequestIds(id).build());
    }
    requests.onCompleted();
    await().until(() -> !ends.isEmpty());
    assertThat(ends).containsExactly("completed");
    assertThat(ids).hasSize(1000).isSorted();
  }

  private TikvGrpc.TikvBlockingStub stubForwardedTo(String target) {
    return TikvGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(header(target)));
  }

  private static Metadata header(String target) {
    Metadata header = new Metadata();
    header.put(ForwardingInterceptor.FORWARDED_HOST, target);
    return header;
  }

  private static NettyServerBuilder listener() {
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .directExecutor();
  }

  private final class ConnectionCounter extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes attributes) {
      farConnections.incrementAndGet();
      return attributes;
    }
  }

  private static String address(Server server) {
    return "127.0.0.1:" + server.getPort();
  }

  private static String address(OnePortServer server) {
    return "127.0.0.1:" + server.port();
  }

  /** Puts its name into each response. */
  private static final class NamedService extends TikvGrpc.TikvImplBase {
    private final String name;

    NamedService(String name) {
      this.name = name;
    }

    @Override
    public void rawGet(RawGetRequest request, StreamObserver<RawGetResponse> call) {
      call.onNext(RawGetResponse.newBuilder().setError(name).build());
      call.onCompleted();
    }

    @Override
    public StreamObserver<BatchCommandsRequest> batchCommands(
        StreamObserver<BatchCommandsResponse> call) {
      return new StreamObserver<>() {
        @Override
        public void onNext(BatchCommandsRequest request) {
          call.onNext(
              BatchCommandsResponse.newBuilder().addRequestIds(request.getRequestIds(0)).build());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          call.onCompleted();
        }
      };
    }
  }
}
