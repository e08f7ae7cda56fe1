package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.Member;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.EventType;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.GetRegionRequest;
import io.rutile.proto.pdpb.GlobalConfigItem;
import io.rutile.proto.pdpb.IsSnapshotRecoveringRequest;
import io.rutile.proto.pdpb.LoadGlobalConfigRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.StoreGlobalConfigRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests several members over real sockets: forwarding, failover and membership changes. */
class PdGroupTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @TempDir Path directory;

  @Test
  void followersReportTheLeaderAndForwardRequests() throws Exception {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      PdServer leader = group.leader();
      PdServer follower = group.follower();
      for (String name : Set.of("pd1", "pd2", "pd3")) {
        GetMembersResponse members =
            PDGrpc.newBlockingStub(group.channel(group.member(name)))
                .getMembers(GetMembersRequest.getDefaultInstance());
        assertThat(members.getHeader().getClusterId()).isEqualTo(leader.clusterId());
        assertThat(members.getMembersCount()).isEqualTo(3);
        assertThat(members.getLeader().getName()).isEqualTo(leader.name());
        assertThat(members.getLeader().getClientUrlsList()).containsExactly(leader.clientUrl());
      }
      assertFollowerRejectsRequests(group, follower);
      assertForwardsRequests(group, leader, follower);
      assertSharesGlobalConfig(group, leader, follower);
      assertRedirectsHttp(leader, follower);
      assertRedirectsUnescapedKeys(group, leader, follower);
    }
  }

  @Test
  void idleForwardedStreamsDoNotBlockOtherCalls() throws Exception {
    try (PdGroup group = PdGroup.start(directory, 2)) {
      Channel channel =
          ClientInterceptors.intercept(
              group.channel(group.follower()),
              metadata("pd-forwarded-host", group.leader().clientUrl()));
      for (int i = 0; i < 1_100; i++) {
        channel
            .newCall(PDGrpc.getTsoMethod(), CallOptions.DEFAULT)
            .start(new ClientCall.Listener<>() {}, new Metadata());
      }
      var stub = PDGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT);
      assertThat(stub.getMembers(GetMembersRequest.getDefaultInstance()).getMembersCount())
          .isEqualTo(2);
    }
  }

  private static void assertFollowerRejectsRequests(PdGroup group, PdServer follower) {
    PDGrpc.PDBlockingStub stub = PDGrpc.newBlockingStub(group.channel(follower));
    assertThatThrownBy(
            () -> stub.allocID(AllocIDRequest.newBuilder().setHeader(group.header()).build()))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
              assertThat(e.getStatus().getDescription()).contains("is not leader");
            });
    GetRegionRequest read = GetRegionRequest.newBuilder().setHeader(group.header()).build();
    assertThatThrownBy(() -> stub.getRegion(read))
        .hasMessageContaining("not leader and follower handling not allowed");
    assertThat(
            stub.withInterceptors(metadata("pd-allow-follower-handle", "true"))
                .getRegion(read)
                .getHeader()
                .getError()
                .getType())
        .isEqualTo(ErrorType.REGION_NOT_FOUND);
    assertThatThrownBy(() ->
            group.timestamp(
                group.channel(follower).newCall(PDGrpc.getTsoMethod(), CallOptions.DEFAULT)))
        .isInstanceOf(ExecutionException.class)
        .hasMessageContaining("not leader");
  }

  private static ClientInterceptor metadata(String key, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  private static void assertForwardsRequests(PdGroup group, PdServer leader, PdServer follower)
      throws Exception {
    Channel channel =
        ClientInterceptors.intercept(
            group.channel(follower), metadata("pd-forwarded-host", leader.clientUrl()));
    assertThat(
            PDGrpc.newBlockingStub(channel)
                .allocID(AllocIDRequest.newBuilder().setHeader(group.header()).build())
                .getId())
        .isPositive();
    assertThat(
            group
                .timestamp(channel.newCall(PDGrpc.getTsoMethod(), CallOptions.DEFAULT))
                .getTimestamp()
                .getPhysical())
        .isPositive();
    assertThatThrownBy(() ->
            PDGrpc.newBlockingStub(group.channel(follower))
                .withInterceptors(metadata("pd-forwarded-host", "http://127.0.0.1:1"))
                .allocID(AllocIDRequest.newBuilder().setHeader(group.header()).build()))
        .hasMessageContaining("is not a PD member");
  }

  /** A follower forwards the global config calls, which clients may send to any member. */
  private static void assertSharesGlobalConfig(PdGroup group, PdServer leader, PdServer follower) {
    PDGrpc.PDBlockingStub stub = PDGrpc.newBlockingStub(group.channel(follower));
    stub.storeGlobalConfig(
        StoreGlobalConfigRequest.newBuilder()
            .addChanges(
                GlobalConfigItem.newBuilder()
                    .setName("limit")
                    .setKind(EventType.PUT)
                    .setPayload(ByteString.copyFromUtf8("7")))
            .build());
    LoadGlobalConfigRequest load = LoadGlobalConfigRequest.newBuilder().addNames("limit").build();
    for (PdServer member : List.of(follower, leader)) {
      assertThat(
              PDGrpc.newBlockingStub(group.channel(member))
                  .loadGlobalConfig(load)
                  .getItems(0)
                  .getPayload()
                  .toStringUtf8())
          .isEqualTo("7");
    }
    assertThat(
            stub.isSnapshotRecovering(IsSnapshotRecoveringRequest.getDefaultInstance()).getMarked())
        .isFalse();
  }

  private static void assertRedirectsHttp(PdServer leader, PdServer follower) throws Exception {
    for (PdServer member : List.of(leader, follower)) {
      Awaitility.await()
          .atMost(TIMEOUT)
          .until(() -> request("GET", member, "/pd/api/v2/ready", "").statusCode() == 200);
    }
    assertThat(request("GET", follower, "/pd/api/v1/leader", "").body()).contains(leader.name());
    HttpResponse<String> health = request("GET", follower, "/pd/api/v1/health", "");
    assertThat(health.body().split("\"health\": true", -1)).hasSize(4);
    String profile = "/dashboard/api/members/" + leader.name() + "/profile?seconds=1&format=svg";
    assertThat(request("GET", follower, profile, "").body()).contains("PD member " + leader.name());
    HttpResponse<String> page = request("GET", follower, "/dashboard/api/settings", "");
    assertThat(page.body()).contains("replication.max-replicas");
    HttpResponse<String> config = request("GET", follower, "/pd/api/v1/config", "");
    assertThat(config.statusCode()).isEqualTo(200);
    assertThat(config.body()).contains("leader-schedule-limit");
    HttpResponse<String> rejected =
        request("POST", follower, "/pd/api/v1/members/name/pd1", "{\"color\": 1}");
    assertThat(rejected.statusCode()).isEqualTo(400);
    assertThat(rejected.body()).contains("unknown property color");
  }

  private static void assertRedirectsUnescapedKeys(
      PdGroup group, PdServer leader, PdServer follower) throws Exception {
    PDGrpc.newBlockingStub(group.channel(leader))
        .bootstrap(
            BootstrapRequest.newBuilder()
                .setHeader(group.header())
                .setStore(PdHarness.store(1))
                .setRegion(PdHarness.region(2, "", "", 1, 1))
                .build());
    assertThat(PdHarness.getVerbatim(follower, "/pd/api/v1/region/key/键|%2F?format=hex"))
        .contains("key is not hexadecimal: 键|/");
  }

  private static HttpResponse<String> request(
      String method, PdServer member, String path, String body) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
          HttpRequest.newBuilder(URI.create(member.clientUrl() + path))
              .method(method, BodyPublishers.ofString(body))
              .build(),
          BodyHandlers.ofString());
    }
  }

  @Test
  void timestampsAndIdsNeverRepeatAcrossFailovers() {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      long last = group.timestamp();
      Set<Long> ids = new HashSet<>();
      for (int round = 0; round < 2; round++) {
        String leader = group.leader().name();
        assertThat(ids.add(allocate(group))).isTrue();
        group.stop(leader);
        long next = group.timestamp();
        assertThat(next).isGreaterThan(last);
        last = next;
        assertThat(ids.add(allocate(group))).isTrue();
        group.start(leader);
        group.awaitReady();
      }
    }
  }

  private static long allocate(PdGroup group) {
    return PDGrpc.newBlockingStub(group.channel(group.leader()))
        .allocID(AllocIDRequest.newBuilder().setHeader(group.header()).build())
        .getId();
  }

  @Test
  void membersThatJoinAtOnceAreAllAdded() {
    try (PdGroup group = PdGroup.start(directory, 1)) {
      group.joinConcurrently(List.of("a", "b", "c", "d"));
      group.awaitReady();
      assertThat(group.members()).hasSize(5);
    }
  }

  @Test
  void membersJoinTransferLeadershipAndLeave() throws Exception {
    try (PdGroup group = PdGroup.start(directory, 1)) {
      long first = group.timestamp();
      group.join("second");
      group.awaitReady();
      PdServer third = group.joinByPeerUrl("third", "second");
      group.awaitReady();
      Awaitility.await().atMost(TIMEOUT).until(() -> allMembersAreVoters(group));

      assertThat(request("POST", group.follower(), "/pd/api/v1/leader/transfer/third", "").body())
          .contains("The transfer command is submitted.");
      // As in TiUP's rolling restart, the next request follows as soon as the new leader is
      // reported.
      Awaitility.await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(1))
          .until(() -> request("GET", third, "/pd/api/v1/leader", "").body().contains("third"));
      assertThat(
              request("POST", third, "/pd/api/v1/members/name/second", "{\"leader-priority\": 5}")
                  .statusCode())
          .isEqualTo(200);
      Awaitility.await().atMost(TIMEOUT).until(() -> group.leader().name().equals("second"));

      assertThat(request("DELETE", group.leader(), "/pd/api/v1/members/name/nobody", "").body())
          .contains("not found, pd: nobody");
      assertThat(request("DELETE", group.leader(), "/pd/api/v1/members/name/pd1", "").body())
          .contains("removed, pd: pd1");
      assertThat(group.timestamp()).isGreaterThan(first);
      group.awaitFatalStop("pd1");
      group.stop("pd1");
      assertThatThrownBy(() -> group.start("pd1")).hasMessageContaining("was removed");
      assertThat(request("GET", group.follower(), "/pd/api/v1/members", "").body())
          .contains("\"leader_priority\": 5")
          .doesNotContain("\"pd1\"");
    }
  }

  @Test
  void theLastOfThreeMembersForcesANewCluster() throws Exception {
    try (PdGroup group = PdGroup.start(directory, 3)) {
      long id = allocate(group);
      long timestamp = group.timestamp();
      long clusterId = group.leader().clusterId();
      assertSharesGlobalConfig(group, group.leader(), group.follower());
      group.stop("pd3");
      group.stop("pd2");
      group.stop("pd1");

      PdServer survivor = group.startWithForceNewCluster("pd1");
      assertThat(survivor.isLeader()).isTrue();
      assertThat(survivor.clusterId()).isEqualTo(clusterId);
      assertThat(group.timestamp()).isGreaterThan(timestamp);
      assertThat(allocate(group)).isGreaterThan(id);
      assertThat(request("GET", survivor, "/pd/api/v1/members", "").body())
          .contains("\"pd1\"")
          .doesNotContain("\"pd2\"", "\"pd3\"");

      group.start("pd2");
      group.awaitFatalStop("pd2");
      group.stop("pd2");
      group.join("fourth");
      group.awaitReady();
      Awaitility.await().atMost(TIMEOUT).until(() -> allMembersAreVoters(group));
      long before = group.timestamp();
      group.stop("pd1");
      group.startWithForceNewCluster(
          "pd1"); // A leftover force-new-cluster setting must not remove the new member.
      group.awaitReady();
      assertThat(group.timestamp()).isGreaterThan(before);
      assertThat(request("GET", group.leader(), "/pd/api/v1/members", "").body())
          .contains("\"pd1\"", "\"fourth\"");
    }
  }

  @Test
  void aMemberWithoutDataCannotForceANewCluster() {
    PdServerConfig config =
        PdGroup.withForceNewCluster(PdServerConfig.single("pd1", directory, "127.0.0.1", 0));
    assertThatThrownBy(() -> PdServer.start(config))
        .hasMessageContaining(
            "force-new-cluster needs an existing member's data, but there is none");
    assertThat(directory.resolve("pd")).isEmptyDirectory();
  }

  private static boolean allMembersAreVoters(PdGroup group) {
    return ClusterGrpc.newBlockingStub(group.channel(group.leader()))
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .noneMatch(Member::getIsLearner);
  }
}
