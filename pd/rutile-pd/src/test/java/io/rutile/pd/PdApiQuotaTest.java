package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.MetaKv;
import io.rutile.meta.etcd.ScanLimiter;
import io.rutile.pd.config.PdFile;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.DeleteRangeRequest;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrpc;
import io.rutile.proto.etcdserverpb.WatchGrpc;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metastoragepb.GetRequest;
import io.rutile.proto.metastoragepb.MetaStorageGrpc;
import io.rutile.proto.metastoragepb.PutRequest;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.LoadGlobalConfigRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.TsoRequest;
import io.rutile.proto.pdpb.UpdateGCSafePointRequest;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointRequest;
import io.rutile.proto.pdpb.WatchGlobalConfigRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the quotas through PD's own API, its metrics and its watches. */
class PdApiQuotaTest {
  private static final String QUOTA_ERROR = "database space exceeded";
  private static final String TOO_MANY_WATCHES = "too many watches";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String LABEL = "/pd/api/v1/config/region-label/rule";
  private static final String LARGE = "x".repeat(100_000);

  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  @TempDir Path directory;
  private PdServer pd;
  private PDGrpc.PDBlockingStub stub;
  private RequestHeader header;

  @BeforeEach
  void start() {
    open("1MB");
    BootstrapRequest.Builder bootstrap = BootstrapRequest.newBuilder().setHeader(header);
    bootstrap.getStoreBuilder().setId(1).setAddress("mock://1").setVersion("8.5.0");
    bootstrap.getRegionBuilder().setId(2).addPeersBuilder().setId(3).setStoreId(1);
    assertThat(stub.bootstrap(bootstrap.build()).getHeader().hasError()).isFalse();
  }

  private void open(String quota) {
    Map<String, String> settings =
        Map.of(
            "name", "pd",
            "data-dir", directory.toString(),
            "client-urls", "http://127.0.0.1:0",
            "peer-urls", "http://127.0.0.1:0",
            "quota-backend-bytes", quota);
    pd = PdServer.start(PdServerConfig.of(PdFile.load(null, settings, "host")));
    stub = PDGrpc.newBlockingStub(channels.channel(pd.clientUrl()));
    header = RequestHeader.newBuilder().setClusterId(pd.clusterId()).build();
  }

  @AfterEach
  void stop() {
    http.close();
    channels.close();
    pd.close();
  }

  @Test
  void fullQuotaRejectsGrowthButAllowsBookkeeping() throws Exception {
    int rules = 0;
    while (rules < 20 && putLabel("r" + rules).statusCode() == 200) {
      rules++;
    }
    assertThat(rules).isEqualTo(10);
    assertFull(putLabel("another"));
    assertFull(
        send(
            "POST",
            "/pd/api/v1/config/rule",
            "{'group_id':'g','id':'%s','role':'learner','count':1}".formatted(LARGE)));
    assertFull(
        send("POST", "/pd/api/v2/keyspaces", "{'name':'k','config':{'a':'%s'}}".formatted(LARGE)));
    assertFull(send("POST", "/pd/api/v1/store/1/label", "{'zone':'%s'}".formatted(LARGE)));
    assertThatThrownBy(() -> setServiceSafePoint(LARGE)).hasMessageContaining(QUOTA_ERROR);

    setServiceSafePoint("ticdc");
    assertThat(putLabel("r0").statusCode()).isEqualTo(200);
    assertThat(send("DELETE", LABEL + "/r0", "").statusCode()).isEqualTo(200);
    assertThat(putLabel("another").statusCode()).isEqualTo(200);
  }

