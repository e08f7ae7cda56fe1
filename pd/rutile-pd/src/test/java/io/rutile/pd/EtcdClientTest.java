package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.UpdateServiceGCSafePointRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the official etcd Java client against three PD members: keys, transactions, leases, watches
 * and members. It balances its calls over all three, so most writes arrive at a follower.
 */
class EtcdClientTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir static Path directory;
  private static PdGroup group;
  private static Client client;
  private static KV kv;

  @BeforeAll
  static void start() {
    group = PdGroup.start(directory, 3);
    client =
        Client.builder()
            .endpoints(group.members().stream().map(PdServer::clientUrl).toArray(String[]::new))
            .build();
    kv = client.getKVClient();
  }

  @AfterAll
  static void stop() {
    client.close();
    group.close();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(20, TimeUnit.SECONDS);
  }

  private static List<String> texts(List<KeyValue> pairs) {
    return pairs.stream().map(pair -> pair.getKey() + "=" + pair.getValue()).toList();
  }

  /** The alert PD_etcd_network_peer_latency uses this metric. */
  @Test
  void eachMemberExportsPeerRoundTripTimes() {
    HttpClient http = HttpClient.newHttpClient();
    for (PdServer member : group.members()) {
      HttpRequest metrics =
          HttpRequest.newBuilder(URI.create(member.clientUrl() + "/metrics")).build();
      Awaitility.await()
          .atMost(TIMEOUT)
          .until(
              () -> http.send(metrics, BodyHandlers.ofString()).body(),
              page ->
                  page.lines()
                          .filter(line ->
                              line.startsWith(
                                  "etcd_network_peer_round_trip_time_seconds_count{To="))
                          .count()
                      == 2);
    }
  }

  @Test
  void keysHaveRevisionsAndCanBeSorted() throws Exception {
    long first = get(kv.put(bytes("kv/a"), bytes("1"))).getHeader().getRevision();
    get(kv.put(bytes("kv/b"), bytes("2")));
    var replaced = get(kv.put(bytes("kv/a"), bytes("3"), PutOption.builder().withPrevKV().build()));
    assertThat(replaced.getPrevKv().getValue()).isEqualTo(bytes("1"));
    get(kv.put(bytes("kv/c"), bytes("4")));

    KeyValue a = get(kv.get(bytes("kv/a"))).getKvs().getFirst();
    assertThat(a.getCreateRevision()).isEqualTo(first);
    assertThat(a.getModRevision()).isGreaterThan(first);
    assertThat(a.getVersion()).isEqualTo(2);
    assertThat(
            texts(
                get(kv.get(bytes("kv/a"), GetOption.builder().withRevision(first).build()))
                    .getKvs()))
        .containsExactly("kv/a=1");

    GetOption newest =
        GetOption.builder()
            .isPrefix(true)
            .withSortField(GetOption.SortTarget.MOD)
            .withSortOrder(GetOption.SortOrder.DESCEND)
            .withLimit(2)
            .build();
    var page = get(kv.get(bytes("kv/"), newest));
    assertThat(texts(page.getKvs())).containsExactly("kv/c=4", "kv/a=3");
    assertThat(page.isMore()).isTrue();
    assertThat(page.getCount()).isEqualTo(3);

    var deleted =
        get(
            kv.delete(
                bytes("kv/"), DeleteOption.builder().isPrefix(true).withPrevKV(true).build()));
    assertThat(deleted.getDeleted()).isEqualTo(3);
    assertThat(texts(deleted.getPrevKvs())).containsExactly("kv/a=3", "kv/b=2", "kv/c=4");
    assertThat(get(kv.get(bytes("kv/a"))).getKvs()).isEmpty();
    assertThatThrownBy(() -> get(kv.put(bytes(""), bytes("x"))))
        .hasMessageContaining("etcdserver: key is not provided");
  }

  @Test
  void onlyOneConditionalTransactionWins() throws Exception {
    ByteSequence owner = bytes("txn/owner");
    int winners = 0;
    List<CompletableFuture<TxnResponse>> campaigns = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      campaigns.add(
          kv.txn()
              .If(new Cmp(owner, Cmp.Op.EQUAL, CmpTarget.version(0)))
              .Then(Op.put(owner, bytes("candidate-" + i), PutOption.DEFAULT))
              .Else(Op.get(owner, GetOption.DEFAULT))
              .commit());
    }
    for (CompletableFuture<TxnResponse> campaign : campaigns) {
      winners += get(campaign).isSucceeded() ? 1 : 0;
    }
    assertThat(winners).isEqualTo(1);
    assertThatThrownBy(() ->
            get(
                kv.txn()
                    .Then(
                        Op.put(owner, bytes("x"), PutOption.DEFAULT),
                        Op.put(owner, bytes("y"), PutOption.DEFAULT))
                    .commit()))
        .hasMessageContaining("etcdserver: duplicate key given in txn request");
  }

  @Test
  void leasesExpireUnlessKeptAlive() throws Exception {
    var leases = client.getLeaseClient();
    long renewedLease = get(leases.grant(5)).getID();
    long expiringLease = get(leases.grant(5)).getID();
    get(
        kv.put(
            bytes("lease/kept"),
            bytes("1"),
            PutOption.builder().withLeaseId(renewedLease).build()));
    get(
        kv.put(
            bytes("lease/left"),
            bytes("1"),
            PutOption.builder().withLeaseId(expiringLease).build()));
    var noOpObserver =
        new StreamObserver<LeaseKeepAliveResponse>() {
          @Override
          public void onNext(LeaseKeepAliveResponse response) {}

          @Override
          public void onError(Throwable failure) {}

          @Override
          public void onCompleted() {}
        };
    try (var keepAlive = leases.keepAlive(renewedLease, noOpObserver)) {
      var leaseInfo =
          get(leases.timeToLive(renewedLease, LeaseOption.builder().withAttachedKeys().build()));
      assertThat(leaseInfo.getGrantedTTL()).isEqualTo(5);
      assertThat(leaseInfo.getTTL()).isBetween(0L, 5L);
      assertThat(leaseInfo.getKeys()).containsExactly(bytes("lease/kept"));
      Awaitility.await()
          .atMost(TIMEOUT)
          .until(() -> get(kv.get(bytes("lease/left"))).getKvs().isEmpty());
      assertThat(get(kv.get(bytes("lease/kept"))).getKvs()).hasSize(1);
    }
    assertThat(get(leases.timeToLive(expiringLease, LeaseOption.DEFAULT)).getTTL()).isEqualTo(-1);
    get(leases.revoke(renewedLease));
    assertThat(get(kv.get(bytes("lease/kept"))).getKvs()).isEmpty();
    assertThatThrownBy(() ->
            get(
                kv.put(
                    bytes("lease/x"),
                    bytes("1"),
                    PutOption.builder().withLeaseId(expiringLease).build())))
        .hasMessageContaining("etcdserver: requested lease not found");
  }

  @Test
  void watchesStartAtARevisionAndReportCompaction() throws Exception {
    long first = get(kv.put(bytes("watch/a"), bytes("1"))).getHeader().getRevision();
    get(kv.put(bytes("watch/b"), bytes("2")));
    LinkedBlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
    WatchOption watchOptions =
        WatchOption.builder().isPrefix(true).withRevision(first).withPrevKV(true).build();
    try (Watch.Watcher watcher =
        client
            .getWatchClient()
            .watch(
                bytes("watch/"), watchOptions, response -> events.addAll(response.getEvents()))) {
      assertThat(event(events)).isEqualTo("PUT watch/a=1");
      assertThat(event(events)).isEqualTo("PUT watch/b=2");
      get(kv.put(bytes("watch/a"), bytes("3")));
      get(kv.put(bytes("elsewhere"), bytes("x")));
      get(kv.delete(bytes("watch/b")));
      assertThat(event(events)).isEqualTo("PUT watch/a=3 after 1");
      assertThat(event(events)).isEqualTo("DELETE watch/b= after 2");
    }

    long latestRevision = get(kv.put(bytes("watch/a"), bytes("4"))).getHeader().getRevision();
    get(kv.compact(latestRevision));
    assertThatThrownBy(
            () -> get(kv.get(bytes("watch/a"), GetOption.builder().withRevision(first).build())))
        .isInstanceOf(ExecutionException.class)
        .hasMessageContaining("etcdserver: mvcc: required revision has been compacted");
    CompletableFuture<Throwable> watchError = new CompletableFuture<>();
    try (Watch.Watcher watcher =
        client
            .getWatchClient()
            .watch(
                bytes("watch/"),
                WatchOption.builder().isPrefix(true).withRevision(first).build(),
                Watch.listener(response -> {}, watchError::complete))) {
      assertThat(get(watchError))
          .isInstanceOfSatisfying(
              CompactedException.class,
              e -> assertThat(e.getCompactedRevision()).isEqualTo(latestRevision));
    }
  }

  private static String event(LinkedBlockingQueue<WatchEvent> events) throws Exception {
    WatchEvent event = events.poll(20, TimeUnit.SECONDS);
    assertThat(event).as("an event").isNotNull();
    String before = event.getPrevKV().getValue().toString();
    return event.getEventType()
        + " "
        + event.getKeyValue().getKey()
        + "="
        + event.getKeyValue().getValue()
        + (before.isEmpty() ? "" : " after " + before);
  }

  @Test
  void membersAndStatusAreReported() throws Exception {
    var members = get(client.getClusterClient().listMember()).getMembers();
    assertThat(members.stream().map(member -> member.getName()).sorted())
        .containsExactly("pd1", "pd2", "pd3");
    PdServer leader = group.leader();
    for (PdServer member : group.members()) {
      assertThat(get(client.getMaintenanceClient().listAlarms()).getAlarms()).isEmpty();
      var status = get(client.getMaintenanceClient().statusMember(member.clientUrl()));
      assertThat(status.getLeader()).isEqualTo(leader.memberId());
      assertThat(status.getHeader().getMemberId()).isEqualTo(member.memberId());
    }
  }

  /** TiDB and other clients may read the safe point from etcd instead of PD's gRPC API. */
  @Test
  void theEtcdSafePointKeyMatchesPdsSafePoint() throws Exception {
    long safePoint = group.timestamp();
    PDGrpc.newBlockingStub(group.channel(group.leader()))
        .updateServiceGCSafePoint(
            UpdateServiceGCSafePointRequest.newBuilder()
                .setHeader(group.header())
                .setServiceId(ByteString.copyFromUtf8("gc_worker"))
                .setTTL(Long.MAX_VALUE)
                .setSafePoint(safePoint)
                .build());
    assertThat(texts(get(kv.get(bytes("/tidb/store/gcworker/saved_safe_point"))).getKvs()))
        .containsExactly(
            "/tidb/store/gcworker/saved_safe_point=" + Long.toUnsignedString(safePoint));
  }
}
