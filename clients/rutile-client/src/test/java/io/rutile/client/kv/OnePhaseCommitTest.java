package io.rutile.client.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.MemComparable;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusResponse;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.PrewriteResponse;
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
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a one-phase commit that took effect although its response was lost. */
@Timeout(30)
@SuppressWarnings("deprecation") // The deprecated forwarding classes are under test too.
class OnePhaseCommitTest {
  private static final byte[] LEFT = {'a'};
  private static final byte[] RIGHT = {'x'};
  private static final byte[] MIDDLE = MemComparable.encode(new byte[] {'m'});
  private static final Peer PEER = Peer.newBuilder().setId(2).setStoreId(1).build();

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final ResponseDroppingStore store = new ResponseDroppingStore();
  private final AtomicLong timestamps = new AtomicLong(100);
  private volatile boolean splitsOnCommit;
  private Server server;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(store)
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    channels.close();
    server.shutdownNow();
  }

  @ParameterizedTest(name = "async commit too: {0}, region split meanwhile: {1}")
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void isReportedWithItsOwnTimestamp(boolean async, boolean split) {
    splitsOnCommit = split;
    TxnClient client = new TxnClient(channels, pd(), KeyMode.TXN_V1, Clock.system());
    Transaction transaction = client.begin(new TxnOptions(async, true, 20_000));
    transaction.put(LEFT, LEFT);
    transaction.put(RIGHT, RIGHT);
    long reported = transaction.commit();
    assertThat(store.committedTs).isPositive();
    assertThat(reported).isEqualTo(store.committedTs);
  }

  private PdClient pd() {
    return (PdClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {PdClient.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "tso" -> CompletableFuture.completedFuture(timestamps.addAndGet(10));
                  case "getRegion" ->
                      CompletableFuture.completedFuture(Optional.of(region((byte[]) arguments[0])));
                  case "clusterId" -> 7L;
                  case "getStore" ->
                      CompletableFuture.completedFuture(
                          Store.newBuilder()
                              .setId(1)
                              .setAddress("127.0.0.1:" + server.getPort())
                              .build());
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private RegionInfo region(byte[] key) {
    Region.Builder region = Region.newBuilder().setId(3).addPeers(PEER);
    if (splitsOnCommit && store.committedTs != 0) {
      if (Bytes.compare(key, MIDDLE) < 0) {
        region.setEndKey(ByteString.copyFrom(MIDDLE));
      } else {
        region.setId(4).setStartKey(ByteString.copyFrom(MIDDLE));
      }
    }
    return new RegionInfo(region.build(), PEER, List.of(), List.of(), null);
  }

  /** Commits in one phase and drops the response, then answers retries as a real store would. */
  private static final class ResponseDroppingStore extends TikvGrpc.TikvImplBase {
    volatile long committedTs;

    @Override
    public void kvPrewrite(PrewriteRequest request, StreamObserver<PrewriteResponse> responses) {
      if (committedTs == 0) {
        assertThat(request.getTryOnePc()).isTrue();
        committedTs = Math.max(request.getMinCommitTs(), request.getStartVersion() + 1) + 3;
        responses.onError(Status.UNAVAILABLE.withDescription("cut").asRuntimeException());
        return;
      }
      PrewriteResponse.Builder response = PrewriteResponse.newBuilder();
      if (request.getTryOnePc()) {
        response.setOnePcCommitTs(committedTs);
      } else if (request.getUseAsyncCommit()) {
        response.setMinCommitTs(committedTs);
      }
      respond(response.build(), responses);
    }

    @Override
    public void kvCheckTxnStatus(
        CheckTxnStatusRequest request, StreamObserver<CheckTxnStatusResponse> responses) {
      respond(CheckTxnStatusResponse.newBuilder().setCommitVersion(committedTs).build(), responses);
    }

    @Override
    public void kvCommit(CommitRequest request, StreamObserver<CommitResponse> responses) {
      respond(
          CommitResponse.newBuilder().setCommitVersion(request.getCommitVersion()).build(),
          responses);
    }

    private static <A> void respond(A response, StreamObserver<A> responses) {
      responses.onNext(response);
      responses.onCompleted();
    }
  }
}