  /** This can happen after an upgrade from a release that accepted more data. */
  @Test
  void aPdThatStartsOverItsQuotaKeepsTheClusterServing() throws Exception {
    etcdPut("/app/large", 900_000, 0);
    pd.close();
    open("100KB");
    assertThatThrownBy(() -> etcdPut("/app/new", 1, 0)).hasMessageEndingWith(QUOTA_ERROR);
    assertThat(putLabel("r").body()).contains(QUOTA_ERROR, "raise RUTILE_HEAP");

    var tso = PDGrpc.newBlockingV2Stub(stub.getChannel()).tso();
    tso.write(TsoRequest.newBuilder().setHeader(header).setCount(1).build());
    assertThat(tso.read().getTimestamp().getPhysical()).isPositive();
    assertThat(putStore(Store.newBuilder().setId(4))).isEmpty();
    var heartbeat = StoreHeartbeatRequest.newBuilder().setHeader(header);
    heartbeat.getStatsBuilder().setStoreId(4);
    assertThat(stub.storeHeartbeat(heartbeat.build()).getHeader().hasError()).isFalse();
    var split = AskBatchSplitRequest.newBuilder().setHeader(header).setSplitCount(5_000);
    split.getRegionBuilder().setId(2).addPeersBuilder().setId(3).setStoreId(1);
    assertThat(stub.askBatchSplit(split.build()).getIdsCount()).isEqualTo(5_000);
    setServiceSafePoint("ticdc");
    String labels = "{'location-labels':'region,zone,rack,host'}";
    assertThat(send("POST", "/pd/api/v1/config", labels).statusCode()).isEqualTo(200);
    assertThat(send("GET", "/pd/api/v1/config/rule/pd/default", "").body()).contains("rack");
    var gc = UpdateGCSafePointRequest.newBuilder().setHeader(header).setSafePoint(1).build();
    assertThat(stub.updateGCSafePoint(gc).getNewSafePoint()).isOne();
    var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
    long lease = LeaseGrpc.newBlockingStub(stub.getChannel()).leaseGrant(grant).getID();
    etcdPut("/tidb/ddl/fg/owner/1", 36, lease);
    etcdPut("/tidb/ddl/global_schema_version", 3, 0);

    var kv = KVGrpc.newBlockingStub(stub.getChannel());
    var delete = DeleteRangeRequest.newBuilder().setKey(MetaKv.key("/app/large")).build();
    long revision = kv.deleteRange(delete).getHeader().getRevision();
    kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    etcdPut("/app/new", 1, 0);
  }

  @Test
  void storeLabelCountIsLimited() {
    for (int i = 0; i <= 64; i++) {
      Store.Builder store = Store.newBuilder().setId(1);
      store.addLabelsBuilder().setKey("k" + i).setValue("v");
      assertThat(putStore(store)).matches(i < 64 ? "" : ".*too many labels.*");
    }
  }

  @Test
  void listsAreStreamed() throws Exception {
    putLabel("r");
    String rule = "{'group_id':'g','id':'%s','role':'learner','count':1}".formatted(LARGE);
    assertThat(send("POST", "/pd/api/v1/config/rule", rule).statusCode()).isEqualTo(200);
    for (String list : List.of("rules", "rules/group/g", "placement-rule", "region-label/rules")) {
      HttpResponse<String> response = send("GET", "/pd/api/v1/config/" + list, "");
      assertThat(response.body().contains(LARGE)).as(list).isTrue();
      assertThat(response.headers().firstValue("content-length")).as(list).isEmpty();
    }
  }

