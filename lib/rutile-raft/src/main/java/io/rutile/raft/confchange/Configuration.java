package io.rutile.raft.confchange;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.raft.quorum.JointQuorum;
import io.rutile.raft.quorum.Majority;
import java.util.Collection;
import java.util.TreeSet;

/**
 * A Raft group's voters and learners. Immutable, and always valid.
 *
 * <p>In a joint configuration, {@code voters.outgoing()} is the old voter set, and {@code
 * learnersNext} holds those of its members that become learners when the joint state ends. The
 * learner sets use {@link Majority} only as a sorted set of IDs.
 *
 * @param autoLeave whether the leader leaves the joint state automatically
 */
public record Configuration(
    JointQuorum voters, Majority learners, Majority learnersNext, boolean autoLeave) {

  public Configuration {
    for (int i = 0; i < learners.size(); i++) {
      require(!voters.contains(learners.id(i)), learners.id(i), "is both a learner and a voter");
    }
    for (int i = 0; i < learnersNext.size(); i++) {
      require(
          voters.outgoing().contains(learnersNext.id(i)),
          learnersNext.id(i),
          "is in learners_next but is not an outgoing voter");
    }
    if (!voters.isJoint() && autoLeave) {
      throw new ConfChangeException("auto_leave is set outside a joint configuration");
    }
  }

  private static void require(boolean condition, long id, String problem) {
    if (!condition) {
      throw new ConfChangeException("peer " + id + " " + problem);
    }
  }

  /**
   * Restores a stored configuration.
   *
   * @throws ConfChangeException if it is invalid
   */
  public static Configuration from(ConfState state) {
    return new Configuration(
        new JointQuorum(setOf(state.getVotersList()), setOf(state.getVotersOutgoingList())),
        setOf(state.getLearnersList()),
        setOf(state.getLearnersNextList()),
        state.getAutoLeave());
  }

  static Majority setOf(Collection<Long> ids) {
    return Majority.of(ids.stream().mapToLong(Long::longValue).toArray());
  }

  public ConfState toConfState() {
    ConfState.Builder state = ConfState.newBuilder().setAutoLeave(autoLeave);
    for (long id : voters.incoming().toArray()) {
      state.addVoters(id);
    }
    for (long id : learners.toArray()) {
      state.addLearners(id);
    }
    for (long id : voters.outgoing().toArray()) {
      state.addVotersOutgoing(id);
    }
    for (long id : learnersNext.toArray()) {
      state.addLearnersNext(id);
    }
    return state.build();
  }

  public boolean isJoint() {
    return voters.isJoint();
  }

  /** Whether the peer votes, in either half of a joint configuration. */
  public boolean isVoter(long id) {
    return voters.contains(id);
  }

  public boolean isMember(long id) {
    return isVoter(id) || learners.contains(id);
  }

  /** The IDs of all members, in ascending order. */
  public long[] members() {
    TreeSet<Long> all = new TreeSet<>();
    for (Majority group : new Majority[] {voters.incoming(), voters.outgoing(), learners}) {
      for (long id : group.toArray()) {
        all.add(id);
      }
    }
    return all.stream().mapToLong(Long::longValue).toArray();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("voters=").append(voters);
    if (!learners.isEmpty()) {
      text.append(" learners=").append(learners);
    }
    if (!learnersNext.isEmpty()) {
      text.append(" learners_next=").append(learnersNext);
    }
    return text.append(autoLeave ? " autoleave" : "").toString();
  }
}
