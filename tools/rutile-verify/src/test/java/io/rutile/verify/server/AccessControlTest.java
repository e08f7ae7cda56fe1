package io.rutile.verify.server;

import static io.rutile.verify.server.SecuredCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.tls.TlsFiles;
import io.rutile.client.Bytes;
import io.rutile.client.ClientOptions;
import io.rutile.client.PermissionDeniedException;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.pd.PdServer;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PessimisticLockRequest;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RequestOrigin;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GetRegionResponse;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.access.RpcRights;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.node.StoreNode;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests access control on one PD and one store. The first tests are generated from the service
 * definitions and the route tables, so they cover an RPC, field or route as soon as it is added.
 */
class AccessControlTest {
  private static final String BATCH = "tikvpb.Tikv/BatchCommands";
  private static final String FEED = "cdcpb.ChangeData/EventFeedV2";
  private static final String KEYLESS_RPCS = ".*/(ScatterRegion|BroadcastTxnStatus)";
  private static final Map<String, Right> RIGHT_BY_CALLER =
      Map.of("stranger", Right.ANYONE, "alice", Right.KEYS, "root", Right.ADMIN);

  /** Bytes fields in tenants' requests that do not select a key. */
  private static final Set<String> NON_KEY_FIELDS =
      Set.of(
          "value",
          "previous_value",
          "mutations.value",
          "pairs.value",
          "CommitRequest.primary_key", // only compared with the lock, for diagnostics
          "SplitRegionRequest.split_key"); // ignored when split_keys is set

  @TempDir static Path directory;
  private static Map<String, Descriptor> rpcs;
  private static SecuredCluster cluster;
  private static PdServer pd;
  private static StoreNode store;
  private static Context context;

  @BeforeAll
  static void start() throws Exception {
    rpcs = AllRpcs.requestTypes();
    cluster = new SecuredCluster(directory);
    String anyPort = "https://127.0.0.1:0";
    pd = cluster.register(PdServer.start(cluster.member("pd", anyPort, anyPort, List.of())));
    store = cluster.startStore("store", pd, Map.of());
    cluster.changePolicy(
        pd,
        "grant pd cluster",
        "grant tikv cluster",
        "grant root admin",
        "grant alice read-write --prefix=a/",
        "grant bob read-write --prefix=b/",
        "grant reader read --prefix-hex=612f",
        "enable");
    cluster.awaitPolicy(pd, store.address());
    awaitFirstRegion();
  }

