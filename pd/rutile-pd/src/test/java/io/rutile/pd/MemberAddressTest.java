package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.FreePorts;
import io.rutile.meta.MetaKv;
import io.rutile.meta.peer.MemberChannels;
import io.rutile.meta.peer.MemberIdentity;
import io.rutile.pd.config.PdFile;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.MemberUpdateRequest;
import io.rutile.proto.etcdserverpb.MemberUpdateResponse;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.IdentityCheck;
import io.rutile.rpc.channel.ServerTarget;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a member behaves when addresses change or are reused. */
class MemberAddressTest {
  @TempDir static Path directory;

  private static PdServer pd;
  private static ChannelPool channels;
  private static ClusterGrpc.ClusterBlockingStub cluster;
  private static long groupId;

  @BeforeAll
  static void start() {
    pd = PdServer.start(PdServerConfig.single("pd", directory, "127.0.0.1", 0));
    channels = new ChannelPool(ChannelOptions.DEFAULT);
    cluster = ClusterGrpc.newBlockingStub(channels.channel(pd.clientUrl()));
    groupId = cluster.memberList(MemberListRequest.getDefaultInstance()).getHeader().getClusterId();
  }

  @AfterAll
  static void stop() {
    channels.close();
    pd.close();
  }

  @Test
  void rejectsALeaderOfAnotherClusterWithTheSameMemberIds() throws Exception {
    Message heartbeat =
        Message.newBuilder()
            .setMsgType(MessageType.MsgHeartbeat)
            .setFrom(9)
            .setTo(pd.memberId())
            .setTerm(50)
            .setCommit(100_000)
            .build();
    var call = PdPeerGrpc.newBlockingV2Stub(channels.channel(pd.peerUrl())).send();
    call.write(
        PeerFrame.newBuilder()
            .setGroupId(groupId)
            .setClusterId(pd.clusterId() + 1)
            .addMessages(heartbeat)
            .build());
    call.halfClose();

    assertThatThrownBy(call::read).hasMessageContaining("cluster ID mismatch");
    assertThat(
            cluster
                .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
                .getHeader()
                .getRaftTerm())
        .isLessThan(50);
  }

  @Test
  void rejectsRequestsForwardedByAnotherCluster() throws IOException {
    MemberIdentity foreignMember = new MemberIdentity(groupId, 9);
    foreignMember.attachClusterId(() -> pd.clusterId() + 1);
    var kv =
        KVGrpc.newBlockingStub(
            new MemberChannels(channels, foreignMember).to(pd.memberId(), pd.clientUrl()));
    assertThatThrownBy(() -> kv.put(PutRequest.newBuilder().setKey(MetaKv.key("key")).build()))
        .hasMessageContaining("UNAVAILABLE: cluster ID mismatch");

    var otherMember =
        KVGrpc.newBlockingStub(channels.channel(new ServerTarget(0, 0, 9, pd.clientUrl())));
    assertThatThrownBy(() -> otherMember.put(PutRequest.getDefaultInstance()))
        .hasMessageContaining("UNAVAILABLE: member ID mismatch");

    var http =
        (HttpURLConnection)
            URI.create(pd.clientUrl() + "/pd/api/v1/config").toURL().openConnection();
    IdentityCheck.ofMember(foreignMember::clusterId, 9)
        .headersFor(pd.memberId())
        .forEach(http::setRequestProperty);
    assertThat(http.getResponseCode()).isEqualTo(503);
    assertThat(http.getErrorStream())
        .asString(StandardCharsets.UTF_8)
        .contains("cluster ID mismatch");
  }

  @Test
  void anUpdatedPeerUrlIsNotOverwritten() {
    String newUrl = "http://127.0.0.1:" + FreePorts.next();
    assertThat(update(newUrl).getMembers(0).getPeerURLsList()).containsExactly(newUrl);
    assertThat(pd.isPublished()).as("the member has nothing left to publish").isTrue();
    assertThatThrownBy(() -> update("no url")).hasMessageContaining("member URLs are invalid");
  }

  private static MemberUpdateResponse update(String url) {
    return cluster.memberUpdate(
        MemberUpdateRequest.newBuilder().setID(pd.memberId()).addPeerURLs(url).build());
  }

  @Test
  void hostNamesMayContainUnderscores() {
    var urls =
        Map.of(
            "advertise-client-urls",
            "http://db_pd:2379",
            "advertise-peer-urls",
            "http://db_pd:2380");
    assertThat(PdFile.load(null, urls, "host").advertisePeerUrls()).isEqualTo("http://db_pd:2380");
  }
}
