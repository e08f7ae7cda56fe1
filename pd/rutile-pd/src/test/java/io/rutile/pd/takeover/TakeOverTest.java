package io.rutile.pd.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.meta.MetaStoreException;
import io.rutile.pd.PdHarness;
import io.rutile.pd.PdImport;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.keyspacepb.KeyspaceState;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.GetAllStoresRequest;
import io.rutile.proto.pdpb.GetGCSafePointRequest;
import io.rutile.proto.pdpb.GetRegionByIDRequest;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.Timestamp;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.TsoResponse;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.server.CallProxy;
import io.rutile.rpc.server.OnePortServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a new PD taking over the cluster of an old PD. The old PD here is also Rutile's, whose key
 * layout mostly matches that of TiKV's PD. Where the layouts differ, the test writes the keys as
 * TiKV's PD would.
 */
class TakeOverTest {
  @TempDir Path directory;

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private PdHarness oldPd;
  private String root;

  @BeforeEach
  void startOldPd() {
    oldPd = new PdHarness(directory.resolve("old"));
    oldPd.bootstrap(3);
    root = "/pd/" + Long.toUnsignedString(oldPd.pd().clusterId()) + "/";
  }

  @AfterEach
  void stopOldPd() {
    oldPd.close();
    channels.close();
  }

