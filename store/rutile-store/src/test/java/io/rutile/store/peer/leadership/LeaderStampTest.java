package io.rutile.store.peer.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.store.liveness.LivenessView;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.testing.SimClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LeaderStampTest {
  private static final long INCARNATION = 5;
  private static final long LEADER = 3;

  /**
   * A support epoch that this process issued, but that its liveness view no longer shows as
   * supported.
   */
  private static final long WITHDRAWN = INCARNATION << 32 | 1;

  private final LeaderStamp stamp = new LeaderStamp();
  private final LivenessView view =
      new StoreLiveness(
              new StoreLiveness.Identity(
                  1, 1, INCARNATION, Duration.ofSeconds(1), Duration.ZERO, Duration.ZERO),
              new SimClock())
          .view();

  @Test
  void staleStampIsIgnoredAfterTheLeaderFallsBackToRaftTimers() {
    receive(6, 1, WITHDRAWN);
    assertThat(stamp.isWithdrawn(view)).isTrue();
    receive(6, 2, 0);
    receive(6, 1, WITHDRAWN);
    assertThat(stamp.isWithdrawn(view)).isFalse();
  }

  @Test
  void aLeaderOfAnEarlierReleaseReplacesAnyStamp() {
    receive(6, 9, WITHDRAWN);
    receive(7, 0, 0);
    assertThat(stamp.isWithdrawn(view)).isFalse();
    assertThat(stamp.isWatched(view)).isFalse();
  }

  @Test
  void onlyAVoteRequestSentAfterTheLeadersElectionShowsThatItHasResigned() {
    receive(6, 1, 0);
    Message.Builder request = Message.newBuilder().setFrom(LEADER).setTerm(7);
    assertThat(stamp.isResignedBy(request.setLogTerm(5).build())).isFalse();
    assertThat(stamp.isResignedBy(request.setLogTerm(6).build())).isTrue();
    assertThat(stamp.isResignedBy(request.setFrom(LEADER + 1).build())).isFalse();
  }

  private void receive(long term, long revision, long epoch) {
    stamp.onLeaderMessage(
        RaftMessage.newBuilder()
            .setFromPeer(Peer.newBuilder().setId(LEADER))
            .setMessage(Message.newBuilder().setTerm(term))
            .setSupportRevision(revision)
            .setSupportEpoch(epoch)
            .build());
  }
}
