package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.rutile.base.clock.Clock;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.meta.peer.MemberIdentity;
import io.rutile.meta.peer.PeerAdmission;
import io.rutile.meta.peer.PeerLinks;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PeerView;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how member 1 of a group with initial members 1, 2 and 3 handles individual frames. */
class PeerAdmissionTest {
  private static final long GROUP = 7;
  private static final List<MemberRecord> INITIAL_MEMBERS =
      LongStream.of(1, 2, 3).mapToObj(id -> SimOperator.record(id, "http://pd:" + id)).toList();

  @TempDir Path directory;

  private final MemoryRaftLog log = new MemoryRaftLog();
  private final SplittableRandom random = new SplittableRandom(1);
  private final List<Message> sent = new ArrayList<>();
  private final PeerLinks<SimTransport.Link> links =
      new PeerLinks<>(1, (_, address) -> new SimTransport.Link(address));
  private final List<String> listedBy = new ArrayList<>();
  private MetaLoop loop;
  private RaftMetaStore store;
  private PeerAdmission admission;

  private final class Transport implements PeerTransport {
    @Override
    public void updateMembers(List<MemberRecord> members) {
      links.updateMembers(members);
    }

    @Override
    public void send(List<Message> messages) {
      sent.addAll(messages);
    }

    @Override
    public void sendSnapshot(Message message, InputStream file) {
      throw new AssertionError("a follower sends no snapshot");
    }

    @Override
    public void close() {}
  }

  @BeforeEach
  void boot() {
    loop =
        new MetaLoop(
            new MetaStoreOptions(
                1,
                directory,
                log,
                new Transport(),
                Clock.system(),
                3_600_000,
                10,
                100,
                random,
                _ -> {},
                _ -> {}),
            Bootstrap.of(INITIAL_MEMBERS));
    store = new RaftMetaStore(loop);
    admission = new PeerAdmission(store, new MemberIdentity(GROUP, 1), links, listedBy::add);
    loop.begin();
  }

  private static Message.Builder message(MessageType type, long from) {
    return Message.newBuilder().setMsgType(type).setFrom(from).setTo(1).setTerm(2);
  }

  private static PeerFrame.Builder frame(Message.Builder message) {
    return PeerFrame.newBuilder().setGroupId(GROUP).addMessages(message);
  }

  private static PeerView.Builder view(long memberId, String url) {
    return PeerView.newBuilder().setMemberId(memberId).setPeerUrl(url);
  }

  private Status admit(PeerView.Builder sender) {
    Message.Builder vote = message(MessageType.MsgRequestVote, sender.getMemberId());
    return admission.admit(frame(vote).setSender(sender).build(), false);
  }

  private void step(Message.Builder message) {
    store.step(message.build());
    loop.runOnce();
  }

  private void remove(long memberId) {
    loop.machine().changeMember(MemberRecord.newBuilder().setId(memberId).setRemoved(true).build());
  }

  @Test
  void knownSendersUrlIsUsedOnlyIfItsAppliedIndexIsHigher() {
    assertThat(admit(view(2, "http://moved:2").setAppliedIndex(9)).isOk()).isTrue();
    assertThat(links.get(2).address()).isEqualTo("moved:2");
    assertThat(admit(view(2, "http://older:2").setAppliedIndex(1)).isOk()).isTrue();
    assertThat(links.get(2).address()).isEqualTo("pd:2");
  }

  @Test
  void linksToUnknownSendersAreValidBoundedAndTemporary() {
    admit(view(4, "no address"));
    assertThat(links.get(4)).isNull();
    LongStream.range(4, 1_000).forEach(id -> admit(view(id, "https://new:" + id)));
    assertThat(links.get(4).address()).isEqualTo("new:4");
    assertThat(links.get(999)).isNull();
    links.updateMembers(INITIAL_MEMBERS);
    assertThat(links.get(4)).isNull();
  }

  @Test
  void memberOfOldGroupIsRejectedAfterForceNewCluster() {
    remove(2);
    remove(3);
    assertThat(admit(view(4, "http://new:4").addAllMemberIds(List.of(1L, 2L, 4L))).getDescription())
        .contains("force-new-cluster");
    assertThat(links.get(4)).isNull();
  }

  @Test
  void forwardingATransferToARemovedMemberDoesNotStopTheSender() {
    remove(3);
    PeerFrame transfer = frame(message(MessageType.MsgTransferLeader, 3)).build();
    assertThat(admission.admit(transfer, false).isOk()).isTrue();
    PeerFrame vote = frame(message(MessageType.MsgRequestVote, 3)).build();
    assertThat(admission.admit(vote, false)).matches(PeerAdmission::isRemovedStatus);
  }

  @Test
  void wipedInitialMemberStopsWithoutVoting() {
    assertThat(admit(view(2, "http://pd:2").setReceiverHasRun(true)).isOk()).isFalse();
    assertThatThrownBy(loop::runOnce).hasMessageContaining("has run before");
  }

  @Test
  void anotherGroupIsReportedOnlyIfThisNameAndUrlHaveRunInIt() {
    loop.machine().changeMember(INITIAL_MEMBERS.getFirst().toBuilder().setName("a").build());
    PeerView listing =
        view(9, "http://other:9")
            .setReceiverHasRun(true)
            .setReceiverName("a")
            .addReceiverPeerUrls("http://pd:1")
            .build();
    assertRejectedFromAnotherGroup(listing.toBuilder().setReceiverHasRun(false));
    assertRejectedFromAnotherGroup(listing.toBuilder().setReceiverName("b"));
    assertRejectedFromAnotherGroup(listing.toBuilder().setReceiverPeerUrls(0, "http://pd:2"));
    admit(listing.toBuilder());
    assertThat(listedBy).isEmpty();

    assertRejectedFromAnotherGroup(listing.toBuilder());
    assertThat(listedBy).containsExactly("http://other:9");
  }

  private void assertRejectedFromAnotherGroup(PeerView.Builder sender) {
    PeerFrame frame =
        frame(message(MessageType.MsgHeartbeat, 9)).setGroupId(GROUP + 1).setSender(sender).build();
    assertThat(admission.admit(frame, false).getDescription()).contains("cluster ID mismatch");
  }

  @Test
  void initialMemberWithOnlyUncommittedEntriesIsNotBlank() {
    step(
        message(MessageType.MsgAppend, 2)
            .setIndex(1)
            .setLogTerm(1)
            .addEntries(Entry.newBuilder().setIndex(2).setTerm(2)));
    assertThat(store.isBlankInitialMember()).isFalse();
    boot();
    assertThat(admit(view(2, "http://pd:2").setReceiverHasRun(true)).isOk()).isTrue();
  }

  @Test
  void readIndexResponseFromBeforeRestartIsIgnored() {
    var _ = read();
    Message.Builder staleResponse = replyToLastRead();
    boot();
    CompletionStage<Void> read = read();
    Message.Builder currentResponse = replyToLastRead();

    step(staleResponse);
    assertThat(read).isNotDone();
    step(currentResponse);
    assertThat(read).isCompleted();
  }

  private CompletionStage<Void> read() {
    step(message(MessageType.MsgHeartbeat, 2));
    CompletionStage<Void> read = store.readBarrier();
    loop.runOnce();
    return read;
  }

  private Message.Builder replyToLastRead() {
    assertThat(sent.getLast().getMsgType()).isEqualTo(MessageType.MsgReadIndex);
    return message(MessageType.MsgReadIndexResp, 2)
        .setIndex(1)
        .addAllEntries(sent.getLast().getEntriesList());
  }
}
