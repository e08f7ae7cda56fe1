package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rutile.base.clock.Clock;
import io.rutile.base.testing.FreePorts;
import io.rutile.base.tls.TlsFiles;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.meta.MemberIds;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.tls.TlsIdentity;
import io.rutile.server.node.StoreNode;
import io.rutile.verify.client.JavaClients;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tikv.common.TiConfiguration;
import org.tikv.common.TiSession;
import org.tikv.common.util.ConcreteBackOffer;
import org.tikv.raw.RawKVClient;
import org.tikv.shade.com.google.protobuf.ByteString;
import org.tikv.txn.KVClient;
import org.tikv.txn.TwoPhaseCommitter;

/**
 * Tests mutual TLS between servers. PD members replicate their state, and a store replicates a
 * region to another by snapshot and by log, while TiKV's Java client reads and writes. Certificates
 * from another CA are rejected.
 */
@Tag("night")
class TlsClusterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MEMBERS = 3;
  private static final int BACK_OFF_MILLIS = 20_000;
  private static final long LOCK_TTL_MILLIS = 10_000;
  private static final ByteString EARLY = ByteString.copyFromUtf8("early");
  private static final ByteString LATE = ByteString.copyFromUtf8("late");

  @TempDir Path directory;

  private final ConcurrentLinkedQueue<String> fatal = new ConcurrentLinkedQueue<>();
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final List<String> peerUrls = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T register(T resource) {
    resources.add(resource);
    return resource;
  }

  @Test
  void serversAndTikvsClientConnectAndOtherCasAreRejected() throws Exception {
    Certificates certificates = Certificates.create(directory.resolve("certificates"));
    TlsFiles files = certificates.issue("node", "node");
    List<PdServer> members = startPd(files);
    StoreNode first = startStore("first", members.getFirst(), files);
    GrpcPdClient pd =
        register(
            GrpcPdClient.connect(
                channels(files),
                members.stream().map(PdServer::clientUrl).toList(),
                Clock.system(),
                TIMEOUT));

    try (TiSession session = TiSession.create(officialClient(members.getFirst(), files));
        RawKVClient raw = session.createRawClient();
        KVClient reader = session.createKVClient()) {
      raw.put(EARLY, ByteString.copyFrom(new byte[100_000]));
      StoreNode second = startStore("second", members.getFirst(), files);
      List<Long> both = List.of(first.storeId(), second.storeId());
      // The new peer becomes a voter once it has installed the snapshot and caught up.
      await().atMost(TIMEOUT).until(() -> votersCaughtUp(pd).equals(both));
      raw.put(LATE, LATE); // This write needs both voters.
      assertThat(raw.get(EARLY).orElseThrow().size()).isEqualTo(100_000);
      assertThat(raw.get(LATE)).hasValue(LATE);
      long committed = commit(session, "txn-key", "txn-value");
      assertThat(reader.get(ByteString.copyFromUtf8("txn-key"), committed).toStringUtf8())
          .isEqualTo("txn-value");
    }
    checkEveryMemberShowsTheStore(members, first, files);
    assertThat(members).allMatch(PdServer::isPublished);
    assertThat(fatal).isEmpty();
    checkOtherCasAreRejected(files, first.address());
  }

  /** The dashboard works on every member. The member queries the store on the browser's behalf. */
  private static void checkEveryMemberShowsTheStore(
      List<PdServer> members, StoreNode store, TlsFiles files) throws Exception {
    try (TlsIdentity identity = TlsIdentity.load(files);
        HttpClient browser =
            HttpClient.newBuilder().sslContext(identity.httpClientContext()).build()) {
      for (PdServer member : members) {
        URI page =
            URI.create(member.clientUrl() + "/dashboard/api/stores/" + store.storeId() + "/about");
        HttpResponse<String> about =
            browser.send(
                HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofString());
        assertThat(about.body()).contains(store.address());
      }
    }
  }

  /** The handshake must fail if either the client's or the server's CA is not trusted. */
  private void checkOtherCasAreRejected(TlsFiles files, String storeAddress) throws Exception {
    TlsFiles otherCa = Certificates.create(directory.resolve("strangers")).issue("node", "node");
    TlsFiles untrustedClient =
        new TlsFiles(files.ca(), otherCa.cert(), otherCa.key(), files.allowedNames());
    TlsFiles untrustedServer =
        new TlsFiles(otherCa.ca(), files.cert(), files.key(), files.allowedNames());
    for (TlsFiles mismatched : List.of(untrustedClient, untrustedServer)) {
      ChannelPool channels = channels(mismatched);
      assertThat(
              status(() ->
                  TikvGrpc.newBlockingStub(channels.channel(storeAddress))
                      .withDeadlineAfter(20, TimeUnit.SECONDS)
                      .rawGet(RawGetRequest.getDefaultInstance())))
          .isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(status(() -> getMembers(channels, peerUrls.getFirst())))
          .isEqualTo(Status.Code.UNAVAILABLE);
    }
    assertThat(status(() -> getMembers(channels(files), peerUrls.getFirst())))
        .as("a client with a trusted certificate gets a response")
        .isNotEqualTo(Status.Code.UNAVAILABLE);
  }

  private static void getMembers(ChannelPool channels, String url) {
    PDGrpc.newBlockingStub(channels.channel(url))
        .withDeadlineAfter(20, TimeUnit.SECONDS)
        .getMembers(GetMembersRequest.getDefaultInstance());
  }

  private static Status.Code status(Runnable call) {
    try {
      call.run();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  private ChannelPool channels(TlsFiles files) {
    TlsIdentity identity = register(TlsIdentity.load(files));
    return register(new ChannelPool(ChannelOptions.DEFAULT.withTls(identity.clientContext())));
  }

  private static TiConfiguration officialClient(PdServer pd, TlsFiles files) {
    TiConfiguration configuration =
        JavaClients.withLongTimeouts(TiConfiguration.createRawDefault(pd.clientUrl()));
    configuration.setTlsEnable(true);
    configuration.setTrustCertCollectionFile(files.ca().toString());
    configuration.setKeyCertChainFile(files.cert().toString());
    configuration.setKeyFile(files.key().toString());
    return configuration;
  }

  private static long commit(TiSession session, String key, String value) throws Exception {
    byte[] primary = key.getBytes(UTF_8);
    TwoPhaseCommitter committer =
        new TwoPhaseCommitter(session, session.getTimestamp().getVersion(), LOCK_TTL_MILLIS);
    committer.prewritePrimaryKey(
        ConcreteBackOffer.newCustomBackOff(BACK_OFF_MILLIS), primary, value.getBytes(UTF_8));
    long commitTs = session.getTimestamp().getVersion();
    committer.commitPrimaryKey(
        ConcreteBackOffer.newCustomBackOff(BACK_OFF_MILLIS), primary, commitTs);
    return commitTs;
  }

  private List<PdServer> startPd(TlsFiles files) {
    List<String> initialMembers = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      peerUrls.add("https://127.0.0.1:" + FreePorts.next());
      initialMembers.add("pd" + i + '=' + peerUrls.get(i));
    }
    List<PdServer> members = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      PdServerConfig config =
          new PdServerConfig(
              "pd" + i,
              directory.resolve("pd" + i),
              "https://127.0.0.1:0",
              "",
              peerUrls.get(i),
              "",
              initialMembers,
              MemberIds.DEFAULT_TOKEN,
              List.of(),
              true,
              false,
              Optional.of(files),
              0,
              PdConfig.DEFAULT);
      members.add(register(PdServer.start(config)));
    }
    PdServer.awaitGroup(members);
    return members;
  }

  private StoreNode startStore(String name, PdServer pd, TlsFiles files) {
    Map<String, String> settings =
        Map.of(
            "security.ca-path",
            files.ca().toString(),
            "security.cert-path",
            files.cert().toString(),
            "security.key-path",
            files.key().toString(),
            "security.cert-allowed-cn",
            "node",
            "raftstore.pd-heartbeat-tick-interval",
            "200ms",
            "raftstore.pd-store-heartbeat-tick-interval",
            "500ms");
    return register(
        StoreNode.start(
            OneNode.storeConfig(pd, directory.resolve(name), settings),
            (reason, cause) -> fatal.add(reason + ": " + cause)));
  }

  /** The sorted IDs of the stores that have a caught-up voter of the first region. */
  private static List<Long> votersCaughtUp(GrpcPdClient pd) throws Exception {
    RegionInfo region = pd.getRegion(EARLY.toByteArray()).get().orElseThrow();
    return region.region().getPeersList().stream()
        .filter(peer -> peer.getRole() == PeerRole.Voter && !region.pendingPeers().contains(peer))
        .map(Peer::getStoreId)
        .sorted()
        .toList();
  }
}
