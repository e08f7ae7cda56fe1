package io.rutile.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.raft.golden.MemoryStorage;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A follower requests a snapshot while the end of its log is not known to be committed. */
class RequestedSnapshotTest {
  private static final ConfState MEMBERS =
      ConfState.newBuilder().addAllVoters(List.of(1L, 2L, 3L)).build();

  private final RaftNode follower = requestingFollower();

  private static RaftNode requestingFollower() {
    MemoryStorage storage = MemoryStorage.startingAt(5, 1, MEMBERS);
    storage.append(List.of(entry(6), entry(7)));
    storage.setHardState(HardState.newBuilder().setTerm(1).setCommit(5).build());
    RaftNode follower =
        new RaftNode(RaftConfig.builder(2, new SplittableRandom(1)).applied(5).build(), storage);
    follower.step(fromLeader(MessageType.MsgHeartbeat).build());
    follower.requestSnapshot();
    return follower;
  }

  @Test
  void aNewLeaderWithAShorterLogCanStillCommit() {
    follower.step(
        fromLeader(MessageType.MsgAppend)
            .setFrom(3)
            .setTerm(2)
            .setIndex(5)
            .setLogTerm(1)
            .addEntries(entry(6).toBuilder().setTerm(2))
            .setCommit(6)
            .build());

    assertThat(follower.commitIndex()).isEqualTo(6);
  }

  @Test
  void anEarlierSnapshotDoesNotDiscardAcknowledgedEntries() {
    follower.step(snapshot(6));
    assertThat(follower.lastIndex()).isEqualTo(7);

    follower.step(snapshot(7));
    assertThat(follower.ready().snapshot()).isEqualTo(snapshot(7).getSnapshot());
  }

  private static Entry entry(long index) {
    return Entry.newBuilder().setTerm(1).setIndex(index).build();
  }

  private static Message snapshot(long index) {
    SnapshotMetadata.Builder metadata =
        SnapshotMetadata.newBuilder().setTerm(1).setIndex(index).setConfState(MEMBERS);
    return fromLeader(MessageType.MsgSnapshot)
        .setSnapshot(Snapshot.newBuilder().setMetadata(metadata))
        .build();
  }

  private static Message.Builder fromLeader(MessageType type) {
    return Message.newBuilder().setMsgType(type).setFrom(1).setTo(2).setTerm(1);
  }
}
