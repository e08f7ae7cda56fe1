package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.clock.Clock;
import io.rutile.base.testing.FreePorts;
import io.rutile.meta.MetaKv;
import io.rutile.meta.MetaStoreException;
import io.rutile.meta.peer.JoinClient;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.Member;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.pdmetapb.MemberIdentity;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PdPeerGrpc;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PeerView;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests members that start without their data, and members that another cluster mistakes for its
 * own.
 */
class EmptyVolumeTest {
  @TempDir Path directory;

  @Test
  void wipedInitialMemberOfGrownClusterStopsAndRefusesToRestart() throws IOException {
    try (PdGroup group = PdGroup.start(directory, 1)) {
      var cluster = ClusterGrpc.newBlockingStub(group.channel(group.join("second")));
      group.awaitReady();
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() ->
              cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream()
                  .noneMatch(Member::getIsLearner));
      group.stop("pd1");
      group.stop("second");
      Files.move(directory.resolve("pd1"), directory.resolve("unmounted"));

      long memberId = group.start("pd1").memberId();
      group.start("second");
      group.awaitFatalStop("pd1");
      group.stop("pd1");
      group.stop("second");

      Path marker = directory.resolve("pd1/pd/second-cluster-" + Long.toHexString(memberId));
      assertThatThrownBy(() -> group.start("pd1"))
          .hasMessageContainingAll("has run before", marker.toString());
      Files.delete(marker);
      assertSurvivesBeingListedByAnotherCluster(group.start("pd1"));
    }
  }

  @Test
  void initialMemberWithAStoreIsNotStopped() {
    try (PdHarness harness = new PdHarness(directory)) {
      harness.bootstrap(1);
      assertSurvivesBeingListedByAnotherCluster(harness.pd());
    }
  }

  @Test
  void initialMemberWithAnotherMemberIsNotStopped() {
    try (PdHarness harness = new PdHarness(directory)) {
      join(harness.pd(), FreePorts.next());
      assertSurvivesBeingListedByAnotherCluster(harness.pd());
    }
  }

  @Test
  void memberThatLostItsDataStopsImmediately() {
    List<Throwable> stops = new ArrayList<>();
    MetaStoreException dataLost = MetaStoreException.dataLost(directory);
    PdServer.lingerIfRemoved((_, cause) -> stops.add(cause)).stop("stopped", dataLost);
    assertThat(stops).containsExactly(dataLost);
  }

  @Test
  void aRepeatedJoinReplacesTheUnpublishedMember() {
    try (PdHarness harness = new PdHarness(directory)) {
      int port = FreePorts.next();
      MemberIdentity first = join(harness.pd(), port);
      MemberIdentity second = join(harness.pd(), port);
      assertThat(second.getContactsList())
          .extracting(MemberRecord::getId)
          .containsExactlyInAnyOrder(harness.pd().memberId(), second.getMemberId())
          .doesNotContain(first.getMemberId());
    }
  }

  private static MemberIdentity join(PdServer pd, int peerPort) {
    return JoinClient.join(
        Clock.system(),
        ChannelOptions.DEFAULT,
        List.of(pd.clientUrl()),
        "new",
        List.of("http://127.0.0.1:" + peerPort));
  }

  private static void assertSurvivesBeingListedByAnotherCluster(PdServer pd) {
    PeerView.Builder sender =
        PeerView.newBuilder()
            .setPeerUrl("http://other:2380")
            .setReceiverHasRun(true)
            .setReceiverName(pd.name())
            .addReceiverPeerUrls(pd.peerUrl());
    PeerFrame frame =
        PeerFrame.newBuilder()
            .setGroupId(7)
            .setSender(sender)
            .addMessages(Message.getDefaultInstance())
            .build();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      assertThatThrownBy(
              () -> PdPeerGrpc.newBlockingStub(channels.channel(pd.peerUrl())).install(frame))
          .hasMessageContaining("cluster ID mismatch");
      var kv = KVGrpc.newBlockingStub(channels.channel(pd.clientUrl()));
      PutRequest put = PutRequest.newBuilder().setKey(MetaKv.key("key")).build();
      // Write twice: the first write could succeed in the same loop iteration that stops the
      // member.
      long revision = kv.put(put).getHeader().getRevision();
      assertThat(kv.put(put).getHeader().getRevision()).isGreaterThan(revision);
    }
  }
}
