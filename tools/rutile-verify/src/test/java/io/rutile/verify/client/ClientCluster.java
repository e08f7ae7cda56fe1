package io.rutile.verify.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.KeyCodec;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.internal.route.Cluster;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.client.internal.route.Route;
import io.rutile.client.internal.route.Router;
import io.rutile.client.internal.rpc.Rpc;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.server.OneNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** One store and PD in this JVM, an application client, and a view of the cluster beneath it. */
final class ClientCluster implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);
  static final ClientOptions PATIENT =
      ClientOptions.DEFAULT.withConnectTimeout(PATIENCE).withTimeout(PATIENCE);

  final OneNode node;
  final Rutile db;
  final PdClient pd;
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final Router router;

  ClientCluster(Path directory, Map<String, String> settings, ClientOptions options) {
    node = OneNode.start(directory, settings);
    db = connect(options);
    pd = GrpcPdClient.connect(channels, List.of(node.pd.clientUrl()), Clock.system(), PATIENCE);
    router = new Router(new Cluster(channels, pd, Clock.system()), Keyspace.TXN_V1);
  }

  Rutile connect(ClientOptions options) {
    return Rutile.connect(node.pd.clientUrl(), options);
  }

  /** Sends a request as another client would. */
  <Q extends MessageLite, A> A send(Bytes key, Rpc<Q, A> rpc, Function<Context, Q> request) {
    return router.send(key.toByteArray(), rpc, request, router.backoff(PATIENCE)).join();
  }

  /** Delivers a request with the context that it already has, as a late message arrives. */
  <Q extends MessageLite, A> A resend(Rpc<Q, A> rpc, Q request) {
    A response =
        ClientCalls.blockingUnaryCall(
            channels.channel(node.store.address()), rpc.method(), CallOptions.DEFAULT, request);
    assertThat(rpc.regionError(response)).isNull();
    return response;
  }

  /** The locks in the region of a key whose keys start with it. */
  List<LockInfo> locks(Bytes prefix) {
    ScanLockRequest.Builder request = ScanLockRequest.newBuilder().setMaxVersion(db.timestamp());
    return send(prefix, Rpc.SCAN_LOCK, c -> request.setContext(c).build()).getLocksList().stream()
        .filter(lock -> Bytes.of(lock.getKey().toByteArray()).startsWith(prefix))
        .toList();
  }

  /** Splits at the key as it is for {@code raw}, and otherwise at its encoded form. */
  void split(String key, boolean raw) {
    byte[] bound = raw ? key.getBytes(UTF_8) : KeyCodec.encode(key.getBytes(UTF_8));
    SplitRegionRequest.Builder request =
        SplitRegionRequest.newBuilder().setIsRawKv(raw).addSplitKeys(ByteString.copyFromUtf8(key));
    await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          Region region = pd.getRegion(bound).join().map(RegionInfo::region).orElse(null);
          if (region == null || region.getStartKey().equals(ByteString.copyFrom(bound))) {
            return region != null;
          }
          TikvGrpc.newBlockingStub(channels.channel(node.store.address()))
              .splitRegion(request.setContext(Route.contextOf(region, region.getPeers(0))).build());
          return false;
        });
  }

  @Override
  public void close() {
    db.close();
    pd.close();
    channels.close();
    node.close();
  }
}
