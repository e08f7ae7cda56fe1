package io.rutile.client.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.RawCASRequest;
import io.rutile.proto.kvrpcpb.RawCASResponse;
import io.rutile.proto.kvrpcpb.RawDeleteRequest;
import io.rutile.proto.kvrpcpb.RawDeleteResponse;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the raw client's handling of lost responses. */
@Timeout(30)
@SuppressWarnings("deprecation") // The deprecated forwarding classes are under test too.
class RawClientTest {
  private static final byte[] KEY = {'k'};
  private static final byte[] VALUE = {'v'};
  private static final Peer LEADER = Peer.newBuilder().setId(2).setStoreId(1).build();
  private static final Peer FOLLOWER = Peer.newBuilder().setId(4).setStoreId(2).build();

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final ResponseDroppingStore store = new ResponseDroppingStore();
  private final AtomicInteger connectionsToRefuse = new AtomicInteger();
  private final AtomicInteger lookupsLeft = new AtomicInteger(Integer.MAX_VALUE);
  private Server server;
  private RawClient client;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(store)
            .build()
            .start();
    client = new RawClient(channels, pd(List.of(LEADER)), KeyMode.RAW_V1, Clock.system());
  }

  @AfterEach
  void stop() {
    channels.close();
    server.shutdownNow();
  }

  @Test
  void deleteIsRetriedAfterALostResponse() {
    client.delete(KEY, false);
    assertThat(store.deletes).hasValue(2);
  }

  @Test
  void atomicDeleteIsNotRetriedOnceSent() {
    assertUndetermined(() -> client.delete(KEY, true));
    assertThat(store.deletes).hasValue(1);
  }

  @Test
  void swapIsNotRetriedOnceSent() {
    assertUndetermined(() -> client.compareAndSwap(KEY, Optional.empty(), VALUE));
    assertThat(store.swaps).hasValue(1);
  }

  @Test
  void unsentSwapIsRetried() {
    store.dropNextResponse = false;
    connectionsToRefuse.set(1);
    assertThat(client.compareAndSwap(KEY, Optional.empty(), VALUE).swapped()).isTrue();
    assertThat(connectionsToRefuse).hasNegativeValue();
    assertThat(store.swaps).hasValue(1);
  }

  @Test
  void lostResponseStaysUndeterminedWhenRetriesFail() throws IOException {
    store.onDrop = () -> connectionsToRefuse.set(Integer.MAX_VALUE);
    RawClient fastClockClient = fastClockClient();
    assertFailsWith(KvException.Kind.UNDETERMINED, () -> fastClockClient.delete(KEY, false));
    assertThat(store.deletes).hasValue(1);
  }

  @Test
  void unsentWriteTimesOutWithoutEffect() throws IOException {
    connectionsToRefuse.set(Integer.MAX_VALUE);
    RawClient fastClockClient = fastClockClient();
    assertFailsWith(KvException.Kind.TIMEOUT, () -> fastClockClient.delete(KEY, false));
    assertThat(store.deletes).hasValue(0);
  }

  @Test
  void retrySucceedsWhilePdIsDown() {
    store.onDrop = () -> lookupsLeft.set(0);
    client.delete(KEY, false);
    assertThat(store.deletes).hasValue(2);
  }

  @Test
  void internalErrorIsUndetermined() {
    store.dropStatus = Status.INTERNAL;
    assertUndetermined(() -> client.delete(KEY, false));
    assertThat(store.deletes).hasValue(1);
  }

  @Test
  void denialIsADefiniteFailure() {
    store.dropStatus = Status.PERMISSION_DENIED;
    assertFailsWith(KvException.Kind.ABORTED, () -> client.delete(KEY, false));
  }

  @Test
  void triesOtherPeersBeforePdWhenLeaderIsDown() throws IOException {
    store.dropNextResponse = false;
    connectionsToRefuse.set(Integer.MAX_VALUE);
    RawClient twoPeerClient =
        new RawClient(channels, pd(List.of(LEADER, FOLLOWER)), KeyMode.RAW_V1, Clock.system());
    lookupsLeft.set(1);
    twoPeerClient.delete(KEY, false);
    assertThat(store.deletes).hasValue(1);
  }

  @Test
  void pdIsAskedAgainWhenNoPeerIsReached() throws IOException {
    store.dropNextResponse = false;
    connectionsToRefuse.set(2);
    List<Peer> peers = List.of(LEADER, LEADER.toBuilder().setId(5).build());
    RawClient twoPeerClient = new RawClient(channels, pd(peers), KeyMode.RAW_V1, Clock.system());
    twoPeerClient.delete(KEY, false);
    assertThat(lookupsLeft).hasValueLessThan(Integer.MAX_VALUE - 1);
  }

  /** Returns a client whose clock runs a hundred times faster. */
  private RawClient fastClockClient() throws IOException {
    Clock fast =
        new Clock() {
          @Override
          public long wallMillis() {
            return monotonicNanos() / 1_000_000;
          }

          @Override
          public long monotonicNanos() {
            return System.nanoTime() * 100;
          }
        };
    return new RawClient(channels, pd(List.of(LEADER)), KeyMode.RAW_V1, fast);
  }

  private static void assertUndetermined(Runnable call) {
    assertFailsWith(KvException.Kind.UNDETERMINED, call);
  }

  private static void assertFailsWith(KvException.Kind kind, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(KvException.class, e -> assertThat(e.kind()).isEqualTo(kind));
  }

  /**
   * Returns a fake PD with one region, led by the first of its peers. The leader's store resolves
   * to a closed port for the first {@code connectionsToRefuse} lookups; all other lookups return
   * the test server.
   */
  private PdClient pd(List<Peer> peers) throws IOException {
    int closedPort;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      closedPort = socket.getLocalPort();
    }
    RegionInfo region =
        new RegionInfo(
            Region.newBuilder().setId(3).addAllPeers(peers).build(),
            peers.get(0),
            List.of(),
            List.of(),
            null);
    return (PdClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {PdClient.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "getRegion" -> {
                    yield lookupsLeft.getAndDecrement() <= 0
                        ? CompletableFuture.failedFuture(
                            new PdException(PdException.Kind.UNAVAILABLE, "gone"))
                        : CompletableFuture.completedFuture(Optional.of(region));
                  }
                  case "clusterId" -> 7L;
                  case "getStore" ->
                      CompletableFuture.completedFuture(
                          Store.newBuilder()
                              .setId(1)
                              .setAddress(
                                  "127.0.0.1:"
                                      + (arguments[0].equals(LEADER.getStoreId())
                                              && connectionsToRefuse.getAndDecrement() > 0
                                          ? closedPort
                                          : server.getPort()))
                              .build());
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  /** Accepts every write and drops the first response. */
  private static final class ResponseDroppingStore extends TikvGrpc.TikvImplBase {
    final AtomicInteger deletes = new AtomicInteger();
    final AtomicInteger swaps = new AtomicInteger();
    volatile boolean dropNextResponse = true;
    volatile Status dropStatus = Status.UNAVAILABLE;
    volatile Runnable onDrop = () -> {};

    @Override
    public void rawDelete(RawDeleteRequest request, StreamObserver<RawDeleteResponse> responses) {
      deletes.incrementAndGet();
      respond(RawDeleteResponse.getDefaultInstance(), responses);
    }

    @Override
    public void rawCompareAndSwap(RawCASRequest request, StreamObserver<RawCASResponse> responses) {
      swaps.incrementAndGet();
      respond(
          RawCASResponse.newBuilder().setSucceed(true).setPreviousNotExist(true).build(),
          responses);
    }

    private <A> void respond(A response, StreamObserver<A> responses) {
      if (dropNextResponse) {
        dropNextResponse = false;
        onDrop.run();
        responses.onError(dropStatus.withDescription("cut").asRuntimeException());
        return;
      }
      responses.onNext(response);
      responses.onCompleted();
    }
  }
}