  /**
   * Waits for a new cluster's initial split. After that, all keys of these tests are in the first
   * region.
   */
  private static void awaitFirstRegion() throws Exception {
    var lookups = PDGrpc.newBlockingStub(cluster.as("alice").channel(pd.clientUrl()));
    RequestHeader header = RequestHeader.newBuilder().setClusterId(pd.clusterId()).build();
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          GetRegionResponse found =
              lookups.getRegion(GetRegionRequest.newBuilder().setHeader(header).build());
          context =
              Context.newBuilder()
                  .setRegionId(found.getRegion().getId())
                  .setRegionEpoch(found.getRegion().getRegionEpoch())
                  .setPeer(found.getLeader())
                  .build();
          return found.getRegion().getEndKey().startsWith(key("r\0\0\0"))
              && !kv("alice").kvGet(get("a/")).hasRegionError();
        });
  }

  @AfterAll
  static void stop() {
    cluster.close();
    assertThat(cluster.fatal).isEmpty();
  }

  @Test
  void everyRpcDeclaresItsRight() {
    assertThat(Sets.symmetricDifference(rpcs.keySet(), RpcRights.declared()))
        .as("RPCs to add to rpc-rights.txt, or to remove from it")
        .isEmpty();
  }

  @Test
  void everyRpcDeniesCallersWithoutItsRight() throws Exception {
    Set<String> denied = new TreeSet<>();
    for (String rpc : rpcs.keySet()) {
      for (var caller : RIGHT_BY_CALLER.entrySet()) {
        if (caller.getValue().compareTo(RpcRights.of(rpc)) < 0
            && isDenied(caller.getKey(), rpc, Empty.getDefaultInstance())) {
          denied.add(rpc);
        }
      }
    }
    assertThat(denied)
        .hasSizeGreaterThan(190)
        .contains("tikvpb.Tikv/BatchRaft", "pdmetapb.PdPeer/Send", "etcdserverpb.Watch/Watch");
  }

  @Test
  void everyTenantRpcDeniesAnotherTenantsKeys() throws Exception {
    for (var rpc : rpcs.entrySet()) {
      if (RpcRights.of(rpc.getKey()) == Right.KEYS && !rpc.getKey().matches(KEYLESS_RPCS)) {
        Message request = AllRpcs.request(rpc.getValue(), field -> keyFor(field, "b/"));
        assertThat(isDenied("alice", rpc.getKey(), inRegion(request))).as(rpc.getKey()).isTrue();
      }
    }
    assertThat(isDenied("reader", "pdpb.PD/ScatterRegion", Empty.getDefaultInstance())).isTrue();
  }

  @Test
  void oneForeignKeyInAnyFieldDeniesTheRequest() throws Exception {
    for (var rpc : rpcs.entrySet()) {
      String name = rpc.getKey();
      // Scans are narrowed to the tenant's keys instead of being denied.
      if (RpcRights.of(name) != Right.KEYS
          || !name.startsWith("tikvpb.")
          || name.matches(".*/(KvScan|KvScanLock|RawScan)")) {
        continue;
      }
      Descriptor type = rpc.getValue();
      Set<String> fields = new TreeSet<>();
      Message ownRequest =
          AllRpcs.request(
              type,
              field -> {
                fields.add(field);
                return keyFor(field, "a/");
              });
      assertThat(call("alice", store.address(), name, ownRequest).isOk()).as(name).isTrue();
      fields.removeIf(
          f -> NON_KEY_FIELDS.contains(f) || NON_KEY_FIELDS.contains(type.getName() + "." + f));
      for (String foreign : fields) {
        Message request = AllRpcs.request(type, f -> keyFor(f, f.equals(foreign) ? "b/" : "a/"));
        assertThat(isDenied("alice", name, request)).as("%s %s", name, foreign).isTrue();
      }
    }
  }

  @Test
  void batchItemsAreDeniedIndividuallyWithoutClosingTheStream() throws Exception {
    OpenCall stream = new OpenCall(cluster.as("alice").channel(store.address()), BATCH);
    for (FieldDescriptor kind : Request.getDescriptor().getFields()) {
      // These carry no keys.
      if (kind.getName().matches("Empty|GetHealthFeedback|BroadcastTxnStatus")) {
        continue;
      }
      Message request = inRegion(AllRpcs.request(kind.getMessageType(), f -> keyFor(f, "b/")));
      Message item =
          DynamicMessage.newBuilder(Request.getDescriptor()).setField(kind, request).build();
      assertThat(sendBatchItem(stream, Request.parseFrom(item.toByteString())))
          .as(kind.getName())
          .containsPattern("PERMISSION_DENIED: \\\\\"alice\\\\\" may not|is not supported");
    }
    assertThat(sendBatchItem(stream, Request.newBuilder().setGet(get("a/1")).build()))
        .contains("not_found");
    RawGetRequest.Builder locks = RawGetRequest.newBuilder().setKey(key("a/1")).setCf("lock");
    assertThat(sendBatchItem(stream, Request.newBuilder().setRawGet(locks).build()))
        .contains("column family");
  }

  @Test
  void httpRoutesRequireAdminExceptHealthAndMetadata() throws Exception {
    Set<String> publicRoutes = new TreeSet<>();
    Set<String> clientRoutes = new TreeSet<>();
    // The reference page lists the routes of both ports; another test keeps it complete.
    String address = store.statusAddress();
    for (String line : Files.readAllLines(Path.of("../../docs/reference/http.md"))) {
      if (line.startsWith("## PD")) {
        address = pd.clientUrl();
      } else if (line.startsWith("- `")) {
        String route = line.substring(3, line.length() - 1).replaceAll("\\{\\.*}", "1");
        if (!isForbidden("stranger", address, route)) {
          publicRoutes.add(route);
        } else if (!isForbidden("alice", address, route)) {
          clientRoutes.add(route);
        }
      }
    }
    assertThat(publicRoutes)
        .allMatch(route -> route.matches("GET (/status|/health|.*/(ping|readyz?))"));
    assertThat(publicRoutes).contains("GET /ready", "GET /status", "GET /pd/api/v2/readyz");
    assertThat(clientRoutes)
        .contains("GET /metrics")
        .allMatch(route ->
            route.matches(
                "GET .*/(metrics|health|version|status|members|leader|min-resolved-ts.*)"));
  }

  @Test
  void tenantCannotImpersonateAnotherCaller() throws Exception {
    assertThat(
            cluster
                .as("alice")
                .send(pd.clientUrl(), "GET /pd/api/v1/access", "rutile-caller", "root")
                .body())
        .contains("\"alice\" may not");
    OpenCall forged =
        new OpenCall(
            cluster.as("alice").channel(store.address()),
            "tikvpb.Tikv/KvGet",
            "rutile-caller",
            "bob,tikv");
    assertThat(forged.finish(get("b/1")).getDescription()).startsWith("\"alice\" may not read key");
  }

  @Test
  void theJavaClientWorksAsATenant() throws Exception {
    Bytes ownKey = Bytes.of("b/java/1");
    try (Rutile db = connect("bob")) {
      db.update(txn -> txn.put(ownKey, ownKey));
      assertThat(db.snapshot().scan(Range.prefix(Bytes.of("b/java/")))).hasSize(1);
      assertThatThrownBy(() -> db.update(txn -> txn.put(Bytes.of("a/java"), ownKey)))
          .isInstanceOf(PermissionDeniedException.class)
          .hasMessageContaining("\"bob\" may not write key");
      assertThatThrownBy(() -> db.raw().getAll(List.of(Bytes.of("a/java"))))
          .isInstanceOf(PermissionDeniedException.class);
    }
  }

  @Test
  void tenantCannotPushMaxTsIntoTheFuture() throws Exception {
    Context asTidb = context.toBuilder().setRequestOrigin(RequestOrigin.RequestOriginTiDB).build();
    try (Rutile db = connect("bob")) {
      for (var rpc : rpcs.entrySet()) {
        if (RpcRights.of(rpc.getKey()) != Right.KEYS || !rpc.getKey().contains("Tikv/Kv")) {
          continue;
        }
        long futureTs = db.timestamp() + TimeStamp.compose(50_000, 0);
        Message.Builder request =
            AllRpcs.request(rpc.getValue(), f -> keyFor(f, "a/ahead/" + rpc.getKey())).toBuilder();
        for (FieldDescriptor field : rpc.getValue().getFields()) {
          if (field.getName().equals("context")) {
            request.setField(field, asTidb);
          } else if (field.getName().matches("(start_|max_)?version|.*(start|lock|update)_ts")) {
            request.setField(field, futureTs);
          }
        }
        assertThat(call("alice", store.address(), rpc.getKey(), request.build()).isOk()).isTrue();

        // 0 means a fallback to 2PC, which takes its commit ts from the TSO.
        long minCommitTs =
            prewriteAsync("bob", "b/ahead/" + rpc.getKey(), db.timestamp(), 0, List.of());
        assertThat(minCommitTs).as(rpc.getKey()).isBetween(0L, db.timestamp() + 1);
      }
    }
  }

  @Test
  void readOnlyTenantReadsPastAbandonedAsyncCommitFallback() throws Exception {
    try (Rutile db = connect("reader")) {
      long startTs = db.timestamp();
      assertThat(prewriteAsync("alice", "a/fell", startTs, Long.MAX_VALUE, List.of(key("a/fell2"))))
          .isPositive();
      prewrite("alice", "a/fell2", startTs);

      assertThat(db.snapshot().get(Bytes.of("a/fell"))).isEmpty();
    }
  }

  @Test
  void aTenantReadsTheGcSafePointFromEtcd() throws Exception {
    RangeRequest read =
        RangeRequest.newBuilder().setKey(key("/tidb/store/gcworker/saved_safe_point")).build();
    assertThat(call("alice", pd.clientUrl(), "etcdserverpb.KV/Range", read).isOk()).isTrue();
    assertThat(
            isDenied(
                "alice", "etcdserverpb.KV/Range", read.toBuilder().setRangeEnd(key("\0")).build()))
        .isTrue();
  }

  @Test
  void regionWideLockRequestsStayWithinTheTenantsKeys() throws Exception {
    prewrite("alice", "a/lock", 100);
    prewrite("bob", "b/lock", 100);
    assertThat(lockedKeys("alice", 100)).containsExactly("a/lock");
    ResolveLockRequest rollBack =
        ResolveLockRequest.newBuilder().setContext(context).setStartVersion(100).build();

    kv("reader").kvResolveLock(rollBack);
    kv("reader").kvResolveLock(rollBack.toBuilder().addKeys(key("a/lock")).build());
    assertThat(lockedKeys("root", 100)).containsExactly("a/lock", "b/lock");

    kv("alice").kvResolveLock(rollBack);
    assertThat(lockedKeys("root", 100)).containsExactly("b/lock");
  }

  @Test
  void aPessimisticRollbackWithoutKeysStaysWithinTheTenantsKeys() throws Exception {
    for (String name : List.of("a/pessimistic", "b/pessimistic")) {
      kv("root")
          .kvPessimisticLock(
              PessimisticLockRequest.newBuilder()
                  .setContext(context)
                  .addMutations(Mutation.newBuilder().setOp(Op.PessimisticLock).setKey(key(name)))
                  .setPrimaryLock(key(name))
                  .setStartVersion(200)
                  .setForUpdateTs(200)
                  .build());
    }
    await().atMost(TIMEOUT).until(() -> lockedKeys("root", 200).size() == 2);
    kv("bob")
        .kVPessimisticRollback(
            PessimisticRollbackRequest.newBuilder()
                .setContext(context)
                .setStartVersion(200)
                .setForUpdateTs(200)
                .build());
    assertThat(lockedKeys("root", 200)).containsExactly("a/pessimistic");
  }

  @Test
  void policyChangesApplyToOpenStreams() throws Exception {
    cluster.changePolicy(pd, "grant carol read --prefix=c/", "grant carol read --prefix=d/");
    cluster.awaitPolicy(pd, store.address());
    Request read = Request.newBuilder().setGet(get("c/1")).build();
    OpenCall batch = new OpenCall(cluster.as("carol").channel(store.address()), BATCH);
    OpenCall timestamps = new OpenCall(cluster.as("carol").channel(pd.clientUrl()), "pdpb.PD/Tso");
    OpenCall feed = new OpenCall(cluster.as("carol").channel(store.address()), FEED);
    assertThat(sendBatchItem(batch, read)).contains("not_found");
    assertThat(feed.send(subscription("c/", "c0")).next()).isNotNull();

    cluster.changePolicy(pd, "revoke carol --prefix=c/");
    assertThat(feed.status().getDescription()).contains("subscribe again");
    assertThat(sendBatchItem(batch, read)).contains("PERMISSION_DENIED");
    assertThat(isDenied("carol", FEED, subscription("d/", "e"))).isTrue();

    cluster.changePolicy(pd, "revoke carol");
    assertThat(batch.status().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(timestamps.status().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
  }

  @Test
  void rejectsInvalidOrLockoutPolicyChanges() throws Exception {
    String before = cluster.access(pd, "show");
    Map<String, String> errors =
        Map.of(
            "revoke root --force", "your certificate \"root\" would not have the admin role",
            "grant tikv admin --force",
                "has the certificate \"tikv\", which needs the cluster role",
            "revoke pd", "PD member pd has the certificate \"pd\"",
            "grant dave read", "needs a keyspace or a prefix",
            "grant dave read --prefix=", "--prefix is empty",
            "grant dave read --keyspace=none", "keyspace does not exist",
            "grant dave admin --prefix=d", "cannot be limited",
            "grant dave owner", "unknown role \"owner\"",
            "grant root read --all-keys", "has the admin role",
            "revoke alice --prefix=a", "no grant for exactly these keys");
    for (var error : errors.entrySet()) {
      assertThat(cluster.access(pd, error.getKey())).contains(error.getValue());
    }
    assertThat(cluster.access(pd, "show")).isEqualTo(before).contains("\"prefix\": \"a/\"");
  }

  @Test
  void formerServerNameCannotBeRevokedWhileConnectionsUseIt() throws Exception {
    cluster.changePolicy(pd, "grant renamed cluster");
    try {
      renameStore("renamed");
      assertThat(cluster.access(pd, "revoke tikv --force"))
          .contains("may still have connections as \"tikv\": restart it first");
    } finally {
      renameStore("tikv");
    }
  }

  private static void renameStore(String name) throws Exception {
    cluster.certificates.issueInto("tikv", name);
    await().atMost(TIMEOUT).until(() -> cluster.access(pd, "servers").contains('"' + name + '"'));
  }

  @Test
  void certificateWithoutCommonNameUsesDnsName() throws Exception {
    var files = cluster.certificates.issue("nameless");
    cluster.certificates.issueInto("nameless", null);
    try (TlsIdentity identity = TlsIdentity.load(files)) {
      assertThat(identity.name()).isEqualTo("localhost");
    }
  }

  /**
   * Asserts that every port that serves the RPC denies the caller and names it in the error.
   * Returns whether any port serves the RPC.
   */
  private static boolean isDenied(String caller, String rpc, Message request) throws Exception {
    boolean denied = false;
    for (String address : List.of(store.address(), pd.clientUrl(), pd.peerUrl())) {
      Status status = call(caller, address, rpc, request);
      if (status.getCode() != Status.Code.UNIMPLEMENTED
          || !status.getDescription().startsWith("Method not found")) {
        assertThat(status.getCode())
            .as("%s by %s", rpc, caller)
            .isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(status.getDescription()).startsWith('"' + caller + "\" may not ");
        denied = true;
      }
    }
    return denied;
  }

  private static Status call(String caller, String address, String rpc, Message request)
      throws Exception {
    return new OpenCall(cluster.as(caller).channel(address), rpc).finish(request);
  }

  private static boolean isForbidden(String caller, String address, String route) throws Exception {
    HttpResponse<String> response = cluster.as(caller).send(address, route);
    return response.statusCode() == 403
        && response
            .body()
            .startsWith("PERMISSION_DENIED: \"" + caller + "\" may not call " + route);
  }

  private static String sendBatchItem(OpenCall stream, Request item) throws Exception {
    stream.send(BatchCommandsRequest.newBuilder().addRequests(item).addRequestIds(1).build());
    return BatchCommandsResponse.parseFrom(stream.next()).getResponses(0).toString();
  }

  private static Message inRegion(Message request) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("context");
    return field == null ? request : request.toBuilder().setField(field, context).build();
  }

  private static ByteString keyFor(String field, String prefix) {
    return key(prefix + (field.contains("end") ? "9" : "1"));
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static TikvGrpc.TikvBlockingStub kv(String caller) throws Exception {
    return TikvGrpc.newBlockingStub(cluster.as(caller).channel(store.address()));
  }

  private static GetRequest get(String key) {
    return GetRequest.newBuilder().setContext(context).setKey(key(key)).setVersion(1).build();
  }

  private static ChangeDataRequest subscription(String start, String end) {
    Function<String, ByteString> encoded =
        text -> ByteString.copyFrom(KeyCodec.encode(key(text).toByteArray()));
    return ChangeDataRequest.newBuilder()
        .setRegionId(context.getRegionId())
        .setRegionEpoch(context.getRegionEpoch())
        .setStartKey(encoded.apply(start))
        .setEndKey(encoded.apply(end))
        .setRegister(ChangeDataRequest.Register.getDefaultInstance())
        .build();
  }

  private static void prewrite(String caller, String key, long startTs) throws Exception {
    PrewriteRequest request =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .addMutations(Mutation.newBuilder().setKey(key(key)).setValue(key("value")))
            .setPrimaryLock(key(key))
            .setStartVersion(startTs)
            .build();
    assertThat(kv(caller).kvPrewrite(request).getErrorsList()).isEmpty();
  }

  /** Returns the min_commit_ts. */
  private static long prewriteAsync(
      String caller, String key, long startTs, long maxCommitTs, List<ByteString> secondaries)
      throws Exception {
    PrewriteRequest request =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .addMutations(Mutation.newBuilder().setKey(key(key)).setValue(key("value")))
            .setPrimaryLock(key(key))
            .setStartVersion(startTs)
            .setUseAsyncCommit(true)
            .setMaxCommitTs(maxCommitTs)
            .addAllSecondaries(secondaries)
            .build();
    return kv(caller).kvPrewrite(request).getMinCommitTs();
  }

  private static Rutile connect(String caller) throws Exception {
    TlsFiles files = cluster.as(caller).identity().files();
    return Rutile.connect(
        pd.clientUrl(), ClientOptions.DEFAULT.withTls(files.ca(), files.cert(), files.key()));
  }

  private static List<String> lockedKeys(String caller, long startTs) throws Exception {
    ScanLockRequest request =
        ScanLockRequest.newBuilder().setContext(context).setMaxVersion(startTs).build();
    return kv(caller).kvScanLock(request).getLocksList().stream()
        .filter(lock -> lock.getLockVersion() == startTs)
        .map(lock -> lock.getKey().toStringUtf8())
        .toList();
  }
}
