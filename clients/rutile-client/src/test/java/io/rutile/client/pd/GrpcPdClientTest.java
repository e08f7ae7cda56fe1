package io.rutile.client.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class GrpcPdClientTest {
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private FakePd pd;
  private GrpcPdClient client;

  @BeforeEach
  void connect() throws Exception {
    pd = new FakePd(3);
    client = GrpcPdClient.connect(channels, pd.endpoints(), Clock.system(), Duration.ofSeconds(10));
  }

  @AfterEach
  void close() {
    client.close();
    channels.close();
    pd.close();
  }

  @Test
  void knowsItsClusterAndLeader() {
    assertThat(client.clusterId()).isEqualTo(FakePd.CLUSTER_ID);
    assertThat(client.leaderAddress()).isEqualTo(pd.endpoints().get(0));
  }

  @Test
  void connectRetriesUntilMemberReportsClusterId() {
    client.close();
    pd.hideClusterId(true);
    int discoveries = pd.discoveries.get();
    CompletableFuture<GrpcPdClient> connecting =
        CompletableFuture.supplyAsync(() ->
            GrpcPdClient.connect(channels, pd.endpoints(), Clock.system(), Duration.ofSeconds(10)));
    while (pd.discoveries.get() == discoveries) {
      LockSupport.parkNanos(1_000_000);
    }
    pd.hideClusterId(false);
    client = connecting.join();
    assertThat(client.clusterId()).isEqualTo(FakePd.CLUSTER_ID);
    assertThat(client.allocId(1).join()).isEqualTo(1);
  }

  /**
   * Without a refresh, every known member may be gone by the time the client looks for a new
   * leader.
   */
  @Test
  void refreshDiscoversNewMembers() {
    pd.setMemberCount(1);
    LeaderTracker leaders = new LeaderTracker(channels, pd.endpoints().subList(0, 1));
    assertThat(leaders.discover().join().urls()).hasSize(1);
    pd.setMemberCount(3);
    leaders.refresh().join();
    assertThat(leaders.members().urls()).hasSize(3);
    assertThat(leaders.members().leader()).endsWith(pd.endpoints().get(0));

    leaders.suspect("http://" + pd.endpoints().get(0));
    pd.transferLeader(2);
    assertThat(leaders.leader().join().leader()).endsWith(pd.endpoints().get(2));
  }

  @Test
  void concurrentTimestampsShareRequestsAndNeverRepeat() {
    List<CompletableFuture<Long>> pending = new ArrayList<>();
    for (int i = 0; i < 20_000; i++) {
      pending.add(client.tso());
    }
    Set<Long> seen = new HashSet<>();
    long previous = 0;
    for (CompletableFuture<Long> future : pending) {
      long timestamp = future.join();
      assertThat(timestamp).isGreaterThan(previous);
      previous = timestamp;
      seen.add(timestamp);
    }
    assertThat(seen).hasSize(20_000);
    assertThat(pd.tsoRequests.get()).isLessThan(10_000);
  }

  /**
   * The members report the frozen leader until a new one is elected. The request must not be resent
   * to the frozen leader meanwhile.
   */
  @Test
  void tsoFailsOverFromAFrozenLeader() throws Exception {
    long before = client.tso().join();
    CompletableFuture<Long> pendingTso = requestTsoFromFrozenLeader();
    pd.electNewLeader(1);
    assertThat(pendingTso.get(20, TimeUnit.SECONDS)).isGreaterThan(before);
    assertThat(client.leaderAddress()).isEqualTo(pd.endpoints().get(1));
  }

  @Test
  void tsoWaitsForSlowLeaderWithoutResending() throws Exception {
    long before = client.tso().join();
    CompletableFuture<Long> pendingTso = requestTsoFromFrozenLeader();
    int requests = pd.tsoRequests.get();
    pd.unfreezeLeader();
    assertThat(pendingTso.get(20, TimeUnit.SECONDS)).isGreaterThan(before);
    assertThat(pd.tsoRequests.get()).isEqualTo(requests);
  }

  /**
   * Freezes the leader, requests a timestamp, and waits for the client to run a few discoveries.
   */
  private CompletableFuture<Long> requestTsoFromFrozenLeader() {
    int discoveries = pd.discoveries.get();
    pd.freezeLeader();
    int requests = pd.tsoRequests.get();
    CompletableFuture<Long> pendingTso = client.tso();
    while (pd.discoveries.get() <= discoveries + 6) {
      LockSupport.parkNanos(1_000_000);
    }
    assertThat(pd.tsoRequests.get()).as("requests to the frozen leader").isEqualTo(requests + 1);
    return pendingTso;
  }

  @Test
  void closeFailsARequestThatIsBeingRetried() {
    pd.stopLeader();
    int discoveries = pd.discoveries.get();
    CompletableFuture<Long> retried = client.allocId(1);
    while (pd.discoveries.get() <= discoveries + 4) {
      LockSupport.parkNanos(1_000_000);
    }
    client.close();
    assertThatThrownBy(() -> retried.get(10, TimeUnit.SECONDS))
        .cause()
        .isInstanceOfSatisfying(
            PdException.class, e -> assertThat(e.kind()).isEqualTo(PdException.Kind.CLOSED));
  }

  @Test
  void aBatchIsOneRangeOfTimestamps() {
    TsoRange range = client.tsoBatch(100).join();
    assertThat(range.last() - range.first()).isEqualTo(99);
    assertThat(client.tso().join()).isGreaterThan(range.last());
  }

  @Test
  void tsoContinuesAfterALeaderChange() {
    long before = client.tso().join();
    pd.transferLeader(2);
    assertThat(client.tso().join()).isGreaterThan(before);
    assertThat(client.leaderAddress()).isEqualTo(pd.endpoints().get(2));
  }

  @Test
  void requestIsRetriedOnTheNewLeader() {
    assertThat(client.allocId(10).join()).isEqualTo(1);
    pd.transferLeader(1);
    assertThat(client.allocId(5).join()).isEqualTo(11);
  }

  @Test
  void aRequestWaitsForALeader() throws Exception {
    pd.hideLeader(true);
    pd.transferLeader(1);
    CompletableFuture<Long> id = client.allocId(1);
    assertThatThrownBy(() -> id.get(300, TimeUnit.MILLISECONDS))
        .isInstanceOf(java.util.concurrent.TimeoutException.class);
    pd.hideLeader(false);
    assertThat(id.get(10, TimeUnit.SECONDS)).isEqualTo(1);
  }

  @Test
  void headerErrorIsTyped() {
    assertThatThrownBy(() ->
            PdClient.await(
                client.bootstrap(Store.getDefaultInstance(), Region.getDefaultInstance())))
        .isInstanceOfSatisfying(
            PdException.class,
            e -> assertThat(e.kind()).isEqualTo(PdException.Kind.ALREADY_BOOTSTRAPPED))
        .hasMessageContaining("already bootstrapped");
  }

  @Test
  void aRequestThatCannotBeBuiltFailsInsteadOfHanging() {
    assertThatThrownBy(() -> PdClient.await(client.putStore(null)))
        .hasRootCauseInstanceOf(NullPointerException.class);
  }

  @Test
  void unsupportedRpcFailsAsUnimplemented() {
    assertThatThrownBy(() -> PdClient.await(client.isBootstrapped()))
        .isInstanceOfSatisfying(
            PdException.class, e -> assertThat(e.kind()).isEqualTo(PdException.Kind.UNIMPLEMENTED));
  }

  /** The fake behaves like PD 8.5, which lacks the RPCs of PD 9. */
  @Test
  void safePointReadsFallBackToOlderRpcs() {
    assertThat(PdClient.await(client.getGcSafePoint())).isEqualTo(40);
    assertThat(PdClient.await(client.keyspaceGcSafePoints())).isEqualTo(Map.of(5, 41L));
  }

  @Test
  void connectFailsWhenNoMemberResponds() {
    pd.close();
    assertThatThrownBy(() ->
            GrpcPdClient.connect(
                channels, List.of("127.0.0.1:1"), Clock.system(), Duration.ofMillis(300)))
        .isInstanceOfSatisfying(
            PdException.class, e -> assertThat(e.kind()).isEqualTo(PdException.Kind.UNAVAILABLE));
  }

  @Test
  void heartbeatStreamSendsAndReceives() throws Exception {
    LinkedBlockingQueue<RegionHeartbeatResponse> responses = new LinkedBlockingQueue<>();
    CountDownLatch connected = new CountDownLatch(1);
    try (RegionHeartbeats heartbeats =
        client.regionHeartbeats(
            new RegionHeartbeats.Listener() {
              @Override
              public void onOrder(RegionHeartbeatResponse response) {
                responses.add(response);
              }

              @Override
              public void onConnected() {
                connected.countDown();
              }
            })) {
      assertThat(connected.await(10, TimeUnit.SECONDS)).isTrue();
      assertThat(
              heartbeats.send(
                  RegionHeartbeatRequest.newBuilder()
                      .setRegion(Region.newBuilder().setId(9))
                      .build()))
          .isTrue();
      assertThat(responses.poll(10, TimeUnit.SECONDS).getRegionId()).isEqualTo(9);
      assertThat(pd.heartbeats.get(0).getHeader().getClusterId()).isEqualTo(FakePd.CLUSTER_ID);
    }
  }

  @Test
  void closeFailsPendingRequests() {
    pd.hideLeader(true);
    pd.transferLeader(1);
    CompletableFuture<Long> pending = client.tso();
    client.close();
    assertThatThrownBy(() -> PdClient.await(pending))
        .isInstanceOfSatisfying(
            PdException.class, e -> assertThat(e.kind()).isEqualTo(PdException.Kind.CLOSED));
  }
}
