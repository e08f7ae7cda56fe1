package io.rutile.client.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.proto.pdpb.AllocIDRequest;
import io.rutile.proto.pdpb.AllocIDResponse;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetMembersResponse;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests leader discovery when addresses are retired or reused. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
class PdDiscoveryTest {
  private static final long CLUSTER_ID = 7;

  private final Map<String, String> dns = new ConcurrentHashMap<>();
  private final ChannelPool channels =
      new ChannelPool(
          ChannelOptions.DEFAULT, null, host -> InetAddress.getAllByName(dns.get(host)));
  private final List<Member> members = new ArrayList<>();
  private int port;
  private final Member a = new Member("a", "127.0.0.1");
  private final Member b = new Member("b", "127.0.0.2");
  private final Member c = new Member("c", "127.0.0.3");

  PdDiscoveryTest() throws IOException {}

  @AfterEach
  void close() {
    channels.close();
    members.forEach(member -> member.server.shutdownNow());
  }

  @Test
  void discoveryWaitsForSlowMemberWhenOthersAreDown() throws Exception {
    a.server.shutdownNow().awaitTermination();
    b.server.shutdownNow().awaitTermination();
    c.leader = c;
    c.gate = new CompletableFuture<>();

    var discovery = new LeaderTracker(channels, List.of(a.url, b.url, c.url)).discover();
    await().during(Duration.ofMillis(200)).until(() -> !discovery.isDone());
    c.gate.complete(null);

    assertThat(discovery.join().leader()).isEqualTo(c.url);
  }

  @Test
  void lateResponseSetsLeaderAfterDiscoveryFailed() {
    c.leader = c;
    c.gate = new CompletableFuture<>();
    LeaderTracker leaders = new LeaderTracker(channels, List.of(a.url, b.url, c.url));
    assertThatThrownBy(leaders.discover()::join).hasMessageContaining("knows no leader");

    c.gate.complete(null);

    await().until(() -> c.url.equals(leaders.members().leader()));
  }

  @Test
  void discoversLeaderThroughMemberListOfLeaderlessSeed() {
    b.leader = c;
    c.leader = c;
    try (GrpcPdClient client = connect(a)) {
      assertThat(client.leaderAddress()).isEqualTo(c.url);
    }
  }

  @Test
  void reportsAnUnreachableLeaderUntilItResponds() {
    members.forEach(member -> member.leader = c);
    dns.put("c", "127.0.0.4");
    try (GrpcPdClient client = connect(a)) {
      CompletableFuture<Long> id = client.allocId(1);
      await().until(() -> client.leaderFailure().isPresent());
      assertThat(client.leaderFailure()).contains(c.url + ": connection refused");

      dns.put("c", "127.0.0.3");

      assertThat(id.join()).isEqualTo(5);
      await().until(() -> client.leaderFailure().isEmpty());
    }
  }

  @Test
  void leaderFailureClearsOnceMembersStopReportingThatLeader() throws Exception {
    members.forEach(member -> member.leader = c);
    LeaderTracker leaders = new LeaderTracker(channels, List.of(a.url));
    leaders.discover().join();
    c.server.shutdownNow().awaitTermination();
    leaders.suspect(c.url);
    await().until(() -> reportsLeaderFailure(leaders));

    members.forEach(member -> member.leader = null);
    await().during(Duration.ofMillis(300)).until(() -> !reportsLeaderFailure(leaders));

    members.forEach(member -> member.leader = b);
    await().during(Duration.ofMillis(300)).until(() -> !reportsLeaderFailure(leaders));
  }

  private static boolean reportsLeaderFailure(LeaderTracker leaders) {
    return leaders
        .discover()
        .handle((discovery, failure) -> leaders.leaderFailure().isPresent())
        .join();
  }

  @Test
  void idleClientFindsTheNextLeader() throws Exception {
    a.leader = a;
    LeaderTracker leaders = new LeaderTracker(channels, List.of(a.url));
    leaders.discover().join();
    a.server.shutdownNow().awaitTermination();
    b.leader = c;
    c.leader = c;

    assertThat(leaders.refresh().join().leader()).isEqualTo(c.url);
  }

  @ParameterizedTest
  @ValueSource(longs = {CLUSTER_ID, CLUSTER_ID + 1})
  void requestFollowsDnsAfterAnotherServerTookTheLeadersIp(long otherClusterId) {
    members.forEach(member -> member.leader = a);
    b.clusterId = otherClusterId;
    dns.put("a", "127.0.0.2");
    try (GrpcPdClient client = connect(c)) {
      CompletableFuture<Long> id = client.allocId(1);
      b.requestRejected.join();

      dns.put("a", "127.0.0.1");

      assertThat(id.join()).isEqualTo(5);
      assertThat(client.clusterId()).isEqualTo(CLUSTER_ID);
    }
  }

  private GrpcPdClient connect(Member seed) {
    return GrpcPdClient.connect(
        channels, List.of(seed.url), Clock.system(), Duration.ofSeconds(20));
  }

  private final class Member extends PDGrpc.PDImplBase {
    final Server server;
    final String url;
    final CompletableFuture<Void> requestRejected = new CompletableFuture<>();
    volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);
    volatile long clusterId = CLUSTER_ID;
    volatile Member leader;

    Member(String name, String ip) throws IOException {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(ip, port))
              .addService(this)
              .build()
              .start();
      port = server.getPort();
      url = name + ":" + port;
      dns.put(name, ip);
      members.add(this);
    }

    @Override
    public void getMembers(GetMembersRequest request, StreamObserver<GetMembersResponse> call) {
      GetMembersResponse.Builder response = GetMembersResponse.newBuilder();
      response.getHeaderBuilder().setClusterId(clusterId);
      members.forEach(member -> response.addMembersBuilder().addClientUrls(member.url));
      if (leader != null) {
        response.getLeaderBuilder().addClientUrls(leader.url);
      }
      gate.thenRun(() -> {
        call.onNext(response.build());
        call.onCompleted();
      });
    }

    @Override
    public void allocID(AllocIDRequest request, StreamObserver<AllocIDResponse> call) {
      if (leader == this) {
        call.onNext(AllocIDResponse.newBuilder().setId(5).build());
        call.onCompleted();
        return;
      }
      Status status =
          clusterId == CLUSTER_ID
              ? Status.UNAVAILABLE.withDescription("not leader")
              : Status.FAILED_PRECONDITION.withDescription("mismatch cluster id, need 8 but got 7");
      call.onError(status.asRuntimeException());
      requestRejected.complete(null);
    }
  }
}
