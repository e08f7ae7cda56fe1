package io.rutile.raft.confchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.FirstSeed;
import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeTransition;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.raft.quorum.JointQuorum;
import io.rutile.raft.quorum.Majority;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ConfChangerTest {
  private static final Configuration THREE_VOTERS =
      Configuration.from(ConfState.newBuilder().addVoters(1).addVoters(2).addVoters(3).build());

  @Test
  void oneMemberChangesInOneStep() {
    assertThat(apply(THREE_VOTERS, "v4")).hasToString("voters=(1 2 3 4)");
    assertThat(apply(THREE_VOTERS, "r1")).hasToString("voters=(2 3)");
    assertThat(apply(THREE_VOTERS, "l4")).hasToString("voters=(1 2 3) learners=(4)");
    assertThat(apply(THREE_VOTERS, "l3")).hasToString("voters=(1 2) learners=(3)");
    assertThat(apply(apply(THREE_VOTERS, "l4"), "v4")).hasToString("voters=(1 2 3 4)");
    assertThat(apply(apply(THREE_VOTERS, "l4"), "r4")).isEqualTo(THREE_VOTERS);
  }

  @Test
  void repeatedChangeIsANoOp() {
    assertThat(apply(THREE_VOTERS, "v3")).isEqualTo(THREE_VOTERS);
    assertThat(apply(THREE_VOTERS, "r9")).isEqualTo(THREE_VOTERS);
  }

  @Test
  void severalMembersChangeThroughAJointConfiguration() {
    Configuration joint = apply(THREE_VOTERS, "v4", "v5", "r1", "l2");
    assertThat(joint).hasToString("voters=(3 4 5)&&(1 2 3) learners_next=(2) autoleave");
    assertThat(ConfChanger.apply(joint, ConfChangeV2.getDefaultInstance()))
        .hasToString("voters=(3 4 5) learners=(2)");
  }

  @Test
  void demotedVoterCanBeRemovedOrRestored() {
    assertThat(apply(THREE_VOTERS, "l3", "v3")).hasToString("voters=(1 2 3)&&(1 2 3) autoleave");
    assertThat(apply(THREE_VOTERS, "l3", "r3")).hasToString("voters=(1 2)&&(1 2 3) autoleave");
  }

  @Test
  void rejectsInvalidChanges() {
    Configuration joint = apply(THREE_VOTERS, "v4", "r1");
    assertRejected(joint, change(ConfChangeTransition.Auto, "v5"), "already joint");
    assertRejected(THREE_VOTERS, ConfChangeV2.getDefaultInstance(), "not joint");
    assertRejected(
        Configuration.from(ConfState.newBuilder().addVoters(1).build()),
        change(ConfChangeTransition.Auto, "r1"),
        "removes all voters");
    assertRejected(
        new Configuration(
            JointQuorum.simple(Majority.EMPTY), Majority.EMPTY, Majority.EMPTY, false),
        change(ConfChangeTransition.Implicit, "v1"),
        "without voters");
  }

  @Test
  void rejectsInvalidConfStates() {
    assertThatThrownBy(
            () -> Configuration.from(ConfState.newBuilder().addVoters(1).addLearners(1).build()))
        .isInstanceOf(ConfChangeException.class)
        .hasMessageContaining("both a learner and a voter");
    assertThatThrownBy(() ->
            Configuration.from(ConfState.newBuilder().addVoters(1).addLearnersNext(2).build()))
        .isInstanceOf(ConfChangeException.class);
    assertThatThrownBy(() ->
            Configuration.from(ConfState.newBuilder().addVoters(1).setAutoLeave(true).build()))
        .isInstanceOf(ConfChangeException.class);
  }

  /** Conf changes are safe because the quorums before and after each step share a voter. */
  @Test
  void quorumsOfSuccessiveConfigurationsOverlap() {
    long seed = FirstSeed.get();
    Random random = new Random(seed);
    Configuration current = THREE_VOTERS;
    for (int round = 0; round < 3_000; round++) {
      Configuration next = randomStep(random, current);
      assertThat(Configuration.from(next.toConfState())).isEqualTo(next);
      assertThat(disjointQuorums(current, next))
          .as("seed %d: %s then %s", seed, current, next)
          .isFalse();
      current = next;
    }
  }

  private static Configuration randomStep(Random random, Configuration current) {
    if (current.isJoint()) {
      return ConfChanger.apply(current, ConfChangeV2.getDefaultInstance());
    }
    String[] changes = new String[1 + random.nextInt(3)];
    for (int i = 0; i < changes.length; i++) {
      changes[i] = "vlr".charAt(random.nextInt(3)) + Integer.toString(1 + random.nextInt(6));
    }
    try {
      return apply(current, changes);
    } catch (ConfChangeException e) {
      return current;
    }
  }

  private static boolean disjointQuorums(Configuration before, Configuration after) {
    for (int members = 0; members < 1 << 6; members++) {
      if (isQuorum(before, members) && isQuorum(after, ~members)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isQuorum(Configuration configuration, int members) {
    return isQuorum(configuration.voters().incoming(), members)
        && isQuorum(configuration.voters().outgoing(), members);
  }

  private static boolean isQuorum(Majority half, int members) {
    int count = 0;
    for (long id : half.toArray()) {
      count += members >> (id - 1) & 1;
    }
    return half.isEmpty() || 2 * count > half.size();
  }

  private static void assertRejected(
      Configuration current, ConfChangeV2 change, String expectedMessage) {
    assertThatThrownBy(() -> ConfChanger.apply(current, change))
        .isInstanceOf(ConfChangeException.class)
        .hasMessageContaining(expectedMessage);
  }

  private static Configuration apply(Configuration current, String... changes) {
    return ConfChanger.apply(current, change(ConfChangeTransition.Auto, changes));
  }

  private static ConfChangeV2 change(ConfChangeTransition transition, String... changes) {
    ConfChangeV2.Builder change = ConfChangeV2.newBuilder().setTransition(transition);
    for (String spec : changes) {
      ConfChangeType type =
          switch (spec.charAt(0)) {
            case 'v' -> ConfChangeType.AddNode;
            case 'l' -> ConfChangeType.AddLearnerNode;
            default -> ConfChangeType.RemoveNode;
          };
      change.addChanges(
          ConfChangeSingle.newBuilder()
              .setChangeType(type)
              .setNodeId(Long.parseLong(spec.substring(1))));
    }
    return change.build();
  }
}