  private void put(String key, ByteString value, long lease) {
    KVGrpc.newBlockingStub(channels.channel(oldPd.pd().clientUrl()))
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(value)
                .setLease(lease)
                .build());
  }

  private void put(String key, String value) {
    put(key, ByteString.copyFromUtf8(value), 0);
  }

  /** Writes the leader key as TiKV's PD leader does. */
  private void putLeaderKey() {
    long lease =
        LeaseGrpc.newBlockingStub(channels.channel(oldPd.pd().clientUrl()))
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(1).build())
            .getID();
    put(root + "leader", Member.newBuilder().setName("pd-0").build().toByteString(), lease);
  }

  private String leader() throws Exception {
    var response =
        KVGrpc.newBlockingStub(channels.channel(oldPd.pd().clientUrl()))
            .range(
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(root + "leader")).build());
    return response.getKvsCount() == 0
        ? ""
        : Member.parseFrom(response.getKvs(0).getValue()).getName();
  }

  private static long tso(PDGrpc.PDStub stub, long clusterId) throws Exception {
    CompletableFuture<Timestamp> result = new CompletableFuture<>();
    StreamObserver<TsoRequest> stream =
        stub.tso(
            new StreamObserver<>() {
              @Override
              public void onNext(TsoResponse response) {
                result.complete(response.getTimestamp());
              }

              @Override
              public void onError(Throwable failure) {
                result.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            });
    stream.onNext(
        TsoRequest.newBuilder()
            .setHeader(RequestHeader.newBuilder().setClusterId(clusterId))
            .setCount(1)
            .build());
    Timestamp timestamp = result.get(30, TimeUnit.SECONDS);
    stream.onCompleted();
    return (timestamp.getPhysical() << 18) + timestamp.getLogical();
  }

  @Test
  void theClusterContinuesUnderTheNewPd() throws Exception {
    long clusterId = oldPd.pd().clusterId();
    Region region = PdHarness.region(2, "", "m", 7, 1);
    oldPd.report(
        PdHarness.healthy(region).build(),
        PdHarness.healthy(PdHarness.region(9, "m", "", 7, 1)).build());
    put(
        root + "config",
        """
        {"name": "", "lease": 0, "schedule": {"leader-schedule-limit": 7, "unheard-of": 3,
         "store-limit": {"2": {"add-peer": 25, "remove-peer": 35}}},
         "replication": {"max-replicas": 5, "location-labels": "zone,host"},
         "cluster-version": "7.5.3"}\
        """);
    put(root + "schedule/store_weight/00000000000000000002/leader", "3");
    put(
        root + "rules/" + "7064-64656661756c74",
        """
        {"group_id": "pd", "id": "default", "start_key": "", "end_key": "", "role": "voter",
         "is_witness": false, "count": 5, "version": 1, "create_timestamp": 1797822476}\
        """);
    put(root + "gc/safe_point", Long.toHexString(4711));
    put(root + "scheduler_config/unheard-of-scheduler", "{}");
    KeyspaceMeta keyspace =
        KeyspaceMeta.newBuilder().setId(7).setName("ks").setState(KeyspaceState.ENABLED).build();
    put(root + "keyspaces/id/ks", "7");
    put(root + "keyspaces/meta/00000007", keyspace.toByteString(), 0);
    long ahead = (System.currentTimeMillis() + 3_600_000) * 1_000_000;
    put(root + "timestamp", ByteString.copyFrom(ByteBuffer.allocate(8).putLong(ahead).flip()), 0);
    put("/tidb/store/gcworker/saved_safe_point", "4711");
    putLeaderKey();

    PdServerConfig config = PdServerConfig.single("new", directory.resolve("new"), "127.0.0.1", 0);
    PdImport.takeOver(config, List.of(oldPd.pd().clientUrl()));

    assertThat(leader()).as("the leader that the old members see").isEqualTo("rutile");
    for (int start = 0; start < 2; start++) {
      try (PdServer pd = PdServer.start(config)) {
        assertThat(pd.clusterId()).isEqualTo(clusterId);
        RequestHeader header = RequestHeader.newBuilder().setClusterId(clusterId).build();
        PDGrpc.PDBlockingStub stub = PDGrpc.newBlockingStub(channels.channel(pd.clientUrl()));
        assertThat(
                stub.getAllStores(GetAllStoresRequest.newBuilder().setHeader(header).build())
                    .getStoresList())
            .hasSize(3);
        assertThat(
                stub.getRegionByID(
                        GetRegionByIDRequest.newBuilder().setHeader(header).setRegionId(2).build())
                    .getRegion()
                    .getId())
            .isEqualTo(region.getId());
        assertThat(httpGet(pd, "/regions/count")).contains("\"count\": 2");
        assertThat(
                stub.getGCSafePoint(GetGCSafePointRequest.newBuilder().setHeader(header).build())
                    .getSafePoint())
            .isEqualTo(4711);
        assertThat(tso(PDGrpc.newStub(channels.channel(pd.clientUrl())), clusterId) >> 18)
            .as("above all that the old PD may have allocated")
            .isGreaterThanOrEqualTo(ahead / 1_000_000);
        assertThat(httpGet(pd, "/config"))
            .contains("\"leader-schedule-limit\": 7")
            .contains("\"location-labels\": \"zone,host\"");
        assertThat(httpGet(pd, "/version")).contains("v7.5.3");
        assertThat(httpGet(pd, "/store/2")).contains("\"leader_weight\": 3");
        assertThat(httpGet(pd, "/config/rules")).contains("\"count\": 5");
        assertThat(httpGet(pd, "/stores/limit")).contains("\"add-peer\": 25");
      }
    }
  }

  private static String httpGet(PdServer pd, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(URI.create(pd.clientUrl() + "/pd/api/v1" + path)).build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  @Test
  void aFailedTakeoverLeavesTheOldPdInPlace() throws Exception {
    PdServerConfig config = PdServerConfig.single("new", directory.resolve("new"), "127.0.0.1", 0);
    List<String> urls = List.of(oldPd.pd().clientUrl());
    assertThatThrownBy(() -> PdImport.takeOver(config, urls))
        .isInstanceOf(MetaStoreException.class)
        .hasMessageContaining("has no leader");
    putLeaderKey();
    put("/ms/" + root.substring("/pd/".length()) + "tso/registry/a", "b");
    assertThatThrownBy(() -> PdImport.takeOver(config, urls)).hasMessageContaining("microservices");
    assertThat(leader()).isEqualTo("pd-0");
    try (Socket reserved = new Socket()) { // Reserve a port without listening on it.
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      List<String> unreachable = List.of("http://127.0.0.1:" + reserved.getLocalPort());
      assertThatThrownBy(() -> PdImport.takeOver(config, unreachable))
          .hasMessageContaining("is unreachable")
          .hasMessageNotContaining("\tat ");
    }
  }

  @Test
  void changesAfterAReinstatementAreTakenOverToo() throws Exception {
    PdServerConfig config = PdServerConfig.single("new", directory.resolve("new"), "127.0.0.1", 0);
    List<String> urls = List.of(oldPd.pd().clientUrl());
    put(root + "gc/safe_point", Long.toHexString(1));
    putLeaderKey();
    PdImport.takeOver(config, urls);
    PdImport.takeOver(config, urls); // Repeating the takeover, as after a restart, has no effect.

    try (OldPd pd = OldPd.connect(ChannelOptions.DEFAULT, urls)) {
      assertThat(pd.reinstate()).isTrue();
    }
    put(root + "gc/safe_point", Long.toHexString(2));
    putLeaderKey();
    PdImport.takeOver(config, urls);
    PdServerConfig other =
        PdServerConfig.single("other", directory.resolve("other"), "127.0.0.1", 0);
    assertThatThrownBy(() -> PdImport.takeOver(other, urls)).hasMessageContaining("--give-back");
    try (PdServer pd = PdServer.start(config)) {
      RequestHeader header = RequestHeader.newBuilder().setClusterId(pd.clusterId()).build();
      assertThat(
              PDGrpc.newBlockingStub(channels.channel(pd.clientUrl()))
                  .getGCSafePoint(GetGCSafePointRequest.newBuilder().setHeader(header).build())
                  .getSafePoint())
          .isEqualTo(2);
    }
  }

  @Test
  void stateBeyondTheQuotaIsRejectedWhileTheOldPdStillLeads() throws Exception {
    put(root + "leader", Member.newBuilder().setName("pd-0").build().toByteString(), 0);
    put("/large", "v".repeat(100_000));
    List<String> urls = List.of(oldPd.pd().clientUrl());
    assertThatThrownBy(() ->
            TakeOver.run(directory, ChannelOptions.DEFAULT, urls, "new", 100_000, Clock.system()))
        .hasMessageContaining("raise quota-backend-bytes");
    assertThat(leader()).isEqualTo("pd-0");
    assertThat(new ImportedData(directory).exists()).isFalse();
  }

  @Test
  void stateIsReadInPagesUpToTheHeapLimit() {
    for (int i = 0; i < 17; i++) {
      put("/large/" + i, "v".repeat(1 << 20));
    }
    try (OldPd pd = OldPd.connect(ChannelOptions.DEFAULT, List.of(oldPd.pd().clientUrl()))) {
      assertThat(pd.readAllKeys(new SizeLimit(512 << 20, 0)))
          .filteredOn(pair -> pair.getValue().size() == 1 << 20)
          .hasSize(17);
      assertThatThrownBy(() -> pd.readAllKeys(new SizeLimit(64 << 20, 0)))
          .hasMessageContaining("raise RUTILE_HEAP");
      assertThatThrownBy(() -> pd.regions(new SizeLimit(4 << 10, 0)))
          .hasMessageContaining("raise RUTILE_HEAP");
    }
  }

  @Test
  void binaryKeysAreCopiedUnchanged() {
    List<ByteString> keys = List.of(ByteString.fromHex("7480"), ByteString.fromHex("7481"));
    for (ByteString key : keys) {
      KVGrpc.newBlockingStub(channels.channel(oldPd.pd().clientUrl()))
          .put(PutRequest.newBuilder().setKey(key).build());
    }
    put(root + "leader", Member.newBuilder().setName("pd-0").build().toByteString(), 0);
    PdServerConfig config = PdServerConfig.single("new", directory.resolve("new"), "127.0.0.1", 0);
    PdImport.takeOver(config, List.of(oldPd.pd().clientUrl()));
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.fromHex("74"))
            .setRangeEnd(ByteString.fromHex("75"))
            .build();
    try (PdServer pd = PdServer.start(config)) {
      assertThat(KVGrpc.newBlockingStub(channels.channel(pd.clientUrl())).range(range).getKvsList())
          .extracting(pair -> pair.getKey())
          .isEqualTo(keys);
    }
  }

  @Test
  void aFailedLeaseRevocationReleasesTheLeaderKey() throws Exception {
    putLeaderKey();
    ServerInterceptor failingRevocation =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return call.getMethodDescriptor().getFullMethodName().endsWith("/LeaseRevoke")
                ? next.startCall(call, headers)
                : CallProxy.start(
                    call,
                    headers,
                    channels.channel(oldPd.pd().clientUrl()),
                    CallProxy.WINDOW_BYTES);
          }
        };
    try (OnePortServer proxy =
            OnePortServer.builder()
                .address("127.0.0.1", 0)
                .interceptor(failingRevocation)
                .service(new PDGrpc.PDImplBase() {})
                .service(new KVGrpc.KVImplBase() {})
                .service(new LeaseGrpc.LeaseImplBase() {})
                .start();
        OldPd pd =
            OldPd.connect(ChannelOptions.DEFAULT, List.of("http://127.0.0.1:" + proxy.port()))) {
      assertThatThrownBy(() -> pd.depose("new")).hasMessageContaining("LeaseRevoke");
      assertThat(leader()).isEmpty();
    }
  }

  @Test
  void aDeposedPdCanBeReinstated() throws Exception {
    putLeaderKey();
    try (OldPd pd = OldPd.connect(ChannelOptions.DEFAULT, List.of(oldPd.pd().clientUrl()))) {
      assertThat(pd.reinstate()).as("the old PD still has its own leader").isFalse();
      assertThat(pd.depose("http://127.0.0.1:1")).isBetween(1L, 10L);
      assertThat(leader()).isEqualTo("rutile");
      assertThat(pd.reinstate()).isTrue();
      assertThat(leader()).isEmpty();
    }
  }
}
