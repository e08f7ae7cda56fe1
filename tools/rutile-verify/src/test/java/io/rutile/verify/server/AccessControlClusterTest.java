package io.rutile.verify.server;

import static io.rutile.verify.server.SecuredCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rutile.base.testing.FreePorts;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.server.node.StoreNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests access control across servers: forwarded calls, failover, restarts and the loss of PD. */
@Tag("night")
class AccessControlClusterTest {
  private static final int MEMBERS = 3;
  private static final String RAW_GET = "tikvpb.Tikv/RawGet";

  @TempDir Path directory;
  private SecuredCluster cluster;
  private final List<PdServerConfig> configs = new ArrayList<>();
  private final List<PdServer> members = new ArrayList<>();

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void thePolicyHoldsThroughForwardingRestartsAndTheLossOfPd() throws Exception {
    cluster = new SecuredCluster(directory);
    startPd();
    Map<String, String> fixedPort = Map.of("server.addr", "127.0.0.1:" + FreePorts.next());
    StoreNode first = cluster.startStore("first", leader(), Map.of());
    StoreNode second = cluster.startStore("second", leader(), fixedPort);
    cluster.changePolicy(follower(), "grant pd cluster", "grant tikv cluster");
    assertThat(cluster.access(follower(), "enable")).contains("your certificate \"root\"");
    cluster.changePolicy(follower(), "grant root admin", "grant alice read --prefix=a/");

    second.close();
    assertThat(cluster.access(leader(), "enable"))
        .contains("store " + second.storeId() + " did not respond");
    cluster.changePolicy(leader(), "enable --force");
    second = cluster.startStore("second", leader(), fixedPort);
    assertConfined(second.address());

    cluster.awaitPolicy(leader(), first.address(), follower().clientUrl());
    assertConfined(first.address(), "tikv-forwarded-host", second.address());
    OpenCall viaFollower =
        new OpenCall(
            cluster.as("stranger").channel(follower().clientUrl()),
            "pdpb.PD/GetMembers",
            "pd-forwarded-host",
            leader().clientUrl());
    assertThat(viaFollower.finish(GetMembersRequest.getDefaultInstance()).getCode())
        .isEqualTo(Status.Code.PERMISSION_DENIED);

    checkRevocationAfterFailover(first);
    members.forEach(PdServer::close);
    assertThat(read("alice", first.address(), "a/1").getCode())
        .isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(read("root", first.address(), "a/1").isOk()).isTrue();
    checkEnforcementWithoutQuorum();
    assertThat(cluster.fatal).isEmpty();
  }

  private void checkRevocationAfterFailover(StoreNode store) throws Exception {
    PdServer oldLeader = leader();
    oldLeader.close();
    members.remove(oldLeader);
    await().atMost(TIMEOUT).until(() -> members.stream().anyMatch(PdServer::isLeader));
    cluster.changePolicy(leader(), "revoke alice");
    cluster.awaitPolicy(leader(), store.address());
  }

  private void checkEnforcementWithoutQuorum() throws Exception {
    try (PdServer isolated = PdServer.start(configs.getFirst())) {
      String page = "GET /pd/api/v1/status";
      assertThat(cluster.as("stranger").send(isolated.clientUrl(), page).statusCode())
          .isEqualTo(403);
      assertThat(cluster.as("root").send(isolated.clientUrl(), page).statusCode()).isEqualTo(200);
    }
    PdServerConfig plain =
        PdServerConfig.single("pd0", configs.getFirst().dataDir(), "127.0.0.1", 0);
    assertThatThrownBy(() -> PdServer.start(plain)).hasMessageContaining("needs TLS");
  }

  /**
   * Checks that Alice can read her own keys and no others, both by unary RPC and by BatchCommands.
   */
  private void assertConfined(String address, String... headers) throws Exception {
    assertThat(read("alice", address, "a/1", headers).isOk()).isTrue();
    assertThat(read("alice", address, "b/1", headers).getDescription())
        .startsWith("\"alice\" may not read");
    BatchCommandsRequest.Builder batch = BatchCommandsRequest.newBuilder().addRequestIds(1);
    batch.addRequestsBuilder().setRawGet(rawGet("b/1"));
    OpenCall stream =
        new OpenCall(cluster.as("alice").channel(address), "tikvpb.Tikv/BatchCommands", headers);
    BatchCommandsResponse response =
        BatchCommandsResponse.parseFrom(stream.send(batch.build()).next());
    assertThat(response.getResponses(0).getRawGet().getError())
        .startsWith("PERMISSION_DENIED: \"alice\" may not read");
  }

  private Status read(String caller, String address, String key, String... headers)
      throws Exception {
    return new OpenCall(cluster.as(caller).channel(address), RAW_GET, headers).finish(rawGet(key));
  }

  private static RawGetRequest rawGet(String key) {
    return RawGetRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private void startPd() throws Exception {
    List<String> initialMembers = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      initialMembers.add("pd" + i + "=https://127.0.0.1:" + FreePorts.next());
    }
    for (String initialMember : initialMembers) {
      String[] nameAndUrl = initialMember.split("=", 2);
      configs.add(
          cluster.member(nameAndUrl[0], "https://127.0.0.1:0", nameAndUrl[1], initialMembers));
      members.add(cluster.register(PdServer.start(configs.getLast())));
    }
    PdServer.awaitGroup(members);
  }

  private PdServer leader() {
    return members.stream().filter(PdServer::isLeader).findAny().orElseThrow();
  }

  private PdServer follower() {
    return members.stream().filter(member -> !member.isLeader()).findFirst().orElseThrow();
  }
}