  @Test
  void scansWaitForASharedPermitAndSmallReadsDoNot() throws Exception {
    var storage = MetaStorageGrpc.newBlockingStub(stub.getChannel());
    var key = GetRequest.newBuilder().setKey(MetaKv.key("a")).build();
    var regions = ScanRegionsRequest.newBuilder().setHeader(header).build();
    List<Callable<Object>> scans =
        List.of(
            () -> storage.get(key.toBuilder().setRangeEnd(MetaKv.key("b")).build()),
            () -> stub.loadGlobalConfig(LoadGlobalConfigRequest.getDefaultInstance()),
            () -> stub.scanRegions(regions),
            () -> send("GET", "/pd/api/v1/regions", ""),
            () -> send("GET", "/pd/api/v1/config/rules", ""),
            () -> send("GET", "/pd/api/v1/config/placement-rule", ""),
            () -> send("GET", "/pd/api/v1/config/region-label/rules", ""),
            () -> send("GET", "/pd/api/v2/keyspaces", ""),
            () -> send("GET", "/resource-manager/api/v1/config/groups", ""));
    List<Future<Object>> results = new ArrayList<>();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      Runnable withAllPermits =
          () -> {
            scans.forEach(scan -> results.add(clients.submit(scan)));
            await().atMost(TIMEOUT).until(() -> ScanLimiter.waitingCount() == scans.size());
            assertThat(storage.get(key).getCount()).isZero();
            assertThat(stub.scanRegions(regions.toBuilder().setLimit(128).build()).hasHeader())
                .isTrue();
          };
      ScanLimiter.run(() -> ScanLimiter.run(withAllPermits));
    }
    assertThat(results).allMatch(result -> result.state() == Future.State.SUCCESS);
  }

  private void etcdPut(String key, int valueBytes, long lease) {
    var put = MetaKv.putOp(key, new byte[valueBytes]).getRequestPut().toBuilder().setLease(lease);
    KVGrpc.newBlockingStub(stub.getChannel()).put(put.build());
  }

  /** Returns the error message, which is empty on success. */
  private String putStore(Store.Builder store) {
    store.setAddress("mock://" + store.getId()).setVersion("8.5.0");
    var request = PutStoreRequest.newBuilder().setHeader(header).setStore(store).build();
    return stub.putStore(request).getHeader().getError().getMessage();
  }

  @Test
  void theTotalSizeCountsHistoryAndTheSizeInUseDoesNot() throws Exception {
    for (int i = 0; i < 5; i++) {
      putLabel("r");
    }
    assertThat(metric("etcd_mvcc_db_total_size_in_bytes")).isBetween(500_000.0, 600_000.0);
    assertThat(metric("etcd_mvcc_db_total_size_in_use_in_bytes")).isBetween(100_000.0, 200_000.0);
  }

  @Test
  void theStreamsOfOneConnectionShareHalfOfTheWatchQuota() throws Exception {
    ManagedChannel greedy = channels.channel(pd.clientUrl(), 1);
    String key = "k".repeat(1 << 20);
    long maxWatches = Share.PD_WATCHES.bytes() / 2 / key.length();
    int accepted = 0;
    while (accepted <= maxWatches && watch(greedy, key)) {
      accepted++;
    }
    assertThat((long) accepted).isBetween(maxWatches - 1, maxWatches);
    assertThat(watch(channels.channel(pd.clientUrl(), 2), key)).isTrue();
  }

  @Test
  void metaStorageAndGlobalConfigWatchesShareTheWatchQuota() throws Exception {
    ManagedChannel channel = channels.channel(pd.clientUrl(), 1);
    String key = "/global/config/" + "k".repeat(1 << 20);
    var storage = MetaStorageGrpc.newBlockingV2Stub(channel);
    var put = PutRequest.newBuilder().setKey(MetaKv.key("/global/config/a")).build();
    long revision = storage.put(put).getHeader().getRevision();
    var request =
        io.rutile.proto.metastoragepb.WatchRequest.newBuilder()
            .setKey(put.getKey())
            .setRangeEnd(MetaKv.key(key))
            .setStartRevision(revision)
            .build();
    var first = storage.watch(request);
    assertThat(first.read().getEventsCount()).isOne();
    await().pollInterval(Duration.ofMillis(1)).atMost(TIMEOUT).until(() -> !watch(channel, key));

    assertThatThrownBy(() -> storage.watch(request).read()).hasMessageContaining(TOO_MANY_WATCHES);
    var config = WatchGlobalConfigRequest.newBuilder().setConfigPath(key).build();
    assertThatThrownBy(() -> PDGrpc.newBlockingV2Stub(channel).watchGlobalConfig(config).read())
        .hasMessageContaining(TOO_MANY_WATCHES);

    first.cancel("no longer needed", null);
    await().atMost(TIMEOUT).until(() -> watch(channel, key));
  }

  private static boolean watch(ManagedChannel channel, String key) throws Exception {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    request.getCreateRequestBuilder().setKey(MetaKv.key(key));
    var call = WatchGrpc.newBlockingV2Stub(channel).watch();
    call.write(request.build());
    return !call.read().getCanceled();
  }

  private void setServiceSafePoint(String service) {
    var request =
        UpdateServiceGCSafePointRequest.newBuilder()
            .setHeader(header)
            .setServiceId(MetaKv.key(service))
            .setTTL(600)
            .setSafePoint(1);
    assertThat(stub.updateServiceGCSafePoint(request.build()).getHeader().hasError()).isFalse();
  }

  private double metric(String name) throws Exception {
    String metrics = send("GET", "/metrics", "").body();
    String line = metrics.lines().filter(l -> l.startsWith(name + " ")).findAny().orElseThrow();
    return Double.parseDouble(line.substring(name.length()));
  }

  private HttpResponse<String> putLabel(String id) throws Exception {
    String rule =
        "{'id':'%s','labels':[{'key':'k','value':'%s'}],'rule_type':'key-range',"
            + "'data':[{'start_key':'','end_key':''}]}";
    return send("POST", LABEL, rule.formatted(id, LARGE));
  }

  private HttpResponse<String> send(String method, String path, String json) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(pd.clientUrl() + path))
            .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static void assertFull(HttpResponse<String> response) {
    assertThat(response.body()).contains(QUOTA_ERROR);
  }
}
